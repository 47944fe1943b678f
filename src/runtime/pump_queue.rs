//! The queue of a route, as its pump sees it in one session.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

use crate::endpoint::external::{PutError, RouteQueue, SourceEvent};
use crate::endpoint::store::{Change, Expect, Name, Store, StoreError, WhenFull};
use crate::endpoint::{BoxFuture, BrokerAddress, EndpointError, SendError, Session, Sink};
use crate::message::{Message, Text};
use crate::route::notation::digest;

use super::backoff::Backoff;
use super::pump::PumpTask;

/// The queue of a route. It has its own publisher, so a queue in trouble delays no other source.
pub(super) struct PumpQueue<'a> {
    task: &'a PumpTask,
    session: Arc<dyn Session>,
    sink: Arc<dyn Sink>,
    address: BrokerAddress,
    /// The position that passes from one elected pump to the next.
    legacy: Mutex<Option<String>>,
}

impl<'a> PumpQueue<'a> {
    pub(super) async fn open(
        task: &'a PumpTask,
        session: Arc<dyn Session>,
        legacy: Option<String>,
    ) -> Result<Self, EndpointError> {
        let address = BrokerAddress::queue(task.compiled.queue().to_owned());
        Ok(Self { task, sink: session.sink().await?, session, address, legacy: Mutex::new(legacy) })
    }

    /// Returns the store, and the name of the record with the position.
    fn record(&self) -> Result<(&dyn Store, Name), EndpointError> {
        let missing = || EndpointError::Refused("the source needs a store, but the bus has none".to_owned());
        let space = Text::from(format!("position/{}", self.task.source.kind));
        let name = Name { space, key: digest(self.task.status.name.as_bytes()).into() };
        Ok((self.task.shared.store.as_deref().ok_or_else(missing)?, name))
    }
}

fn store_failed(error: StoreError) -> EndpointError {
    EndpointError::Unavailable(format!("the store does not work: {error}"))
}

impl RouteQueue for PumpQueue<'_> {
    fn put(&self, mut message: Message) -> BoxFuture<'_, Result<(), PutError>> {
        message.properties.delivery_mode = Some(2);
        let mut confirm = self.sink.send(&self.address, message.clone());
        Box::pin(async move {
            let mut backoff = Backoff::default();
            loop {
                let error = match confirm.await {
                    Ok(()) => break,
                    Err(SendError::Invalid(reason)) => return Err(PutError::Invalid(reason)),
                    Err(error) => error,
                };
                let pause = self.task.stop.run_until_cancelled(tokio::time::sleep(backoff.next()));
                if error != SendError::Nack || pause.await.is_none() {
                    return Err(PutError::Unavailable(error.to_string()));
                }
                confirm = self.sink.send(&self.address, message.clone());
            }
            self.task.telemetry.published.increment(1);
            Ok(())
        })
    }

    fn is_busy(&self) -> BoxFuture<'_, Result<bool, EndpointError>> {
        Box::pin(async {
            let counts = self.session.count(std::slice::from_ref(&self.address.routing_key)).await?;
            Ok(counts.iter().flatten().any(|count| count.messages > 0) || self.task.status.in_flight() > 0)
        })
    }

    fn position(&self) -> BoxFuture<'_, Result<Option<String>, EndpointError>> {
        Box::pin(async {
            let (store, name) = self.record()?;
            let record = store.load(&name, SystemTime::now()).await.map_err(store_failed)?;
            Ok(record.map(|record| String::from_utf8_lossy(&record.value).into_owned()))
        })
    }

    fn save_position(&self, position: String) -> BoxFuture<'_, Result<(), EndpointError>> {
        Box::pin(async {
            let (store, name) = self.record()?;
            let change = [Change { name, expect: Expect::Anything, to: Some((position.into(), None)) }];
            store.commit(&change, WhenFull::Pass, SystemTime::now()).await.map(drop).map_err(store_failed)
        })
    }

    fn inherited(&self) -> Option<String> {
        self.legacy.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn bequeath(&self, position: String) {
        *self.legacy.lock().unwrap_or_else(PoisonError::into_inner) = Some(position);
    }

    fn report(&self, event: SourceEvent<'_>) {
        match event {
            SourceEvent::Up => self.task.mark_up(),
            SourceEvent::Rejected { item, reason } => self.task.telemetry.rejected(item, reason),
            SourceEvent::Skipped { item, reason } => self.task.telemetry.skipped(item, reason),
        }
    }

    fn stopping(&self) -> BoxFuture<'_, ()> {
        Box::pin(self.task.stop.cancelled())
    }
}
