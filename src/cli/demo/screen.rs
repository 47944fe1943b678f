//! The output of the demo: the story and the counts, or one line for each message, and the summary.

use std::io::{IsTerminal, Write};
use std::net::SocketAddr;

use anstyle::{AnsiColor, Style};

use crate::message::header_names;

use super::ledger::Ledger;
use super::participants::{Seen, Who, text};
use super::script::Sending;
use super::story::Story;

/// Maximum number of characters that are shown of a body.
const WIDTH: usize = 96;

/// A question that people can ask.
const QUESTION: &str = r#"{"order_id":"4711","channel":"web","customer":{"id":"C-1"}}"#;

/// The terminal.
pub struct Screen {
    verbose: bool,
    story: Story,
}

fn name(who: Who) -> &'static str {
    match who {
        Who::Chat => "chat",
        Who::Shop => "shop",
        Who::Erp => "erp",
        Who::Crm => "crm",
        Who::DeadLetters => "dead",
    }
}

/// Returns a body as one line, truncated and with white space collapsed.
fn short(body: &str) -> String {
    let folded = body.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut shown: String = folded.chars().filter(|character| !character.is_control()).take(WIDTH).collect();
    if shown.len() < folded.len() {
        shown.push('…');
    }
    shown
}

impl Screen {
    /// Shows every message if `verbose`, else the story.
    pub fn new(verbose: bool) -> Self {
        Self { verbose, story: Story::default() }
    }

    /// Prints the title.
    pub fn title(&mut self, text: &str) {
        let bold = Style::new().bold();
        anstream::println!("{bold}trunkline demo{bold:#}: {text}");
        if self.verbose {
            anstream::println!("→ sent   ← received   ✗ dead-lettered\n");
        }
    }

    /// Reports a message that a participant has sent.
    pub fn sent(&mut self, number: usize, sending: &Sending) {
        if !self.verbose {
            self.story.sent(number, sending);
            return self.tell();
        }
        let fault = sending.fault.map(|fault| format!("({fault}) ")).unwrap_or_default();
        self.line(
            AnsiColor::Blue,
            '→',
            name(sending.sender),
            &sending.to.to_string(),
            &format!("{fault}{}", short(&text(&sending.message))),
        );
    }

    /// Reports a message that a participant has received, or that is in a dead-letter queue.
    pub fn seen(&mut self, seen: &Seen) {
        if !self.verbose {
            self.story.seen(seen);
            return self.tell();
        }
        let header = |name| seen.message.headers.get(name).and_then(|field| field.as_str()).unwrap_or_default();
        if seen.who == Who::DeadLetters {
            let reason =
                format!("{}: {}", header(header_names::FAILURE_TYPE), short(header(header_names::FAILURE_REASON)));
            self.line(AnsiColor::Red, '✗', name(seen.who), &seen.queue, &reason);
        } else if seen.message.headers.contains_key(header_names::ERROR) {
            let reason = format!("error: {}", short(header(header_names::ERROR)));
            self.line(AnsiColor::Yellow, '←', name(seen.who), &seen.queue, &reason);
        } else {
            self.line(AnsiColor::Green, '←', name(seen.who), &seen.queue, &short(&text(&seen.message)));
        }
    }

    /// Prints the parts of the story that are complete.
    fn tell(&mut self) {
        while let Some(part) = self.story.next() {
            anstream::println!("\n{part}");
            if self.story.is_over() {
                anstream::println!();
            }
        }
    }

    /// Shows the counts on a terminal, in one line that changes.
    pub fn progress(&self, ledger: &Ledger) {
        if self.story.is_over() && std::io::stdout().is_terminal() {
            let (sent, arrived) = ledger.rows().fold((0, 0), |(sent, arrived), row| (sent + row.1, arrived + row.2));
            anstream::print!("\r{sent} messages sent, {arrived} arrived ");
            // The next line notices a closed terminal.
            let _flushed = std::io::stdout().flush();
        }
    }

    fn line(&self, colour: AnsiColor, mark: char, who: &str, place: &str, text: &str) {
        let style = colour.on_default();
        anstream::println!("{style}{mark} {who:<5}{style:#} {place:<26} {text}");
    }

    /// Shows how to ask the running bus. From now on, each message is shown.
    pub fn stay(&mut self, gateway: SocketAddr, shop: &str) {
        self.verbose = true;
        anstream::println!("\nThe bus keeps running until Ctrl-C. Chat with it in a browser:\n\n{shop}/\n");
        anstream::println!("Or ask it for an order from another terminal:\n");
        anstream::println!("curl http://{gateway}/api/chat -H 'content-type: application/json' -d '{QUESTION}'\n");
    }

    /// Prints the summary.
    pub fn summary(&self, ledger: &Ledger) {
        let bold = Style::new().bold();
        anstream::println!("\n{bold}{:<24}{:>8}{:>10}{bold:#}", "expected to be", "sent", "arrived");
        for (kind, sent, arrived) in ledger.rows() {
            anstream::println!("{kind:<24}{sent:>8}{arrived:>10}");
        }
        for fault in ledger.faults() {
            anstream::println!("unexpected: {fault}");
        }
        let verdict = if ledger.is_balanced() {
            "every message is where it belongs"
        } else {
            "NOT every message is where it belongs"
        };
        anstream::println!("\n{bold}{verdict}{bold:#}");
    }
}
