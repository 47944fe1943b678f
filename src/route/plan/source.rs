//! The sources that feed the queue of a route through a [pump](crate::endpoint::external::Pump).

use std::any::Any;
use std::fmt;

use crate::message::Text;
use crate::route::engine::external::ExternalTarget;
use crate::route::engine::target::Target;

use super::Plan;

/// The compiled keys of a source. Their text names the source for people, such as `every 5m`.
pub(crate) trait Feed: Any + fmt::Debug + fmt::Display + Send + Sync {
    /// Returns further lines for `explain`.
    fn details(&self) -> Vec<String>;

    /// Whether only one instance at a time may run the pump.
    fn is_exclusive(&self) -> bool {
        false
    }

    /// Whether the route must process its messages one at a time.
    fn is_sequential(&self) -> bool {
        false
    }

    /// Whether its messages only trigger the route, which then fetches the data.
    fn is_trigger(&self) -> bool {
        false
    }

    /// Returns the headers that all batches of a file share, if the source can publish CSV in [batches](super::batcher).
    fn batch_headers(&self) -> Option<&'static [&'static str]> {
        None
    }

    /// Returns the header with the name of the file, if the source reads files.
    fn name_header(&self) -> Option<&'static str> {
        None
    }
}

/// A compiled source outside the broker.
#[derive(Debug)]
pub(crate) struct ExternalSource {
    pub(crate) kind: &'static str,
    /// The queue that elects one instance, if the source is exclusive.
    pub(crate) lock: Option<Text>,
    pub(crate) feed: Box<dyn Feed>,
}

impl ExternalSource {
    /// Returns the compiled keys, if they are those of this kind.
    pub(crate) fn downcast<T: Feed>(&self) -> Option<&T> {
        (&*self.feed as &dyn Any).downcast_ref()
    }
}

impl fmt::Display for ExternalSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.kind, self.feed)
    }
}

impl Plan {
    /// Returns the sources that have a pump.
    pub(crate) fn sources(&self) -> &[ExternalSource] {
        &self.sources
    }

    /// Returns the targets that have a driver.
    pub(crate) fn external_targets(&self) -> impl Iterator<Item = &ExternalTarget> {
        self.all_steps().into_iter().flat_map(|placed| placed.step.targets()).filter_map(|target| match target {
            Target::External(target) => Some(target),
            _ => None,
        })
    }
}
