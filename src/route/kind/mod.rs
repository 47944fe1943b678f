//! The kinds of endpoints: their keys in route files, and the list of all kinds.
//!
//! A kind has a module here, which does no I/O, and a module in [`crate::connector`], which does. The broker and HTTP are
//! built in.

pub(crate) mod file;
mod options;
pub(crate) mod schedule;
pub(crate) mod stream;

use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::MapAccess;

use crate::endpoint::settings::{AmqpSource, AmqpTarget, HttpSource, HttpTarget, Kind};
use crate::route::compile::Compiler;
use crate::route::engine::external::TargetOperation;
use crate::route::plan::source::Feed;

pub use options::{WithEndpoint, with_endpoint};

/// Implements [`Kind`] for a list. Each entry has the key, the type of its value, and its line in the reference.
macro_rules! kinds {
    (
        $list:ident with $external:ident, combines: $combines:literal;
        built in { $($own:literal => $variant:ident($own_keys:ty), $own_text:literal;)* }
        $($name:literal => $keys:ty, $text:literal;)*
    ) => {
        impl Kind for $list {
            const NAMES: &'static [&'static str] = &[$($own,)* $($name,)*];
            const COMBINES: bool = $combines;

            fn read<'de, M: MapAccess<'de>>(name: &str, map: &mut M) -> Result<Option<Self>, M::Error> {
                Ok(Some(match name {
                    $($own => Self::$variant(map.next_value()?),)*
                    $($name => Self::External($external { kind: $name, keys: Arc::new(map.next_value::<$keys>()?) }),)*
                    _ => return Ok(None),
                }))
            }

            fn schemas(generator: &mut SchemaGenerator) -> Vec<(&'static str, Schema)> {
                vec![
                    $(($own, described::<$own_keys>(generator, $own_text)),)*
                    $(($name, described::<$keys>(generator, $text)),)*
                ]
            }
        }
    };
}

kinds! {
    SourceKind with WrittenSource, combines: true;
    built in {
        "amqp" => Amqp(AmqpSource), "The queue that the route consumes.";
        "http" => Http(HttpSource), "A path on which callers reach the queue over HTTP.";
    }
    "schedule" => schedule::ScheduleSource, "The times at which the bus puts a tick into the queue.";
    "file" => file::FileSource, "A folder whose files the bus puts into the queue.";
}

kinds! {
    TargetKind with WrittenTarget, combines: false;
    built in {
        "amqp" => Amqp(AmqpTarget), "An exchange with a routing key, or a queue.";
        "http" => Http(HttpTarget), "An operation of a system that speaks HTTP.";
    }
    "file" => file::FileTarget, "A file in a folder. It sends no reply, so it cannot be called.";
    "stream" => stream::StreamTarget, "An event that web pages and other clients receive. It cannot be called.";
}

/// The place from which a route gets its messages.
#[derive(Clone, Debug)]
pub enum SourceKind {
    /// A queue.
    Amqp(AmqpSource),
    /// A path on which callers reach the queue of the route.
    Http(HttpSource),
    /// Any other source, which feeds the queue of the route.
    External(WrittenSource),
}

/// The place to which a step sends a message.
#[derive(Clone, Debug)]
pub enum TargetKind {
    /// An exchange or a queue.
    Amqp(AmqpTarget),
    /// An operation of a system that speaks HTTP.
    Http(Box<HttpTarget>),
    /// An operation of any other system.
    External(WrittenTarget),
}

/// A source outside the broker, as written.
#[derive(Clone, Debug)]
pub struct WrittenSource {
    pub(crate) kind: &'static str,
    pub(crate) keys: Arc<dyn SourceKeys>,
}

/// A target outside the broker, as written.
#[derive(Clone, Debug)]
pub struct WrittenTarget {
    pub(crate) kind: &'static str,
    pub(crate) keys: Arc<dyn TargetKeys>,
}

/// The keys of a source.
pub(crate) trait SourceKeys: fmt::Debug + Send + Sync {
    /// Checks the keys, and reports mistakes to the compiler. `span` is the place of the kind's name.
    fn compile(&self, span: &Range<usize>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Feed>>;
}

/// The keys of a target.
pub(crate) trait TargetKeys: fmt::Debug + Send + Sync {
    /// Checks the keys, and reports mistakes to the compiler.
    fn compile(&self, compiler: &mut Compiler<'_>) -> Option<Box<dyn TargetOperation>>;
}

fn described<T: JsonSchema>(generator: &mut SchemaGenerator, description: &str) -> Schema {
    let mut schema = generator.subschema_for::<T>();
    schema.insert("description".to_owned(), description.into());
    schema
}
