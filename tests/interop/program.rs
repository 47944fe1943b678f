//! A process and its output: the program of a client, or the bus.

use std::ffi::OsString;
use std::io::{BufRead, BufReader, Read};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Timeout for all programs, sufficient even on a busy machine.
const LONGEST: Duration = Duration::from_secs(60);

/// Polling interval.
pub const LOOK: Duration = Duration::from_millis(50);

/// A running program.
pub struct Program {
    command: String,
    child: Child,
    printed: Arc<Mutex<String>>,
}

impl Program {
    /// Starts a command line in a folder.
    pub fn start(folder: &Path, line: &str, arguments: &[&str], environment: &[(&str, OsString)]) -> Self {
        let words: Vec<&str> = line.split_whitespace().chain(arguments.iter().copied()).collect();
        Self::spawn(folder, &words, environment)
    }

    /// Starts a program with its arguments in a folder. Each word may contain spaces.
    pub fn spawn(folder: &Path, words: &[&str], environment: &[(&str, OsString)]) -> Self {
        let mut command = Command::new(words[0]);
        command.args(&words[1..]).envs(environment.iter().cloned()).current_dir(folder);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        // Some programs start others, which end with them.
        command.process_group(0);
        let line = words.join(" ");
        let mut child = command.spawn().unwrap_or_else(|error| panic!("{line}: {error}"));
        let printed = Arc::new(Mutex::new(String::new()));
        keep(child.stdout.take().expect("is piped"), &printed);
        keep(child.stderr.take().expect("is piped"), &printed);
        Self { command: line, child, printed }
    }

    /// Returns the output so far.
    pub fn printed(&self) -> String {
        self.printed.lock().expect("not poisoned").clone()
    }

    /// Returns the command and its output.
    pub fn transcript(&self) -> String {
        format!("$ {}\n{}", self.command, self.printed())
    }

    /// Waits until the program has printed a text.
    ///
    /// # Errors
    /// Returns an error if the program exits first, or after a timeout.
    pub async fn prints(&mut self, text: &str) -> Result<(), String> {
        let waited = tokio::time::timeout(LONGEST, async {
            while !self.printed().contains(text) {
                if let Some(status) = self.status() {
                    return Err(format!("`{}` exited ({status}) before it printed `{text}`", self.command));
                }
                tokio::time::sleep(LOOK).await;
            }
            Ok(())
        });
        waited.await.unwrap_or_else(|_| Err(format!("`{}` has not printed `{text}`", self.command)))
    }

    /// Waits until the program exits.
    ///
    /// # Errors
    /// Returns an error after a timeout.
    pub async fn ends(&mut self) -> Result<ExitStatus, String> {
        let waited = tokio::time::timeout(LONGEST, async {
            loop {
                if let Some(status) = self.status() {
                    return status;
                }
                tokio::time::sleep(LOOK).await;
            }
        });
        waited.await.map_err(|_| format!("`{}` does not exit", self.command))
    }

    /// Asks the program to exit, and waits until it has exited.
    ///
    /// # Errors
    /// Returns an error after a timeout.
    pub async fn stop(&mut self) -> Result<ExitStatus, String> {
        self.signal("-TERM");
        self.ends().await
    }

    fn status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().expect("is a child")
    }

    fn signal(&self, signal: &str) {
        let group = format!("-{}", self.child.id());
        // The process group no longer exists if all of its processes have exited.
        let _sent = Command::new("kill").args([signal, "--", &group]).stderr(Stdio::null()).status();
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        self.signal("-KILL");
        let _status = self.child.wait();
    }
}

/// Collects all lines of a stream.
fn keep(stream: impl Read + Send + 'static, printed: &Arc<Mutex<String>>) {
    let printed = Arc::clone(printed);
    std::thread::spawn(move || {
        let mut stream = BufReader::new(stream);
        let mut line = Vec::new();
        while stream.read_until(b'\n', &mut line).is_ok_and(|read| read > 0) {
            printed.lock().expect("not poisoned").push_str(&String::from_utf8_lossy(&line));
            line.clear();
        }
    });
}
