//! Compiles the turns of a case. Each turn is a case of its own, whose names may be those of any route that it reaches.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes, did_you_mean};
use crate::route::Plan;
use crate::testing::endpoints::Endpoints;
use crate::testing::model;
use crate::testing::wiring::Wiring;

use super::{Case, Compiler};

/// The turns of a case, and the routes that take part.
#[derive(Debug)]
pub struct Conversation {
    pub(crate) wiring: Arc<Wiring>,
    pub(crate) turns: Vec<ConversationTurn>,
}

/// One turn of a conversation.
#[derive(Debug)]
pub(crate) struct ConversationTurn {
    /// The route that receives the message.
    pub(crate) plan: Arc<Plan>,
    /// Whether the turn has a message. Otherwise it only waits.
    pub(crate) sends: bool,
    /// The message, the participants and the expectations.
    pub(crate) case: Arc<Case>,
    /// The participants of all routes by name.
    pub(crate) endpoints: Endpoints,
}

impl Conversation {
    /// Returns a conversation whose only turn is this case.
    pub(crate) fn of_case(plan: &Arc<Plan>, case: &Arc<Case>, endpoints: Endpoints, wiring: Wiring) -> Self {
        let turn = ConversationTurn { plan: Arc::clone(plan), sends: true, case: Arc::clone(case), endpoints };
        Self { wiring: Arc::new(wiring), turns: vec![turn] }
    }
}

impl Compiler<'_> {
    /// Compiles the turns of a case, if it has any.
    pub(super) fn conversation(&mut self, whole: &Spanned<model::Case>) -> Option<Conversation> {
        let written = &whole.value;
        let Some(turns) = &written.turns else {
            if !written.has_send() {
                let found = Diagnostic::error(
                    codes::YAML_MISSING_KEY,
                    self.reader.file,
                    whole.span.clone(),
                    "the key `send` is missing",
                );
                self.reader
                    .wrong
                    .push(found.label("in this map").hint("add `send: …`, or `turns: …` for a conversation"));
            }
            return None;
        };
        self.refuse_keys_of_a_turn(written);
        if turns.value.is_empty() {
            self.reader.error(codes::VALUE_INVALID, &turns.span, "the case has no turns".to_owned(), "add `- send: …`");
        }
        let (wiring, own) = (Arc::clone(&self.wiring), Arc::clone(&self.plan));
        let plans: Vec<Arc<Plan>> = turns.value.iter().map(|turn| self.route(turn.value.route.as_ref())).collect();
        let reachable = wiring.reachable(&plans);
        let mut compiled = Vec::new();
        for (number, (turn, plan)) in (1..).zip(turns.value.iter().zip(&plans)) {
            (self.plan, self.endpoints) = (Arc::clone(plan), Endpoints::across(plan, &reachable));
            let inherited = written.arrives.as_ref().filter(|_| plan.name() == own.name());
            let case = Arc::new(self.conversation_turn(number, turn, inherited));
            let (sends, endpoints) = (turn.value.send.is_some(), self.endpoints.clone());
            compiled.push(ConversationTurn { plan: Arc::clone(plan), sends, case, endpoints });
        }
        (self.endpoints, self.plan) = (Endpoints::of(&own), own);
        Some(Conversation { wiring: Arc::clone(&wiring), turns: compiled })
    }

    fn refuse_keys_of_a_turn(&mut self, case: &model::Case) {
        let keys: [(&str, Option<&Range<usize>>); 5] = [
            ("before", case.before.first().map(|message| &message.span)),
            ("send", case.has_send().then_some(&case.send.span)),
            ("wait", case.wait.as_ref().map(|wait| &wait.span)),
            ("participants", case.participants.0.first().map(|(name, _)| &name.span)),
            ("expect", case.expect.as_ref().map(|expect| &expect.span)),
        ];
        for (key, span) in keys.into_iter().filter_map(|(key, span)| Some((key, span?))) {
            let message = format!("a case with `turns` cannot have `{key}`");
            self.reader.error(codes::VALUE_INVALID, span, message, "move it into a turn");
        }
    }

    /// Returns the route that a turn names, or that of the test file.
    fn route(&mut self, name: Option<&Spanned<String>>) -> Arc<Plan> {
        let Some(name) = name else { return Arc::clone(&self.plan) };
        let plans = self.wiring.plans();
        if let Some(plan) = plans.iter().find(|plan| plan.name() == name.value) {
            return Arc::clone(plan);
        }
        let hint = match did_you_mean(&name.value, plans.iter().map(|plan| plan.name())) {
            Some(similar) => format!("write `{similar}`"),
            None => "write the path below `routes/` without `.yaml`".to_owned(),
        };
        self.reader.error(codes::TEST_ROUTE, &name.span, format!("there is no route `{}`", name.value), hint);
        Arc::clone(&self.plan)
    }

    fn conversation_turn(
        &mut self,
        number: usize,
        turn: &Spanned<model::Turn>,
        inherited: Option<&model::Arrives>,
    ) -> Case {
        let model::Turn { route: _, send, arrives, wait, participants, expect } = &turn.value;
        if send.is_none() && wait.is_none() {
            let message = "the turn has neither `send` nor `wait`".to_owned();
            self.reader.error(codes::YAML_MISSING_KEY, &turn.span, message, "add `send: …`");
        }
        if let Some(at) = arrives.as_ref().and_then(|arrives| arrives.at.as_ref()) {
            let hint = "write `arrives: { at: … }` in the case, and advance the clock with `wait`";
            self.reader.error(codes::VALUE_INVALID, &at.span, "a turn cannot set the clock".to_owned(), hint);
        }
        let (default, empty) = (model::Arrives::default(), model::unwritten());
        let arrives = arrives.as_ref().or(inherited).unwrap_or(&default);
        // Requests with the same id would count as one request that is repeated.
        let id = arrives.caller.as_ref().map(|_| format!("request-{number}"));
        Case {
            name: format!("turn {number}"),
            span: turn.span.clone(),
            whole: turn.span.clone(),
            sent_files: Vec::new(),
            before: Vec::new(),
            state: Vec::new(),
            delivery: self.delivery(send.as_ref().unwrap_or(&empty), arrives, id.as_deref()),
            wait: wait.as_ref().map_or(Duration::ZERO, |wait| self.duration(wait)),
            at: std::time::UNIX_EPOCH,
            parts: participants.0.iter().filter_map(|(name, script)| self.part(name, script)).collect(),
            expect: expect.as_ref().map(|expect| self.expect(expect)),
            conversation: None,
        }
    }
}
