//! Runs routes: consumes messages, processes them, settles them, and recovers from failures of the broker.
//!
//! Each route has a supervised task ([`supervisor`]), which holds a session and runs the [`consumer`]. [`process`]
//! handles one message, and only [`settle`] can settle a delivery.

mod ahead;
mod backoff;
mod breaker;
mod budget;
mod bus;
mod caller;
mod circuit;
mod connections;
mod declarations;
mod deliveries;
mod depths;
mod drivers;
mod election;
mod inlet;
mod inlet_queue;
mod intake;
mod consumer;
mod leftovers;
mod lost_timers;
mod rate_limiter;
mod ports;
mod handover;
mod failed;
mod keys;
mod process;
mod pump;
mod pump_queue;
mod readers;
mod reload;
mod settings;
mod settle;
mod signals;
mod status;
mod steady_clock;
mod supervisor;
mod tap;
mod threads;
mod key_queue;
mod versions;
mod wakeups;
mod compiled_route;

#[cfg(test)]
mod tests;

pub use breaker::BreakerReport;
pub use bus::{Bus, Handle, Probe};
pub use compiled_route::CompiledRoute;
pub(crate) use compiled_route::erased;
pub use connections::Connections;
pub use depths::{Fullest, QueueReport};
pub use inlet::{Inlet, InletError};
pub use reload::Reloaded;
pub use settings::Settings;
pub use signals::{Action, Signals};
pub use status::{BrokerReport, Report, RouteReport, State};
pub use tap::{Event, Tap, What};
pub use threads::{Executors, LARGE, Threads};
pub(crate) use wakeups::Subscription;
