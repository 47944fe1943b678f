//! An endpoint with the options of its step in the same map.

use std::fmt;
use std::marker::PhantomData;

use serde::Deserializer;
use serde::de::{MapAccess, Visitor};

use crate::diagnostic::yaml::Spanned;
use crate::endpoint::settings::Endpoint;

use super::TargetKind;

/// A map with an endpoint and other settings, such as `{ amqp: …, timeout: 3s }`.
pub trait WithEndpoint: Default {
    /// A description of the map, for errors.
    const EXPECTED: &'static str;

    /// Returns the endpoint.
    fn endpoint(&mut self) -> &mut Endpoint<TargetKind>;

    /// Reads the setting `name`. Returns `false` and reads nothing if there is no such setting.
    fn read<'de, M: MapAccess<'de>>(&mut self, name: &str, map: &mut M) -> Result<bool, M::Error>;
}

/// Reads a map with an endpoint and other settings.
pub fn with_endpoint<'de, D: Deserializer<'de>, T: WithEndpoint>(deserializer: D) -> Result<T, D::Error> {
    struct Keys<T>(PhantomData<T>);
    impl<'de, T: WithEndpoint> Visitor<'de> for Keys<T> {
        type Value = T;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str(T::EXPECTED)
        }

        fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<T, M::Error> {
            let mut read = T::default();
            while let Some(key) = map.next_key::<Spanned<String>>()? {
                if !read.read(&key.value, &mut map)? {
                    read.endpoint().read(key, &mut map)?;
                }
            }
            Ok(read)
        }
    }
    deserializer.deserialize_map(Keys(PhantomData))
}
