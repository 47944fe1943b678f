//! The command line: one file per command. Data goes to stdout, everything else to stderr.

mod asyncapi;
mod check;
mod contract;
mod contracts;
mod demo;
mod convert;
mod dlq;
mod doctor;
mod explain;
mod files;
mod fmt;
mod gateway;
mod graph;
mod init;
mod input;
mod migrate;
mod new;
mod openapi;
mod output;
mod reload;
mod run;
mod schema;
mod send;
mod test;
mod token;
mod trace;
mod transform;
mod validate;
mod broker_session;
mod watch;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{CommandFactory, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;

use crate::telemetry::log_writer::LogThread;

/// The exit status of a command. The numbers are part of the interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// Everything is valid, or done.
    Good = 0,
    /// The input is not valid.
    Invalid = 1,
    /// The command was misused, or the project is broken.
    Misuse = 2,
    /// Every document is valid, but at least one has no JSON form.
    Unconvertible = 3,
}

impl From<Exit> for ExitCode {
    fn from(end: Exit) -> Self {
        Self::from(end as u8)
    }
}

/// An enterprise service bus: validates, converts, routes and delivers messages between systems that do not know
/// each other.
#[derive(Debug, Parser)]
#[command(
    name = "trunkline",
    version,
    after_help = "Exit codes: 0 valid or done, 1 invalid input or a difference, 2 misuse or a broken project, 3 valid XML \
                  that has no JSON form."
)]
pub struct Arguments {
    /// The project's folder.
    #[arg(long, global = true, value_name = "DIR", default_value = ".")]
    dir: PathBuf,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Create a small project with contracts, a mapping, routes and tests. Nothing is overwritten.
    Init {
        /// The folder to create the project in, relative to `--dir`.
        folder: Option<PathBuf>,
    },
    /// Run the bus until SIGTERM or SIGINT. Messages in flight are finished first.
    Run {
        /// Use an in-process broker instead of the configured one. Its messages are lost when the process ends.
        #[arg(long)]
        embedded: bool,
    },
    /// Check the whole project: settings, contracts, transforms, routes, test files.
    ///
    /// In a folder without routes, only contracts and transforms are checked.
    Check {
        /// The output format.
        #[arg(long, value_enum, default_value_t = Style::Human)]
        format: Style,
        /// Also report mappings that may fail, and mappings whose result is unknown.
        #[arg(long)]
        strict: bool,
        /// Treat warnings as errors.
        #[arg(long)]
        deny_warnings: bool,
        /// Treat absent secrets as errors, as `run` does. Use it before a deployment.
        #[arg(long)]
        require_secrets: bool,
    },
    /// Compare the declarations of the routes with the broker, before the bus is started. Changes nothing. Also connect to
    /// the HTTP targets, and test their logins.
    Doctor {
        /// The output format.
        #[arg(long, value_enum, default_value_t = Style::Human)]
        format: Style,
        /// Treat objects that would be created on startup as differences.
        #[arg(long)]
        complete: bool,
        /// RabbitMQ's management API, such as `http://user:password@host:15672`, instead of `broker.management`. It is
        /// needed to check bindings, policies, permissions and alarms.
        #[arg(long, value_name = "URL")]
        management: Option<String>,
    },
    /// List, show, replay, export, restore or remove the dead letters of a route.
    #[command(subcommand)]
    Dlq(dlq::Command),
    /// Replace the queues of a route that has gained or lost `ordered` or `ordered_by`, and keep their messages and
    /// bindings.
    ///
    /// Without `--yes`, only describe the changes and the programs that must be stopped; exit code 1 if there are changes.
    /// An interrupted migration continues when the command runs again.
    Migrate(migrate::Options),
    /// Send a message to a route's queue, and optionally print the reply. Exit code 1 if the reply reports an error.
    ///
    /// The content type is that of the contract that the route accepts, or else depends on the file's extension.
    Send(send::Letter),
    /// Validate documents against a contract. Without a document, check only the contract.
    ///
    /// A valid XML document may have no JSON form, for example if it has a processing instruction or if JSON cannot
    /// express the order of its elements. A route that reads such a document refuses it. Exit code 3 if all documents
    /// are valid, but at least one has no JSON form.
    Validate {
        /// A contract of the project, such as `erp/order#Order`, or the path of a schema file.
        contract: String,
        /// The documents; `-` is standard input.
        files: Vec<PathBuf>,
        /// The output format.
        #[arg(long, value_enum, default_value_t = Style::Human)]
        format: Style,
    },
    /// Run the example integration with simulated participants, which send valid and invalid messages.
    Demo {
        /// Use the in-process broker instead of the configured one.
        #[arg(long)]
        embedded: bool,
        /// Number of messages to send.
        #[arg(long, default_value_t = 300, value_parser = clap::value_parser!(u32).range(1..=100_000))]
        messages: u32,
        /// Show every message instead of one conversation.
        #[arg(long)]
        verbose: bool,
        /// Leave the bus and its participants running until Ctrl-C, and print a `curl` command for the HTTP gateway.
        #[arg(long)]
        stay: bool,
    },
    /// Convert a document between XML and JSON by its contract.
    Convert {
        /// An XSD contract of the project, such as `erp/order#Order`, or the path of an XSD file.
        #[arg(required_unless_present = "no_contract")]
        contract: Option<String>,
        /// The document; standard input if omitted or `-`.
        file: Option<PathBuf>,
        /// The document's format, if it cannot be detected from the content.
        #[arg(long, value_enum)]
        from: Option<Format>,
        /// Convert without a contract: XML to an ordered tree of names, attributes and children, JSON to XML in the
        /// vocabulary of XPath's `json-to-xml`. FILE is then the only argument.
        #[arg(long)]
        no_contract: bool,
    },
    /// Run a transform on a document. The input is validated against `from`, the output against `to`.
    Transform {
        /// The transform, such as `chat/order-status-to-erp`.
        name: String,
        /// The document; `-` is standard input.
        file: PathBuf,
        /// Run again whenever the document or a file of the project changes, for example while you write a mapping.
        #[arg(long)]
        watch: bool,
    },
    /// Run the test cases: complete routes, without a broker, with simulated participants.
    ///
    /// Test files are next to the routes, for example `routes/chat/order.test.yaml` next to `routes/chat/order.yaml`.
    /// Exit code 1 if a case fails.
    Test {
        /// Folders, routes or test files; all tests if omitted.
        paths: Vec<PathBuf>,
        /// Run only cases whose name, in the form `route: case`, contains this text.
        #[arg(long, value_name = "NAME")]
        filter: Option<String>,
        /// Report the branches, steps and failure paths that no case has reached.
        #[arg(long)]
        coverage: bool,
        /// Update the expectations to the actual results. Comments are kept. Review the changes.
        #[arg(long)]
        update: bool,
        /// Run again whenever a file of the project changes, or a document below `examples/` or `tests/`.
        #[arg(long)]
        watch: bool,
        /// The output format.
        #[arg(long, value_enum, default_value_t = test::TestStyle::Human)]
        format: test::TestStyle,
    },
    /// Trace one message through a route, without a broker: the changes, decisions and duration of each step, and the
    /// location of a failure in the files. Exit code 1 if the message fails.
    Trace {
        /// The route, such as `chat/order-status`.
        route: String,
        /// The message's body; `-` is standard input.
        #[arg(required_unless_present = "case")]
        message: Option<PathBuf>,
        /// Also trace the routes that the message reaches through queues, exchanges and calls.
        #[arg(long)]
        follow: bool,
        /// Trace a case of the route's test file with all of its turns, instead of a message.
        #[arg(long, value_name = "NAME", conflicts_with_all = ["message", "follow", "participants", "headers", "caller"])]
        case: Option<String>,
        /// The response to a step that calls or sends: a file with the answer, or `timeout`, `nack`, `unroutable`,
        /// `connection`, or a status such as `503` for an HTTP target. NAME is the step's id or the endpoint, for example
        /// `erp=answer.xml`.
        #[arg(long = "participant", value_name = "NAME=FILE", value_parser = pair)]
        participants: Vec<(String, String)>,
        /// A header of the message, such as `priority=high`.
        #[arg(long = "header", value_name = "NAME=TEXT", value_parser = pair)]
        headers: Vec<(String, String)>,
        /// The HTTP caller that has sent the message.
        #[arg(long, value_name = "NAME")]
        caller: Option<String>,
        /// The claims of the caller's token, such as `{"sub":"17"}`.
        #[arg(long, value_name = "JSON", requires = "caller", value_parser = trace::claims)]
        claims: Option<crate::message::Value>,
        /// A role of the caller.
        #[arg(long = "role", value_name = "NAME", requires = "caller")]
        roles: Vec<String>,
    },
    /// Create contracts from documents, compare contracts, and derive schemas, examples and documentation from them.
    #[command(subcommand)]
    Contract(contract::Command),
    /// Describe with text and a drawing what a route does, and what happens on failure. Without a route, describe which
    /// participants of the bus exchange messages, and over which contracts.
    Explain {
        /// The route, such as `chat/order-status`; the whole bus if omitted.
        route: Option<String>,
        /// The output format. All formats except `text` show the steps of the route as a graph, or the bus as `graph`
        /// does.
        #[arg(long, value_enum, default_value_t = graph::GraphStyle::Text)]
        format: graph::GraphStyle,
    },
    /// Show the whole bus as a graph: the queues that routes consume, the endpoints that they send to and call, the HTTP
    /// callers, and the contracts.
    Graph {
        /// The output format.
        #[arg(long, value_enum, default_value_t = graph::GraphStyle::Text)]
        format: graph::GraphStyle,
    },
    /// Create starter files: a route with a test file, a transform, or a contract. They pass `check` unchanged; nothing
    /// is overwritten.
    #[command(subcommand)]
    New(new::Command),
    /// Format the project's YAML files: indentation, spaces and blank lines. Comments and content stay the same.
    ///
    /// Prints the names of changed files. Files with unsupported YAML (tags, …) are reported and left unchanged, with
    /// exit code 1.
    Fmt {
        /// The files; all files of the project if omitted. `-` formats standard input to standard output.
        files: Vec<PathBuf>,
        /// Change nothing. Exit code 1 if something would change.
        #[arg(long)]
        check: bool,
    },
    /// Print the bus as an AsyncAPI 3 document: queues and exchanges as channels, the messages that routes receive,
    /// send and request as operations, contracts as messages.
    Asyncapi {
        /// The title of the document.
        #[arg(long, value_name = "TEXT", default_value = "Messages of this bus")]
        title: String,
        /// The version of the documented interface.
        #[arg(long, value_name = "VERSION", default_value = "1.0.0")]
        interface: String,
    },
    /// Print the HTTP entrances of the routes as an OpenAPI 3.1 document, with the schemas of their contracts. Routes that
    /// only webhooks call are omitted.
    Openapi {
        /// The listener from the settings. It can be omitted if there is only one.
        #[arg(long, value_name = "NAME")]
        listener: Option<String>,
        /// The title of the document.
        #[arg(long, value_name = "TEXT", default_value = openapi::TITLE)]
        title: String,
        /// The version of the documented interface.
        #[arg(long, value_name = "VERSION", default_value = "1.0.0")]
        interface: String,
    },
    /// Print the JSON Schema of a kind of file, for completion and validation in editors.
    Schema {
        /// The kind of file.
        #[arg(required_unless_present = "write", conflicts_with = "write")]
        kind: Option<schema::Kind>,
        /// Write all schemas to `.trunkline/`, and assign them to the project's files in `.vscode/settings.json`, if
        /// that does not exist yet.
        #[arg(long)]
        write: bool,
    },
    /// Create API keys for the callers of the HTTP gateway.
    #[command(subcommand)]
    Token(Token),
    /// Print the version.
    Version,
    /// Print the completions for a shell.
    Completions {
        /// The shell.
        shell: Shell,
    },
}

/// The commands of `trunkline token`.
#[derive(Clone, Copy, Debug, Subcommand)]
enum Token {
    /// Print a new key and its digest. The settings need only the digest.
    New,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Style {
    /// For people.
    Human,
    /// For programs.
    Json,
}

/// The format of a document.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// XML 1.0.
    Xml,
    /// RFC 8259.
    Json,
}

/// Parses `name=value`.
fn pair(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("write it as `name=value`")?;
    Ok((name.to_owned(), value.to_owned()))
}

/// Runs the program.
pub fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let dir = &arguments.dir;
    let end = match &arguments.command {
        Command::Demo { embedded, messages, verbose, stay } => {
            let (embedded, verbose, stay) = (*embedded, *verbose, *stay);
            demo::run(dir, &demo::Options { embedded, messages: *messages as usize, verbose, stay })
        }
        Command::Run { embedded } => match LogThread::start() {
            Ok(_flushed_at_exit) => run::run(dir, *embedded),
            Err(error) => output::misuse(&format!("the log cannot be set up: {error}"), None),
        },
        &Command::Check { format, strict, deny_warnings, require_secrets } => {
            check::run(dir, check::Options { style: format, strict, deny_warnings, require_secrets })
        }
        Command::Doctor { format, complete, management } => {
            let asked = doctor::Options { style: *format, complete: *complete, management: management.as_deref() };
            doctor::run(dir, &asked)
        }
        Command::Dlq(command) => dlq::run(dir, command),
        Command::Migrate(asked) => migrate::run(dir, asked).unwrap_or_else(|end| end),
        Command::Send(letter) => send::run(dir, letter),
        Command::Token(Token::New) => token::new(),
        Command::Validate { contract, files, format } => validate::run(dir, contract, files, *format),
        Command::Convert { contract, file, from, no_contract } => {
            let stdin = || Path::new("-");
            match (no_contract, contract, file) {
                (true, _, Some(_)) => output::misuse("with `--no-contract`, the file must be the only argument", None),
                (true, file, None) => convert::generic(dir, file.as_deref().map_or_else(stdin, Path::new), *from),
                (false, contract, file) => {
                    let contract = contract.as_deref().unwrap_or_default();
                    convert::run(dir, contract, file.as_deref().unwrap_or_else(stdin), *from)
                }
            }
        }
        Command::Transform { name, file, watch: false } => transform::run(dir, name, file),
        Command::Transform { name, file, watch: true } => transform::watch(dir, name, file),
        Command::Test { paths, filter, coverage, update, watch, format } => {
            let asked = test::Options {
                paths,
                filter: filter.as_deref(),
                coverage: *coverage,
                update: *update,
                watch: *watch,
                style: *format,
            };
            test::run(dir, &asked)
        }
        Command::Trace { route, case: Some(case), .. } => trace::case(dir, route, case).unwrap_or_else(|end| end),
        Command::Trace { route, message, follow, case: None, participants, headers, caller, claims, roles } => {
            let (message, follow) = (message.as_deref().unwrap_or(Path::new("-")), *follow);
            let (caller, claims) = (caller.as_deref(), claims.as_ref());
            trace::run(dir, &trace::Options { route, message, follow, participants, headers, caller, claims, roles })
        }
        Command::Contract(command) => contract::run(dir, command),
        Command::Explain { route: Some(route), format } => explain::route(dir, route, *format),
        Command::Explain { route: None, format } => explain::bus(dir, *format),
        Command::Graph { format } => graph::run(dir, *format),
        Command::Init { folder } => {
            init::run(&folder.as_ref().map_or_else(|| dir.clone(), |folder| dir.join(folder))).unwrap_or_else(|end| end)
        }
        Command::New(command) => new::run(dir, command).unwrap_or_else(|end| end),
        Command::Fmt { files, check } => fmt::run(dir, files, *check).unwrap_or_else(|end| end),
        Command::Asyncapi { title, interface } => asyncapi::run(dir, title, interface),
        Command::Openapi { listener, title, interface } => openapi::run(dir, listener.as_deref(), title, interface),
        Command::Schema { kind, .. } => {
            kind.map_or_else(|| schema::write(dir), schema::print).unwrap_or_else(|end| end)
        }
        Command::Version => output::data(&format!("trunkline {}\n", env!("CARGO_PKG_VERSION"))),
        Command::Completions { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(*shell, &mut Arguments::command(), "trunkline", &mut script);
            output::bytes(&script)
        }
    };
    end.into()
}
