//! Requests to a target with a driver.

use std::time::Duration;

use futures_util::FutureExt;

use crate::message::{Class, Failure, Kind, Message, Text, Value};
use crate::route::engine::external::{ExternalTarget, TargetOperation};
use crate::route::engine::run::Run;
use crate::route::engine::target::Target;
use crate::route::ports::fake::Fake;
use crate::route::ports::not_answered;
use crate::route::recovery::progress::Progress;

use super::{delivery, plan, route};

/// An operation whose repetition does harm.
#[derive(Debug)]
struct Payment;

impl TargetOperation for Payment {
    fn names(&self) -> (Text, Text) {
        ("main".into(), "pay".into())
    }

    fn describe(&self) -> String {
        String::new()
    }

    fn is_repeatable(&self) -> bool {
        false
    }

    fn replies(&self) -> bool {
        true
    }

    fn arguments(&self, run: &mut Run<'_>) -> Result<Value, Failure> {
        run.document().cloned()
    }

    fn request(&self, _: &mut Run<'_>, message: Message) -> Result<Message, Failure> {
        Ok(message)
    }
}

/// Sends the request of a redelivered message.
fn pay(ports: &Fake) -> Result<Message, Failure> {
    let (plan, progress) = (plan(&route("reply: {}")), Progress::default());
    let mut delivery = delivery(br#"{"amount":1}"#);
    (delivery.redelivered, delivery.message.properties.message_id) = (true, Some("m".into()));
    let mut run = Run::begin(&plan.profile, &delivery, &progress, ports)?;
    let target = Target::External(ExternalTarget::new("bank", Box::new(Payment)));
    let request = target.request(&mut run, delivery.message.clone(), &"id".into(), Duration::from_secs(1))?;
    request.send(ports, plan.limits()).now_or_never().expect("fakes never wait")
}

#[test]
fn answered_request_is_not_sent_again() {
    let ports = Fake::new();
    for body in ["first", "second"] {
        ports.answer(Ok(Message { body: body.into(), ..Message::default() }));
        assert_eq!(pay(&ports).unwrap().body, "first");
    }
}

#[test]
fn unanswered_request_is_not_sent_again() {
    let ports = Fake::new();
    ports.answer(Err(not_answered(Duration::from_secs(1))));
    ports.answer(Ok(Message::default()));
    pay(&ports).unwrap_err();
    let failure = pay(&ports).unwrap_err();
    assert_eq!((failure.class, failure.kind), (Class::Permanent, Kind::Unknown));
    assert!(failure.reason.starts_with("`bank main pay` may have been processed"), "{failure}");
}
