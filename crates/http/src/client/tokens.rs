//! The token that all requests of a client share: an access token, or the secrets of a session. At most one request for a new token runs at a time.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

use crate::BoxFuture;
use crate::client::error::{Error, LoginError};

/// The time after a failure in which requests that need a token fail without asking again.
const FAILURE_PAUSE: Duration = Duration::from_secs(1);

/// The time without a login after the credentials were refused. It doubles with each refusal, since systems lock a user
/// after a few wrong passwords.
const REFUSAL_PAUSE: Duration = Duration::from_secs(30);

/// The limit of that time.
const LONGEST_REFUSAL_PAUSE: Duration = Duration::from_secs(15 * 60);

/// The time after a failure in which a token that is still valid is not renewed.
const RENEWAL_PAUSE: Duration = Duration::from_secs(10);

/// The shortest time between two tokens that replace refused ones. A target may refuse every token.
const REPLACEMENT_PAUSE: Duration = Duration::from_secs(10);

/// A function that requests a new token. It must end within a bounded time.
pub(super) type Source<T> = Arc<dyn Fn() -> BoxFuture<'static, Outcome<T>> + Send + Sync>;

type Outcome<T> = Result<Arc<Token<T>>, LoginError>;

/// A token with its life.
pub(super) struct Token<T> {
    pub(super) value: T,
    /// Whether another client has obtained the token. It can have ended long ago, so its refusal proves nothing.
    pub(super) is_inherited: bool,
    /// The time when a new token is requested in the background, and the time when this one expires. A token without
    /// them is used until the target refuses it.
    times: Option<(Instant, Instant)>,
}

/// The current token of a client.
pub(super) struct Tokens<T> {
    source: Source<T>,
    state: Arc<Mutex<State<T>>>,
}

struct State<T> {
    current: Option<Arc<Token<T>>>,
    /// The running request for a token. Its result arrives here.
    running: Option<watch::Receiver<Option<Outcome<T>>>>,
    failure: Option<(Instant, LoginError)>,
    /// The pause after the latest refusal. It is zero if a login has succeeded since.
    refusal_pause: Duration,
    replaced: Option<Instant>,
}

impl<T> Token<T> {
    pub(super) fn new(value: T, life: Option<Duration>) -> Self {
        let now = Instant::now();
        let times = life.and_then(|life| Some((now.checked_add(life * 4 / 5)?, now.checked_add(life)?)));
        Self { value, is_inherited: false, times }
    }

    fn is_expired(&self, now: Instant) -> bool {
        self.times.is_some_and(|(_, expires)| now >= expires)
    }

    fn is_due(&self, now: Instant) -> bool {
        self.times.is_some_and(|(renew, _)| now >= renew)
    }
}

impl<T: Send + Sync + 'static> Tokens<T> {
    pub(super) fn new(source: Source<T>) -> Self {
        let state =
            State { current: None, running: None, failure: None, refusal_pause: Duration::ZERO, replaced: None };
        Self { source, state: Arc::new(Mutex::new(state)) }
    }

    /// Returns a valid token. After 80 % of its life, a new one is requested in the background.
    pub(super) async fn current(&self, deadline: Instant) -> Outcome<T> {
        let new = {
            let (mut state, now) = (self.state(), Instant::now());
            match state.current.clone() {
                Some(token) if !token.is_expired(now) => {
                    if token.is_due(now) && state.recent_failure(RENEWAL_PAUSE).is_none() {
                        self.renew(&mut state);
                    }
                    return Ok(token);
                }
                _ => match state.recent_failure(FAILURE_PAUSE) {
                    Some(error) => return Err(error),
                    None => self.renew(&mut state),
                },
            }
        };
        wait(new, deadline).await
    }

    /// Gives up a token that the target has refused, so that the next request gets another one. Returns `false` and keeps
    /// the token if it is itself a recent replacement.
    pub(super) fn discard(&self, refused: &Arc<Token<T>>) -> bool {
        let mut state = self.state();
        if state.current.as_ref().is_some_and(|current| Arc::ptr_eq(current, refused)) {
            if state.replaced.is_some_and(|at| at.elapsed() < REPLACEMENT_PAUSE) {
                return false;
            }
            state.replaced = Some(Instant::now());
            state.current = None;
        }
        true
    }

    /// Requests a new token, or joins the running request. It is independent of the requests that wait for it.
    fn renew(&self, state: &mut State<T>) -> watch::Receiver<Option<Outcome<T>>> {
        if let Some(running) = state.running.as_ref().filter(|running| running.has_changed().is_ok()) {
            return running.clone();
        }
        let (sender, receiver) = watch::channel(None);
        let (request, shared) = ((self.source)(), Arc::clone(&self.state));
        tokio::spawn(async move {
            let outcome = request.await;
            lock(&shared).finish(&outcome);
            sender.send_replace(Some(outcome));
        });
        state.running = Some(receiver.clone());
        receiver
    }

    fn state(&self) -> MutexGuard<'_, State<T>> {
        lock(&self.state)
    }
}

impl<T> State<T> {
    fn finish(&mut self, outcome: &Outcome<T>) {
        self.running = None;
        self.failure = outcome.as_ref().err().map(|error| (Instant::now(), error.clone()));
        match outcome {
            Ok(token) => {
                self.current = Some(Arc::clone(token));
                self.refusal_pause = Duration::ZERO;
                self.replaced.take_if(|_| token.is_inherited);
            }
            Err(error) if error.is_refused => {
                self.refusal_pause = (self.refusal_pause * 2).clamp(REFUSAL_PAUSE, LONGEST_REFUSAL_PAUSE);
            }
            Err(_) => {}
        }
    }

    /// Returns the latest failure during this pause, or during the longer one after a refusal.
    fn recent_failure(&self, pause: Duration) -> Option<LoginError> {
        let (at, error) = self.failure.as_ref()?;
        (at.elapsed() < if error.is_refused { self.refusal_pause } else { pause }).then(|| error.clone())
    }
}

fn lock<T>(state: &Mutex<State<T>>) -> MutexGuard<'_, State<T>> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

async fn wait<T>(mut new: watch::Receiver<Option<Outcome<T>>>, deadline: Instant) -> Outcome<T> {
    let outcome = match timeout_at(deadline, new.wait_for(Option::is_some)).await {
        Ok(outcome) => outcome.ok().and_then(|outcome| outcome.clone()),
        Err(_) => return Err(Error::NotSent("no login before the timeout".to_owned()).into()),
    };
    outcome.unwrap_or_else(|| Err(Error::NotSent("the login was canceled".to_owned()).into()))
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use futures_util::future::join_all;
    use tokio::time::{advance, sleep};

    use super::*;

    const LIFE: Duration = Duration::from_secs(100);

    /// Returns tokens from an endpoint that takes a second. Every other request fails if `fails` is set.
    fn tokens(fails: bool) -> (Tokens<usize>, Arc<AtomicUsize>) {
        let count = Arc::new(AtomicUsize::new(0));
        let requests = Arc::clone(&count);
        let source: Source<usize> = Arc::new(move || {
            let number = requests.fetch_add(1, Ordering::Relaxed);
            Box::pin(async move {
                sleep(Duration::from_secs(1)).await;
                if fails && number.is_multiple_of(2) {
                    return Err(Error::NotSent("down".to_owned()).into());
                }
                Ok(Arc::new(Token::new(number, Some(LIFE))))
            })
        });
        (Tokens::new(source), count)
    }

    fn soon() -> Instant {
        Instant::now() + Duration::from_secs(5)
    }

    #[tokio::test(start_paused = true)]
    async fn requests_share_one_renewal_after_the_token_expired() {
        let (tokens, count) = tokens(false);
        for expected in 1..3 {
            for outcome in join_all((0..20).map(|_| tokens.current(soon()))).await {
                assert_eq!(outcome.ok().unwrap().value, expected - 1);
            }
            assert_eq!(count.load(Ordering::Relaxed), expected);
            advance(LIFE).await;
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_token_is_renewed_in_the_background() {
        let (tokens, count) = tokens(false);
        let first = tokens.current(soon()).await.ok().unwrap();
        advance(LIFE * 4 / 5).await;
        let start = Instant::now();
        for _ in 0..3 {
            assert!(Arc::ptr_eq(&first, &tokens.current(soon()).await.ok().unwrap()));
        }
        assert_eq!(start.elapsed(), Duration::ZERO);
        sleep(Duration::from_secs(2)).await;
        assert!(!Arc::ptr_eq(&first, &tokens.current(soon()).await.ok().unwrap()));
        assert_eq!(count.load(Ordering::Relaxed), 2);
    }

    #[tokio::test(start_paused = true)]
    async fn failures_are_shared_and_remembered_for_a_moment() {
        let (tokens, count) = tokens(true);
        for outcome in join_all((0..20).map(|_| tokens.current(soon()))).await {
            assert!(outcome.is_err());
        }
        assert!(tokens.current(soon()).await.is_err());
        assert_eq!(count.load(Ordering::Relaxed), 1);
        advance(FAILURE_PAUSE).await;
        assert!(tokens.current(soon()).await.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn an_impatient_request_does_not_cancel_the_renewal() {
        let (tokens, count) = tokens(false);
        assert!(tokens.current(Instant::now() + Duration::from_millis(10)).await.is_err());
        assert!(tokens.current(soon()).await.is_ok());
        assert_eq!(count.load(Ordering::Relaxed), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_refused_token_is_replaced_once() {
        let (tokens, count) = tokens(false);
        let first = tokens.current(soon()).await.ok().unwrap();
        assert!((0..20).all(|_| tokens.discard(&first)));
        let second = tokens.current(soon()).await.ok().unwrap();
        assert!(tokens.discard(&first));
        assert!(!tokens.discard(&second), "the target refuses every token");
        assert!(Arc::ptr_eq(&second, &tokens.current(soon()).await.ok().unwrap()));
        assert_eq!(count.load(Ordering::Relaxed), 2);
        advance(REPLACEMENT_PAUSE).await;
        assert!(tokens.discard(&second));
    }

    #[tokio::test(start_paused = true)]
    async fn pause_after_a_refused_login_doubles_up_to_a_limit() {
        let (start, attempts) = (Instant::now(), Arc::new(Mutex::new(Vec::new())));
        let shared = Arc::clone(&attempts);
        let tokens = Tokens::<()>::new(Arc::new(move || {
            shared.lock().unwrap().push(start.elapsed().as_secs());
            Box::pin(async { Err(LoginError { error: Error::NotSent("wrong".to_owned()), is_refused: true }) })
        }));
        for _ in 0..3000 {
            assert!(tokens.current(soon()).await.is_err_and(|error| error.is_refused));
            advance(Duration::from_secs(1)).await;
        }
        assert_eq!(*attempts.lock().unwrap(), [0, 30, 90, 210, 450, 930, 1830, 2730]);
    }
}
