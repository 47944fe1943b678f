//! The drivers of the running bus.

use std::collections::HashMap;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::FutureExt;

use crate::endpoint::external::{Driver, Host};
use crate::endpoint::{BoxFuture, ExternalRequest, Refusal, System};
use crate::message::{Class, Kind, Message};
use crate::route::engine::target::Destination;

/// The current driver of a system. It lives as long as any version of a route uses the system.
struct Slot(Mutex<Arc<dyn Driver>>);

/// The drivers of some systems.
#[derive(Clone, Default)]
pub(super) struct Drivers(HashMap<System, Arc<Slot>>);

impl Slot {
    fn driver(&self) -> MutexGuard<'_, Arc<dyn Driver>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drivers {
    /// Uses these drivers from now on, also in running routes. A driver with the same settings is kept.
    pub(super) fn replace(&mut self, drivers: HashMap<System, Arc<dyn Driver>>) {
        let mut before = std::mem::take(&mut self.0);
        for (system, driver) in drivers {
            let slot = before.remove(&system).unwrap_or_else(|| Arc::new(Slot(Mutex::new(Arc::clone(&driver)))));
            if slot.driver().identity() != driver.identity() {
                *slot.driver() = driver;
            }
            self.0.insert(system, slot);
        }
    }

    /// Returns the drivers of these endpoints.
    pub(super) fn of(&self, endpoints: &[Destination]) -> Self {
        let used = endpoints.iter().filter_map(|endpoint| match endpoint {
            Destination::External(operation) => self.0.get_key_value(&operation.system),
            _ => None,
        });
        Self(used.map(|(system, slot)| (system.clone(), Arc::clone(slot))).collect())
    }

    /// Sends a request. A driver that hangs or panics leaves the outcome unknown.
    pub(super) fn exchange(
        &self,
        request: &Arc<ExternalRequest>,
        message: Message,
        timeout: Duration,
        host: &Arc<dyn Host>,
    ) -> BoxFuture<'static, Result<Message, Refusal>> {
        let driver = self.0.get(&request.operation.system).map(|slot| Arc::clone(&slot.driver()));
        let exchange = driver.map(|driver| driver.exchange(Arc::clone(request), message, host));
        let request = Arc::clone(request);
        Box::pin(async move {
            let Some(exchange) = exchange else {
                let reason = format!("the bus is not connected to `{}`", request.operation.system);
                return Err(Refusal { class: Class::Permanent, kind: Kind::Internal, reason });
            };
            match tokio::time::timeout(timeout, AssertUnwindSafe(exchange).catch_unwind()).await {
                Ok(Ok(outcome)) => outcome,
                Ok(Err(_)) => Err(Refusal::unanswered(&*request, "its driver panicked; this is a defect of the bus")),
                Err(_) => Err(Refusal::unanswered(&*request, &format!("no answer within {timeout:?}"))),
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use crate::endpoint::external::Link;
    use crate::endpoint::store::Store;
    use crate::endpoint::{EndpointError, ExternalOperation};

    use super::*;

    /// A driver with its settings and its behavior.
    struct Scripted(&'static str, &'static str);

    impl Link for Scripted {
        fn identity(&self) -> String {
            self.0.to_owned()
        }

        fn probe(&self) -> BoxFuture<'_, Result<(), EndpointError>> {
            Box::pin(ready(Ok(())))
        }
    }

    impl Driver for Scripted {
        fn exchange(
            &self,
            _: Arc<ExternalRequest>,
            _: Message,
            _: &Arc<dyn Host>,
        ) -> BoxFuture<'static, Result<Message, Refusal>> {
            let behavior = self.1;
            Box::pin(async move {
                match behavior {
                    "hang" => pending().await,
                    "panic" => panic!("as scripted"),
                    body => Ok(Message { body: body.into(), ..Message::default() }),
                }
            })
        }
    }

    struct NoHost;

    impl Host for NoHost {
        fn store(&self) -> Option<Arc<dyn Store>> {
            None
        }

        fn wake<'a>(&'a self, _: &'a str) -> BoxFuture<'a, ()> {
            Box::pin(ready(()))
        }
    }

    fn operation() -> ExternalOperation {
        ExternalOperation { system: System { kind: "test", name: "a".into() }, name: "".into() }
    }

    fn install(drivers: &mut Drivers, driver: Scripted) {
        drivers.replace([(operation().system, Arc::new(driver) as Arc<dyn Driver>)].into());
    }

    async fn send(drivers: &Drivers, is_repeatable: bool) -> Result<Message, Refusal> {
        let request =
            Arc::new(ExternalRequest { operation: operation(), arguments: Default::default(), is_repeatable });
        drivers.exchange(&request, Message::default(), Duration::from_secs(1), &(Arc::new(NoHost) as _)).await
    }

    #[tokio::test(start_paused = true)]
    async fn hanging_or_panicking_driver_leaves_the_outcome_unknown() {
        for behavior in ["hang", "panic"] {
            let mut drivers = Drivers::default();
            install(&mut drivers, Scripted("", behavior));
            assert_eq!(send(&drivers, true).await.unwrap_err().class, Class::Transient);
            assert_eq!(send(&drivers, false).await.unwrap_err().kind, Kind::Unknown);
        }
    }

    #[tokio::test]
    async fn reload_replaces_only_changed_drivers_and_leaves_old_routes_theirs() {
        let mut drivers = Drivers::default();
        install(&mut drivers, Scripted("same", "first"));
        let of_route = drivers.of(&[Destination::External(operation())]);
        install(&mut drivers, Scripted("same", "second"));
        assert_eq!(send(&of_route, true).await.unwrap().body, "first");
        install(&mut drivers, Scripted("other", "third"));
        drivers.replace(HashMap::new());
        assert_eq!(send(&of_route, true).await.unwrap().body, "third");
    }
}
