//! The patterns: a file for each, and the list of all patterns.
//!
//! A pattern is a struct of documented settings that compiles to a [`Step`]. To add a pattern, write its file and add
//! its line to the list below.

mod aggregate;
mod attempt;
mod cache;
mod call;
mod choice;
mod claim_check;
mod csv_settings;
mod delay;
mod fail;
mod filter;
mod forms;
mod idempotent;
mod log;
mod message_history;
mod multicast;
mod normalize;
mod read_csv;
mod recipient_list;
mod reject;
mod repeat;
mod resequence;
mod routing_slip;
mod scatter_gather;
mod set;
mod split;
mod state;
mod stop;
mod sub_route;
mod throttle;
mod timers;
mod to;
mod transform;
mod validate;
mod variables;
mod wire_tap;
mod write_csv;
mod write_text;

use std::fmt;

use schemars::{Schema, SchemaGenerator};
use serde::de::MapAccess;

use crate::route::compile::{Compiler, Place};
use crate::route::engine::step::Step;

/// Generates the enum of settings and its functions from the list of patterns.
macro_rules! patterns {
    ($($name:literal => $variant:ident($settings:ty);)*) => {
        /// The settings of a step, with a variant for each pattern.
        #[derive(Debug)]
        #[expect(missing_docs, reason = "each is documented in its file")]
        pub enum Settings {
            $($variant(Box<$settings>),)*
        }

        /// The names of all patterns.
        pub const NAMES: &[&str] = &[$($name),*];

        impl Settings {
            /// Reads the settings of the pattern `name`. Returns `None` and reads nothing if there is no such pattern.
            pub fn read<'de, M: MapAccess<'de>>(name: &str, map: &mut M) -> Result<Option<Self>, M::Error> {
                match name {
                    $($name => map.next_value().map(|settings| Some(Self::$variant(settings))),)*
                    _ => Ok(None),
                }
            }

            /// Returns the name and the behavior of the pattern.
            pub fn pattern(&self) -> (&'static str, &dyn Pattern) {
                match self {
                    $(Self::$variant(settings) => ($name, settings.as_ref()),)*
                }
            }
        }

        /// Returns the name and the JSON Schema of the settings for each pattern.
        pub fn schemas(generator: &mut SchemaGenerator) -> Vec<(&'static str, Schema)> {
            vec![$(($name, generator.subschema_for::<$settings>())),*]
        }
    };
}

patterns! {
    "transform" => Transform(transform::Transform);
    "normalize" => Normalize(normalize::Normalize);
    "validate" => Validate(validate::Validate);
    "filter" => Filter(filter::Filter);
    "idempotent" => Idempotent(idempotent::Idempotent);
    "choice" => Choice(choice::Choice);
    "try" => Try(attempt::Try);
    "loop" => Loop(repeat::Loop);
    "routing_slip" => RoutingSlip(routing_slip::RoutingSlip);
    "run" => Run(sub_route::RunSteps);
    "multicast" => Multicast(multicast::Multicast);
    "split" => Split(split::Split);
    "claim_check" => ClaimCheck(claim_check::ClaimCheck);
    "set" => Set(set::Set);
    "state" => State(state::State);
    "aggregate" => Aggregate(aggregate::Aggregate);
    "resequence" => Resequence(resequence::Resequence);
    "call" => Call(call::Call);
    "scatter_gather" => ScatterGather(scatter_gather::ScatterGather);
    "to" => To(to::To);
    "recipient_list" => RecipientList(recipient_list::RecipientList);
    "wire_tap" => WireTap(wire_tap::WireTap);
    "stop" => Stop(stop::Stop);
    "fail" => Fail(fail::Fail);
    "delay" => Delay(delay::Delay);
    "throttle" => Throttle(throttle::Throttle);
    "message_history" => MessageHistory(message_history::MessageHistory);
    "log" => Log(log::Log);
    "read_csv" => ReadCsv(read_csv::ReadCsv);
    "write_csv" => WriteCsv(write_csv::WriteCsv);
    "write_text" => WriteText(write_text::WriteText);
    "let" => Let(variables::Let);
    "reject" => Reject(reject::Reject);
}

/// The settings of a pattern.
pub trait Pattern: fmt::Debug {
    /// Checks the settings and compiles the step. Mistakes are reported to the compiler. Returns `None` if the step
    /// cannot run.
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>>;
}
