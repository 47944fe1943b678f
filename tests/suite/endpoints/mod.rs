//! Sources and targets of every kind: the real program with RabbitMQ.
//!
//! [`sources`] and [`targets`] are the conformance suite. A new kind adds a fixture and a line to their lists.

/// Declares a test for each generic check of the parent module, with one fixture.
macro_rules! checks {
    ($fixture:ident: $($check:ident),*) => {
        $(#[tokio::test(flavor = "multi_thread")]
        async fn $check() {
            super::$check::<super::$fixture>().await;
        })*
    };
}

mod file_campaign;
mod file_source;
mod file_target;
mod mistakes;
mod schedule;
mod sources;
mod stage;
mod targets;
mod tools;
