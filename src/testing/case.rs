//! Compiles test files: resolves every name against the route's plan, and reports every error with its place.

mod conversation;
mod http;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use crate::diagnostic::yaml::{self, Spanned};
use crate::diagnostic::{Diagnostic, SourceFile, codes, did_you_mean};
use crate::endpoint::settings::parse_duration;
use crate::endpoint::store::Name;
use crate::endpoint::{BrokerAddress, Delivery, Tag};
use crate::message::{Message, Text, Value};
use crate::route::Outcome;
use crate::route::Plan;
use crate::route::notation::parse_rfc3339;
use crate::route::state::conversation::space;

use super::endpoints::{Endpoints, REPLY, Role};
use super::json::{self, Json};
use super::message::{ReadFile, Reader, Template};
use super::model::{self, Fail, OneOrMany, OrNone};
use super::wiring::Wiring;

pub use conversation::Conversation;
pub(crate) use conversation::ConversationTurn;

/// The reply address, if a case names none.
const REPLY_TO: &str = "amq.gen-test";

/// The cases of one file, for one route.
#[derive(Debug)]
pub struct Cases {
    /// The test file.
    pub file: SourceFile,
    /// The route.
    pub plan: Arc<Plan>,
    /// The cases, in the order of the file.
    pub cases: Vec<Arc<Case>>,
}

/// A case that can run.
#[derive(Debug)]
pub struct Case {
    /// The name of the case.
    pub name: String,
    /// The place of the name.
    pub span: Range<usize>,
    /// The place of the case.
    pub whole: Range<usize>,
    /// The files with documents that are sent or are replies.
    pub sent_files: Vec<String>,
    /// The messages that the route has processed before.
    pub before: Vec<Delivery>,
    /// The content of the store at the beginning.
    pub state: Vec<(Name, Value)>,
    /// The message to process.
    pub delivery: Delivery,
    /// The time that passes after the message.
    pub wait: Duration,
    /// The time when the message arrives.
    pub at: SystemTime,
    /// The participants.
    pub parts: Vec<Part>,
    /// The expectations.
    pub expect: Option<Expect>,
    /// The turns, if the case has any. They take the place of its message, participants and expectations.
    pub conversation: Option<Conversation>,
}

/// A participant and its behavior.
#[derive(Debug)]
pub struct Part {
    /// The step or endpoint that it represents.
    pub role: Role,
    /// The place in the test file.
    pub span: Range<usize>,
    /// The responses to the messages of `before` only.
    pub before: Vec<Turn>,
    /// The responses to one message after the other. The last one is also for all later messages.
    pub turns: Vec<Turn>,
}

/// The response of a participant to one message.
#[derive(Debug)]
pub struct Turn {
    /// The place in the test file.
    pub span: Range<usize>,
    /// The message that it must receive.
    pub expect: Option<Template>,
    /// The action.
    pub act: Act,
}

/// The action of a participant.
#[derive(Debug)]
pub enum Act {
    /// It accepts the message.
    Take,
    /// It replies.
    Reply(Box<Message>),
    /// It fails.
    Fail(Fail),
}

/// The messages that each endpoint must have received, in order.
pub type Sent = Vec<(Role, Spanned<Vec<Template>>)>;

/// The expectations of a case.
#[derive(Debug)]
pub struct Expect {
    /// The place in the test file.
    pub span: Range<usize>,
    /// The outcome.
    pub outcome: Spanned<Outcome>,
    /// The reply. The inner `None` means that there must be none.
    pub reply: Option<Spanned<Option<Template>>>,
    /// The failure: keys of the test file with their values.
    pub failure: Vec<(&'static str, Spanned<String>)>,
    /// The number of attempts.
    pub attempts: Option<Spanned<u32>>,
    /// The delays between attempts.
    pub delays: Option<Spanned<Vec<Duration>>>,
    /// The dead letter.
    pub dead_letter: Option<Template>,
    /// The messages that endpoints must have received.
    pub sent: Option<Spanned<Sent>>,
    /// The content of the store at the end.
    pub state: Vec<Spanned<(Name, Value)>>,
    /// The lines of the log.
    pub log: Option<Spanned<Vec<String>>>,
}

/// Reads a test file against the plan of its route.
///
/// # Errors
/// Returns all errors in the file.
pub fn compile(file: &SourceFile, plan: &Arc<Plan>, read: &ReadFile<'_>) -> Result<Cases, Vec<Diagnostic>> {
    compile_among(file, plan, &Arc::new(Wiring::of(std::slice::from_ref(plan))), read)
}

/// Does the same among the other routes of a project, which conversations can reach.
pub(super) fn compile_among(
    file: &SourceFile,
    plan: &Arc<Plan>,
    wiring: &Arc<Wiring>,
    read: &ReadFile<'_>,
) -> Result<Cases, Vec<Diagnostic>> {
    let written: Vec<Spanned<model::Case>> = yaml::parse(file)?;
    let reader = Reader { file, read, limits: plan.limits(), wrong: Vec::new(), sent_files: Vec::new() };
    let mut compiler =
        Compiler { plan: Arc::clone(plan), wiring: Arc::clone(wiring), endpoints: Endpoints::of(plan), reader };
    let cases: Vec<Arc<Case>> = written.iter().map(|case| Arc::new(compiler.case(case))).collect();
    let mut names: BTreeMap<&str, &Case> = BTreeMap::new();
    for case in &cases {
        if names.insert(&case.name, case).is_some() {
            let message = format!("two cases are called `{}`", case.name);
            compiler.reader.error(codes::VALUE_INVALID, &case.span, message, "give each case of a file a unique name");
        }
    }
    if compiler.reader.wrong.is_empty() {
        Ok(Cases { file: file.clone(), plan: Arc::clone(plan), cases })
    } else {
        Err(compiler.reader.wrong)
    }
}

struct Compiler<'a> {
    /// The route of the file, or of the current turn.
    plan: Arc<Plan>,
    wiring: Arc<Wiring>,
    endpoints: Endpoints,
    reader: Reader<'a>,
}

impl Compiler<'_> {
    fn case(&mut self, whole: &Spanned<model::Case>) -> Case {
        let written = &whole.value;
        let default = model::Arrives::default();
        let arrives = written.arrives.as_ref().unwrap_or(&default);
        let before = written.before.iter().map(|message| self.delivery(message, &default, None)).collect();
        let delivery = self.delivery(&written.send, arrives, None);
        let parts = written.participants.0.iter().filter_map(|(name, script)| self.part(name, script)).collect();
        Case {
            name: written.name.value.clone(),
            span: written.name.span.clone(),
            whole: whole.span.clone(),
            before,
            state: self.state(&written.state).into_iter().map(|state| state.value).collect(),
            delivery,
            wait: written.wait.as_ref().map_or(Duration::ZERO, |wait| self.duration(wait)),
            at: self.time(arrives.at.as_ref()),
            parts,
            conversation: self.conversation(whole),
            sent_files: std::mem::take(&mut self.reader.sent_files),
            expect: written.expect.as_ref().map(|expect| self.expect(expect)),
        }
    }

    fn time(&mut self, written: Option<&Spanned<String>>) -> SystemTime {
        let Some(at) = written else { return SystemTime::UNIX_EPOCH };
        let read = parse_rfc3339(&at.value);
        read.filter(|time| *time >= SystemTime::UNIX_EPOCH).unwrap_or_else(|| {
            let message = format!("`{}` is not a time since 1970", at.value);
            self.reader.error(codes::VALUE_INVALID, &at.span, message, "write it as `2026-01-31T12:00:00Z`");
            SystemTime::UNIX_EPOCH
        })
    }

    fn delivery(&mut self, written: &Spanned<model::Message>, arrives: &model::Arrives, id: Option<&str>) -> Delivery {
        let template = self.reader.sent(&written.value, &written.span);
        let mut message = self.reader.message(&template, &written.value);
        let given = |name: &str| template.properties.as_ref().is_some_and(|(value, _)| value.get(name).is_some());
        if self.plan.reply().is_some() && !given("reply_to") {
            message.properties.reply_to = Some(Text::from(REPLY_TO));
        }
        if let (None, Some(id)) = (&message.properties.message_id, id) {
            message.properties.message_id = Some(Text::from(id));
        }
        self.enter_over_http(&mut message, arrives);
        let exchange = Text::from(arrives.exchange.as_deref().unwrap_or_default());
        let routing_key = arrives.routing_key.as_deref().map_or_else(|| self.plan.queue().clone(), Text::from);
        Delivery { tag: Tag(1), redelivered: false, address: BrokerAddress { exchange, routing_key }, message }
    }

    fn role(&mut self, name: &Spanned<String>) -> Option<Role> {
        let role = self.endpoints.role(&name.value);
        if role.is_none() {
            let names = self.endpoints.names();
            let homonyms = self.endpoints.homonyms(&name.value);
            let hint = match did_you_mean(&name.value, names.iter().map(String::as_str)) {
                _ if !homonyms.is_empty() => format!("several routes have this step; write {}", homonyms.join(" or ")),
                Some(similar) => format!("write `{similar}`"),
                None if names.is_empty() => "the route sends no messages and calls no endpoints".to_owned(),
                None => format!("the route sends to or calls {}", names.join(", ")),
            };
            let message =
                format!("`{}` is neither a step that sends or calls nor an endpoint of the route", name.value);
            self.reader.error(codes::TEST_PARTICIPANT, &name.span, message, hint);
        }
        role
    }

    fn part(&mut self, name: &Spanned<String>, script: &Spanned<OneOrMany<model::Answer>>) -> Option<Part> {
        let role = self.role(name)?;
        let turns: Vec<(bool, Turn)> = match &script.value {
            OneOrMany::One(answer) => vec![(answer.before, self.turn(&role, answer, &script.span))],
            OneOrMany::Many(answers) => {
                answers.iter().map(|one| (one.value.before, self.turn(&role, &one.value, &one.span))).collect()
            }
        };
        if turns.is_empty() {
            let message = format!("`{}` has no response", name.value);
            self.reader.error(codes::VALUE_INVALID, &script.span, message, "write `{ reply: … }` or `{ fail: … }`");
        }
        let (before, turns): (Vec<_>, Vec<_>) = turns.into_iter().partition(|(before, _)| *before);
        let [before, turns] = [before, turns].map(|turns| turns.into_iter().map(|(_, turn)| turn).collect());
        Some(Part { role, span: name.span.clone(), before, turns })
    }

    fn turn(&mut self, role: &Role, written: &model::Answer, span: &Range<usize>) -> Turn {
        let expect = written.expect.as_ref().map(|message| self.reader.received(&message.value, &message.span));
        if role.is_http() {
            return Turn { span: span.clone(), expect, act: self.answer_over_http(role, written, span) };
        }
        if let Some(status) = &written.status {
            let message = format!("`{}` does not speak HTTP, so it has no status", role.name);
            self.reader.error(codes::TEST_PARTICIPANT, &status.span, message, "remove `status`");
        }
        let act = match (&written.reply, &written.fail) {
            (Some(_), Some(fail)) => {
                let message = "a participant answers or fails, not both".to_owned();
                self.reader.error(codes::VALUE_INVALID, &fail.span, message, "keep `reply` or `fail`");
                Act::Take
            }
            (Some(reply), None) if !role.calls => {
                let message = format!("`{}` is not called, so no step waits for its reply", role.name);
                self.reader.error(codes::TEST_PARTICIPANT, &reply.span, message, "remove `reply`");
                Act::Take
            }
            (Some(reply), None) => {
                let template = self.reader.sent(&reply.value, &reply.span);
                Act::Reply(Box::new(self.reader.message(&template, &reply.value)))
            }
            (None, Some(fail)) if role.is_outside() => {
                if matches!(fail.value, Fail::Nack | Fail::Unroutable) {
                    let message = format!("`{}` is outside the broker, so it cannot fail in this way", role.name);
                    self.reader.error(codes::TEST_PARTICIPANT, &fail.span, message, "write `timeout` or `connection`");
                }
                Act::Fail(fail.value)
            }
            (None, Some(fail)) if fail.value == Fail::Timeout && !role.calls => {
                let message = format!("`{}` is not called, so it cannot time out", role.name);
                self.reader.error(
                    codes::TEST_PARTICIPANT,
                    &fail.span,
                    message,
                    "write `nack`, `unroutable` or `connection`",
                );
                Act::Take
            }
            (None, Some(fail)) => Act::Fail(fail.value),
            (None, None) if role.calls => {
                let message = format!("`{}` is called, but has no reply here", role.name);
                self.reader.error(codes::TEST_PARTICIPANT, span, message, "add `reply: …`, or `fail: timeout`");
                Act::Take
            }
            (None, None) => Act::Take,
        };
        Turn { span: span.clone(), expect, act }
    }

    fn expect(&mut self, written: &Spanned<model::Expect>) -> Expect {
        let model::Expect { outcome, reply, failure, attempts, delays, dead_letter, sent, state, log } = &written.value;
        let delivered = || Spanned { value: Outcome::Delivered, span: written.span.clone() };
        let reply = reply.as_ref().map(|reply| {
            let value = match &reply.value {
                OrNone::None => None,
                OrNone::Some(message) => Some(self.reader.expected(message, &reply.span)),
            };
            Spanned { value, span: reply.span.clone() }
        });
        let dead_letter = dead_letter.as_ref().map(|letter| self.reader.expected(&letter.value, &letter.span));
        let sent = sent.as_ref().map(|sent| {
            let value = sent.value.0.iter().filter_map(|(name, messages)| {
                let role = self.role(name)?;
                let value = match &messages.value {
                    OneOrMany::One(message) => vec![self.reader.received(message, &messages.span)],
                    OneOrMany::Many(all) => {
                        all.iter().map(|message| self.reader.received(&message.value, &message.span)).collect()
                    }
                };
                Some((role, Spanned { value, span: messages.span.clone() }))
            });
            Spanned { value: value.collect(), span: sent.span.clone() }
        });
        Expect {
            span: written.span.clone(),
            outcome: outcome.clone().unwrap_or_else(delivered),
            reply,
            failure: failure.as_ref().map(|failure| self.failure(&failure.value)).unwrap_or_default(),
            attempts: attempts.clone(),
            delays: delays.as_ref().map(|delays| self.delays(delays)),
            dead_letter,
            sent,
            state: state.as_ref().map(|state| self.state(&state.value)).unwrap_or_default(),
            log: log.as_ref().map(|lines| Spanned {
                value: lines.value.iter().map(|line| line.value.clone()).collect(),
                span: lines.span.clone(),
            }),
        }
    }

    fn failure(&mut self, written: &model::Failure) -> Vec<(&'static str, Spanned<String>)> {
        let model::Failure { class, stage, kind, step, path, reason } = written;
        if let Some(step) = step
            && step.value != REPLY
            && !self.endpoints.has_step(&step.value)
        {
            let names = self.endpoints.steps();
            let hint = match did_you_mean(&step.value, names.iter().copied()) {
                Some(similar) => format!("write `{similar}`"),
                None => format!("the steps are {}", names.join(", ")),
            };
            self.reader.error(codes::TEST_PARTICIPANT, &step.span, format!("no step `{}`", step.value), hint);
        }
        let all =
            [("class", class), ("stage", stage), ("type", kind), ("step", step), ("path", path), ("reason", reason)];
        all.into_iter().filter_map(|(key, value)| Some((key, value.clone()?))).collect()
    }

    fn delays(&mut self, written: &Spanned<Vec<Spanned<String>>>) -> Spanned<Vec<Duration>> {
        let value = written.value.iter().map(|delay| self.duration(delay));
        Spanned { value: value.collect(), span: written.span.clone() }
    }

    fn duration(&mut self, written: &Spanned<String>) -> Duration {
        parse_duration(&written.value).unwrap_or_else(|| {
            let message = format!("`{}` is not a duration", written.value);
            let hint = "write digits and a unit, such as `5s` or `2m`";
            self.reader.error(codes::VALUE_INVALID, &written.span, message, hint);
            Duration::ZERO
        })
    }

    fn state(&mut self, written: &model::Named<model::Named<Json>>) -> Vec<Spanned<(Name, Value)>> {
        let mut all = Vec::new();
        for (state, keys) in &written.0 {
            for (key, value) in &keys.value.0 {
                let name = Name { space: space(&state.value), key: Text::from(key.value.as_str()) };
                match json::value(self.reader.file, value) {
                    Ok(read) => all.push(Spanned { value: (name, read), span: value.span.clone() }),
                    Err(wrong) => self.reader.wrong.push(wrong),
                }
            }
        }
        all
    }
}
