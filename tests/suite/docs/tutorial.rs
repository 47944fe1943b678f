//! Follows the README, the tutorial and the page on HTTP endpoints: saves every file, runs every command, and compares
//! the output. Programs for other terminals run next to the bus.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use super::{Block, blocks, file_of, read, root};
use crate::broker::soon;
use crate::daemon::{Daemon, Start, VirtualHost};
use crate::program::trunkline;

/// A reader who follows all instructions of a page in a new folder.
struct Reader {
    folder: tempfile::TempDir,
    host: Option<VirtualHost>,
    bus: Option<Daemon>,
    /// A program that runs in another terminal.
    program: Option<Child>,
    /// The command that the running demo has printed.
    printed: Option<String>,
    /// The output of the last command block.
    output: String,
    commands: Vec<String>,
    files: usize,
    compared: usize,
}

impl Reader {
    fn new(host: Option<VirtualHost>) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let (bus, program, output, commands) = (None, None, String::new(), Vec::new());
        Self { folder, host, bus, program, printed: None, output, commands, files: 0, compared: 0 }
    }

    async fn follow(&mut self, page: &str) {
        for block in blocks(page) {
            if let Some((name, text)) = file_of(&block) {
                let path = self.folder.path().join(name);
                std::fs::create_dir_all(path.parent().expect("a folder")).expect("made");
                std::fs::write(path, text).expect("written");
                self.files += 1;
            } else if block.language == "sh" {
                self.output.clear();
                for line in block.text.lines() {
                    self.run(line, exit_code(&block)).await;
                }
            } else {
                self.compare(&block);
            }
        }
    }

    /// Checks that the output contains the lines of a block in this order. `…` is any text.
    fn compare(&mut self, block: &Block) {
        let mut rest = self.output.as_str();
        for part in block.text.lines().flat_map(|line| line.split('…')) {
            let at = rest.find(part).unwrap_or_else(|| panic!("line {}: no `{part}` in {rest}", block.line));
            rest = &rest[at + part.len()..];
        }
        self.compared += 1;
    }

    async fn run(&mut self, line: &str, code: i32) {
        let words: Vec<&str> = line.split(' ').collect();
        self.commands.push(words.iter().take(2).copied().collect::<Vec<_>>().join(" "));
        match words.as_slice() {
            ["make", ..] => {}
            ["rm", files @ ..] => {
                files.iter().for_each(|file| std::fs::remove_file(self.folder.path().join(file)).expect("is there"));
            }
            ["trunkline", "run", options @ ..] => self.start(options).await,
            ["curl", ..] => self.curl(line).await,
            ["trunkline", "demo", .., "--stay"] => self.demo(&words).await,
            ["trunkline", arguments @ ..] => {
                if arguments.starts_with(&["dlq"]) {
                    self.bus.as_ref().expect("runs").logged("message dead-lettered").await;
                }
                self.trunkline(line, arguments, code).await;
            }
            ["python3", "-m", "venv", ".venv"] => self.make_environment(),
            [".venv/bin/pip", "install", package] => self.install(package),
            [".venv/bin/python", "warehouse.py"] => {
                self.program = Some(self.python("warehouse.py").spawn().expect("starts"));
            }
            [".venv/bin/python", program] => {
                let mut python = self.python(program);
                let out = tokio::task::spawn_blocking(move || python.output()).await.expect("runs").expect("starts");
                assert!(out.status.success(), "{line}: {}", String::from_utf8_lossy(&out.stderr));
                self.output.push_str(&String::from_utf8_lossy(&out.stdout));
            }
            _ => panic!("no reader can run `{line}`"),
        }
    }

    /// Starts the bus and stops the previous one.
    async fn start(&mut self, options: &[&str]) {
        if let Some(bus) = self.bus.take() {
            bus.stop().await;
        }
        let start = Start::project(self.folder.path());
        let settings = std::fs::read_to_string(self.folder.path().join("trunkline.yaml")).unwrap_or_default();
        let start = match settings.contains("listeners:") {
            true => start.env("TRUNKLINE__HTTP__LISTENERS__MAIN__LISTEN", "127.0.0.1:0"),
            false => start,
        };
        let start = match options {
            ["--embedded"] => start.embedded(),
            _ => start.at(self.url()),
        };
        self.bus = Some(start.ready().await);
    }

    /// Starts the demo, and waits until it prints a command for its HTTP gateway.
    async fn demo(&mut self, words: &[&str]) {
        let mut demo = Command::new(env!("CARGO_BIN_EXE_trunkline"));
        demo.args(&words[1..]).current_dir(self.folder.path()).stdout(Stdio::piped());
        let mut demo = demo.env("TRUNKLINE__HTTP__LISTENERS__MAIN__LISTEN", "127.0.0.1:0").spawn().expect("starts");
        let lines = BufReader::new(demo.stdout.take().expect("is piped")).lines();
        self.program = Some(demo);
        let (sender, mut printed) = tokio::sync::mpsc::unbounded_channel();
        std::thread::spawn(move || lines.map_while(Result::ok).for_each(|line| drop(sender.send(line))));
        let command = async {
            loop {
                let line = printed.recv().await.expect("runs until it is stopped");
                if line.starts_with("curl ") {
                    return line;
                }
            }
        };
        self.printed = Some(soon("a command", command).await);
    }

    /// Sends a request to the running bus, which has another port than on the page.
    async fn curl(&mut self, line: &str) {
        let address = match &self.printed {
            Some(printed) => {
                let address = printed.split('/').nth(2).expect("a URL").to_owned();
                assert_eq!(printed, &line.replace("127.0.0.1:8080", &address));
                address
            }
            None => {
                let logged = self.bus.as_ref().expect("runs").logged("listening for HTTP callers").await;
                let logged: serde_json::Value = serde_json::from_str(&logged).expect("is JSON");
                logged["address"].as_str().expect("an address").to_owned()
            }
        };
        let line = line.replace("127.0.0.1:8080", &address);
        let mut shell = Command::new("sh");
        shell.args(["-c", &line]);
        let out = tokio::task::spawn_blocking(move || shell.output()).await.expect("runs").expect("starts");
        assert!(out.status.success(), "{line}: {}", String::from_utf8_lossy(&out.stderr));
        self.output.push_str(&String::from_utf8_lossy(&out.stdout));
    }

    async fn trunkline(&mut self, line: &str, arguments: &[&str], code: i32) {
        let mut program = trunkline().folder(self.folder.path()).args(arguments);
        if let Some(bus) = &self.bus {
            program = program.env("TRUNKLINE__OPS__LISTEN", bus.operations());
        }
        if let Some(host) = &self.host {
            program = program.env("TRUNKLINE__BROKER__URL", host.url());
        }
        let out = tokio::task::spawn_blocking(move || program.run()).await.expect("runs");
        assert_eq!(out.code, code, "{line}: {out:?}");
        self.output.push_str(&out.stdout);
        self.output.push_str(&out.stderr);
    }

    fn url(&self) -> &str {
        self.host.as_ref().expect("a page that needs a broker").url()
    }

    /// Links a Python environment that all test runs share, so that only the first run downloads packages.
    fn make_environment(&self) {
        let shared = root().join(".test/python");
        if !shared.join("bin/pip").exists() {
            let made =
                Command::new("python3").args(["-m", "venv"]).arg(&shared).status().expect("python3 is installed");
            assert!(made.success(), "python3 cannot make an environment (Debian package `python3-venv`)");
        }
        std::os::unix::fs::symlink(shared, self.folder.path().join(".venv")).expect("is new");
    }

    fn install(&self, package: &str) {
        let bin = self.folder.path().join(".venv/bin");
        let installed = Command::new(bin.join("pip")).arg("freeze").output().expect("runs").stdout;
        if !String::from_utf8_lossy(&installed).lines().any(|line| line == package) {
            let done = Command::new(bin.join("pip")).args(["install", "--quiet", package]).status().expect("runs");
            assert!(done.success(), "{package} cannot be installed");
        }
    }

    fn python(&self, program: &str) -> Command {
        let mut command = Command::new(self.folder.path().join(".venv/bin/python"));
        command.arg(program).current_dir(self.folder.path()).env("AMQP_URL", self.url());
        command
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        if let Some(program) = &mut self.program {
            let _ended = program.kill();
            let _status = program.wait();
        }
    }
}

/// Returns the exit code that the text above a block announces.
fn exit_code(block: &Block) -> i32 {
    let code = block.above.split_once("exit code ").map_or("0", |(_, rest)| rest.get(..1).unwrap_or(rest));
    code.parse().expect("a number")
}

fn is_sound(folder: &Path) {
    let check = trunkline().folder(folder).args(["check", "--deny-warnings"]).run();
    assert_eq!(check.code, 0, "{check:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_readme_works_as_it_is_written() {
    let mut reader = Reader::new(None);
    reader.follow(&read("README.md")).await;
    assert_eq!(reader.compared, 2);
    let commands = reader.commands.iter().filter_map(|command| command.split(' ').nth(1)).collect::<Vec<_>>();
    let request = "http://127.0.0.1:8080/api/chat";
    assert_eq!(commands, ["demo", "test", "install", "init", "check", "test", "transform", "demo", request]);
    is_sound(reader.folder.path());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_tutorial_works_as_it_is_written() {
    let page = read("docs/tutorial.md");
    let (before, rest) = page.split_once("\nIf you write `step:` instead of `steps:`").expect("shows a mistake");
    let (mistake, after) = rest.split_once("\n## ").expect("continues");
    let mut reader = Reader::new(Some(VirtualHost::new().await));
    reader.follow(&format!("{before}{after}")).await;
    assert_eq!((reader.files, reader.compared), (15, 12), "{:?}", reader.commands);
    is_sound(reader.folder.path());
    reader.bus.take().expect("runs").stop().await;

    let path = reader.folder.path().join("routes/bot/stock.yaml");
    std::fs::write(&path, read(&path).replace("steps:", "step:")).expect("written");
    let out = trunkline().folder(reader.folder.path()).arg("check").run();
    assert_eq!(out.code, 2, "{out:?}");
    let report = &blocks(mistake)[0].text;
    assert!(out.stderr.contains(report.trim_end()), "{report}\n{}", out.stderr);
}

/// The other sections of the page have routes for systems that exist nowhere. `project` checks them.
#[tokio::test(flavor = "multi_thread")]
async fn the_page_for_web_developers_works_as_it_is_written() {
    let page = read("docs/connect/http-in.md");
    let (page, _) = page.split_once("\n## Requests\n").expect("has other sections");
    let mut reader = Reader::new(None);
    reader.follow(page).await;
    assert_eq!((reader.files, reader.compared), (7, 4), "{:?}", reader.commands);
    is_sound(reader.folder.path());
    reader.bus.take().expect("runs").stop().await;
}

/// The dead letter on the page must be the one that the daemon tests received.
#[test]
fn the_dead_letter_on_the_page_is_a_real_one() {
    let page = read("docs/when-a-message-fails.md");
    let snapshots = root().join("tests/suite/daemon/snapshots");
    let files = std::fs::read_dir(snapshots).expect("a folder").map(|entry| entry.expect("an entry").path());
    let seen = files.filter(|path| path.to_string_lossy().ends_with("reasons.snap"));
    let seen = seen.map(|path| std::fs::read_to_string(path).expect("readable")).next().expect("is there");
    let letter = seen.split_once("\na price that is no number\n").expect("is there").1;
    let letter: Vec<&str> = letter.lines().map_while(|line| line.strip_prefix("  ")).collect();
    let mut rows = 0;
    for row in page.lines().filter(|line| line.starts_with("| `trunkline-")) {
        let (name, value) = row.trim_matches(['|', ' ']).split_once(" | ").expect("two cells");
        let name = name.trim_matches('`').strip_prefix("trunkline-").expect("is ours");
        let value = match value.starts_with('`') {
            true => value.trim_matches('`'),
            false => "1 in JSON",
        };
        assert!(letter.contains(&format!("{name}: {value}").as_str()), "{row}\n{}", letter.join("\n"));
        rows += 1;
    }
    assert_eq!(rows, letter.len(), "{}", letter.join("\n"));
}
