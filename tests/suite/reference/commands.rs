//! Generates the page of commands and their options.

use clap::builder::StyledStr;
use clap::{Arg, Command, CommandFactory};

use trunkline::cli::Arguments;

use super::markdown::{anchor, paragraph, table};
use super::{GENERATED, assert_current};

const CONVENTIONS: &str = "
Data goes to stdout, everything else to stderr. If a command reads a file, `-` means standard input.
Output has colors only in a terminal, and never if `NO_COLOR` is set.

| exit code | meaning |
| --- | --- |
| 0 | success |
| 1 | invalid input; `check --deny-warnings`: there are warnings; `doctor`: the broker differs; `test`: a test case failed; `trace`: the message failed |
| 2 | wrong usage, a broken project, or an unavailable broker |
| 3 | `validate`: all documents are valid, but at least one has no JSON form |

These options are global. Write `--version` without a command.
";

#[test]
fn page_is_current() {
    let mut program = Arguments::command();
    program.build();
    let link = |command: &Command| format!("[{0}](#{1})", command.get_name(), anchor(command.get_name()));
    let links: Vec<String> = subcommands(&program).map(link).collect();
    let mut page = format!("{GENERATED}# Commands\n\n{}\n{CONVENTIONS}", links.join(", "));
    page += &table(["option", "meaning"], program.get_arguments().map(row));
    page.extend(subcommands(&program).map(|command| section(command, &[], &program)));
    assert_eq!(page.matches("| `--dir ").count(), 1);
    assert!(page.contains("\n### dlq replay\n"));
    assert_current("commands.md", &page);
}

fn subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|command| command.get_name() != "help" && !command.is_hide_set())
}

/// Describes a command and its subcommands, without the options that it inherits.
fn section(command: &Command, path: &[&str], parent: &Command) -> String {
    let path = [path, &[command.get_name()]].concat();
    let mut text = format!("\n#{} {}\n", "#".repeat(path.len()), path.join(" "));
    if !command.has_subcommands() {
        let usage = command.clone().render_usage().to_string();
        text += &paragraph(&format!("`{}`", usage.trim_start_matches("Usage: ").replace(" [OPTIONS]", "")));
    }
    text += &paragraph(&sentence(command.get_long_about().or(command.get_about())));
    let is_inherited = |own: &Arg| parent.get_arguments().any(|its| its.is_global_set() && its == own);
    let own = command.get_arguments().filter(|own| own.get_id() != "help" && !own.is_hide_set() && !is_inherited(own));
    text += &table(["argument", "meaning"], own.map(row));
    text.extend(subcommands(command).map(|subcommand| section(subcommand, &path, command)));
    text
}

fn row(argument: &Arg) -> [String; 2] {
    let mut meaning = vec![sentence(argument.get_long_help().or(argument.get_help()))];
    if argument.get_action().takes_values() {
        meaning.extend(argument.get_default_values().iter().map(|value| format!("Default: `{}`.", value.display())));
        meaning.extend(argument.get_possible_values().iter().map(|value| match value.get_help() {
            Some(help) => format!("<br>`{}`: {help}", value.get_name()),
            None => format!("<br>`{}`", value.get_name()),
        }));
    }
    let short = argument.get_short().map(|letter| format!("`-{letter}`, ")).unwrap_or_default();
    [format!("{short}`{argument}`"), meaning.join(" ")]
}

/// Restores the period that clap removes.
fn sentence(help: Option<&StyledStr>) -> String {
    format!("{}.", help.expect("has a help text").to_string().trim_end_matches('.'))
}
