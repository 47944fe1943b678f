//! Plays the turns of a conversation, and judges each one like a case.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::endpoint::Address;
use crate::route::ports::fake::Fake;
use crate::route::{Outcome, Plan};

use super::case::{Case, Conversation, ConversationTurn};
use super::diff::Difference;
use super::judge::{self, Mismatch};
use super::network::{Leg, Network, Traffic};
use super::participants::{Sent, State};
use super::recorder::{Hit, Recorder};
use super::simulator::{self, Journey, Observed};
use super::wiring::Wiring;

/// Plays the turns in order. `seen` gets each one with its traffic, and the ports as they are at its end.
pub(super) fn play(
    case: &Case,
    conversation: &Conversation,
    recorder: fn() -> Recorder,
    mut seen: impl FnMut(&ConversationTurn, Traffic, &Fake),
) {
    let (network, fake) = Network::new(&conversation.wiring, recorder);
    simulator::prepare(&fake, case);
    for turn in &conversation.turns {
        seen(turn, network.play(&fake, &turn.case, turn.sends.then_some(&turn.plan)), &fake);
    }
}

/// Runs a conversation, and returns the expectations that it does not meet. `reached` gets the parts that each leg has
/// reached.
pub(super) fn judge(
    case: &Case,
    conversation: &Conversation,
    mut reached: impl FnMut(&Plan, BTreeSet<Hit>),
) -> Vec<Mismatch> {
    let mut all = Vec::new();
    let (mut logged, mut lost) = (0, 0);
    play(case, conversation, Recorder::default, |turn, Traffic { legs, received, overflow }, fake| {
        legs.iter().for_each(|leg| reached(&leg.plan, leg.recorder.hits()));
        let (log, lost_replies) = (fake.logged().split_off(logged), fake.lost_replies().split_off(lost));
        (logged, lost) = (logged + log.len(), lost + lost_replies.len());
        let name = &turn.case.name;
        if let Some(limit) = overflow {
            let differences = vec![Difference::new("", Some("messages that come to an end"), Some(&limit))];
            return all.push(Mismatch {
                what: format!("{name}: loop"),
                span: turn.case.span.clone(),
                differences,
                fix: None,
            });
        }
        let decisive = decisive(turn, &legs);
        let route = decisive.and_then(|at| legs.get(at)).map(|leg| Arc::clone(&leg.plan));
        let (journey, mut seen) = combine(legs, decisive, |sent| is_judged(sent, &turn.case, &conversation.wiring));
        seen.turns = received;
        let state = simulator::conversations(fake, turn.plan.limits());
        let observed = Observed { journey, seen, state, log, lost_replies, hits: BTreeSet::new() };
        for mismatch in judge::judge_among(&turn.endpoints, turn.plan.limits(), &turn.case, &observed) {
            let route = route.as_ref().filter(|_| mismatch.what == "expect.outcome");
            let route = route.map(|plan| format!(" in {}", plan.name())).unwrap_or_default();
            all.push(Mismatch { what: format!("{name}: {}{route}", mismatch.what), ..mismatch });
        }
    });
    all
}

/// Returns the position of the leg whose outcome is that of the turn: the first failure, so that none goes unnoticed.
/// Otherwise it is the first leg in the turn's route, or in any route if the turn only waits.
fn decisive(turn: &ConversationTurn, legs: &[Leg]) -> Option<usize> {
    let is_own = |leg: &Leg| !turn.sends || leg.plan.name() == turn.plan.name();
    // A message that waits in the store may continue in a later leg.
    let has_ended = |leg: &Leg| is_own(leg) && !matches!(leg.journey.ending, Outcome::Gathered | Outcome::Buffered);
    let waits = || legs.iter().position(is_own).filter(|_| turn.sends);
    legs.iter().position(Leg::has_failed).or_else(|| legs.iter().position(has_ended)).or_else(waits)
}

/// Returns the journey of one leg, and the wanted messages of all.
fn combine(legs: Vec<Leg>, decisive: Option<usize>, is_wanted: impl Fn(&Sent<'_>) -> bool) -> (Journey, State) {
    let mut journey =
        Journey { ending: Outcome::Delivered, failure: None, attempts: 0, delays: Vec::new(), dead_letter: None };
    let mut all = State::default();
    for (at, leg) in legs.into_iter().enumerate() {
        leg.seen.sent().filter(&is_wanted).for_each(|sent| all.add(sent));
        all.got.extend(leg.seen.got);
        all.replies.extend(leg.seen.replies);
        all.strangers.extend(leg.seen.strangers.into_iter().map(|name| format!("{}#{name}", leg.plan.name())));
        if Some(at) == decisive {
            journey = leg.journey;
        }
    }
    all.strangers.dedup();
    (journey, all)
}

/// Whether a message counts. One between routes does so only if the turn expects those of its endpoint.
fn is_judged((to, message, _): &Sent<'_>, turn: &Case, wiring: &Wiring) -> bool {
    let mut expected = turn.expect.iter().filter_map(|expect| expect.sent.as_ref()).flat_map(|sent| &sent.value);
    let is_hop = matches!(to, Address::Broker(to) if !wiring.consumers(to, &message.headers).is_empty());
    !is_hop || expected.any(|(role, _)| role.takes(to, None, None))
}
