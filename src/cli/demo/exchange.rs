//! The exchange of messages between the participants and the bus.

use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::try_join_all;
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::endpoint::{BrokerAddress, EndpointError, Session, Sink};
use crate::message::{Message, Text};
use crate::runtime::Signals;

use super::ledger::Ledger;
use super::participants::{self, INBOXES, Seen, Who};
use super::screen::Screen;
use super::script::{self, To};
use super::{Error, Options, PROGRESS_TIMEOUT, web};

/// Interval between messages, slow enough for people to follow.
const PACE: Duration = Duration::from_millis(10);
/// The time between the question of a visitor and the shipment notice.
const PACKING: Duration = Duration::from_secs(3);

/// The running bus as its participants reach it.
pub struct Stage<'a> {
    /// A session with the broker.
    pub session: &'a dyn Session,
    /// The dead-letter queues of all routes.
    pub dead_letter_queues: Vec<Text>,
    /// The address of the HTTP gateway.
    pub gateway: SocketAddr,
    /// The address of the web page with the chat.
    pub shop: String,
    /// The messages that participants have received.
    pub sights: (mpsc::Sender<Seen>, mpsc::Receiver<Seen>),
}

/// Sends all messages, and waits until each has arrived or the time limit expires. Returns whether all have arrived.
pub async fn play(stage: Stage<'_>, options: &Options, screen: &mut Screen) -> Result<bool, Error> {
    let Stage { session, dead_letter_queues, gateway, shop, sights: (seen, mut sights) } = stage;
    let inboxes = INBOXES.iter().map(|(queue, _, _, who)| (Text::borrowed(queue), *who));
    let dead = dead_letter_queues.into_iter().map(|queue| (queue, Who::DeadLetters));
    let attending = inboxes.chain(dead).map(|(queue, who)| participants::attend(session, queue, who, seen.clone()));
    let mut attending = pin!(try_join_all(attending));
    let mut answers = session.replies().await?;
    let answer_to = Text::from(answers.address());
    let sink = session.sink().await?;
    let page = web::client(gateway).map_err(Error::Http)?;
    let mut pace = tokio::time::interval(PACE);
    let run = uuid::Uuid::now_v7().simple().to_string();
    let mut ledger = Ledger::default();
    let mut number = 0;
    let mut deadline = Instant::now() + PROGRESS_TIMEOUT;
    while number < options.messages || !ledger.is_settled() {
        tokio::select! {
            _ = pace.tick(), if number < options.messages => {
                let sending = script::sending(&run, number, &answer_to);
                let message = sending.message.clone();
                match &sending.to {
                    To::Broker(to) => {
                        let sent = sink.send(to, message).await;
                        sent.map_err(|error| EndpointError::Unavailable(error.to_string()))?;
                    }
                    To::Http(path) => drop(tokio::spawn(web::ask(page.clone(), path, message, seen.clone()))),
                }
                screen.sent(number, &sending);
                ledger.sent(sending);
                number += 1;
                deadline = Instant::now() + PROGRESS_TIMEOUT;
            }
            answer = answers.receive() => {
                let seen = Seen { who: Who::Chat, queue: Text::borrowed("(answer)"), message: answer? };
                screen.seen(&seen);
                ledger.saw(&seen);
            }
            Some(seen) = sights.recv() => {
                screen.seen(&seen);
                ledger.saw(&seen);
            }
            ended = &mut attending => return Err(ended.err().unwrap_or_else(gone).into()),
            () = tokio::time::sleep_until(deadline) => break,
        }
        screen.progress(&ledger);
    }
    screen.summary(&ledger);
    if options.stay {
        let mut signals = Signals::listen()?;
        screen.stay(gateway, &shop);
        loop {
            tokio::select! {
                _ = signals.next() => break,
                Some(seen) = sights.recv() => {
                    screen.seen(&seen);
                    if let Some(notice) = script::notice_for(&seen) {
                        tokio::spawn(ship(Arc::clone(&sink), notice));
                    }
                }
                ended = &mut attending => return Err(ended.err().unwrap_or_else(gone).into()),
            }
        }
    }
    Ok(ledger.is_balanced())
}

/// Sends a shipment notice after a pause.
async fn ship(sink: Arc<dyn Sink>, notice: Message) {
    tokio::time::sleep(PACKING).await;
    let to = BrokerAddress { exchange: Text::borrowed("erp"), routing_key: Text::borrowed("shipment.notice") };
    // The demo may have ended.
    let _ended = sink.send(&to, notice).await;
}

fn gone() -> EndpointError {
    EndpointError::Unavailable("the participants have stopped".to_owned())
}
