//! The keys of `from: { file: … }`.

use std::fmt;
use std::ops::Range;
use std::time::Duration;

use glob::Pattern;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::codes;
use crate::diagnostic::yaml::Spanned;
use crate::endpoint::SHORT_STRING;
use crate::endpoint::settings::parse_duration;
use crate::format::Charset;
use crate::message::Text;
use crate::route::body::charset_of;
use crate::route::compile::Compiler;
use crate::route::kind::SourceKeys;
use crate::route::notation::spell;
use crate::route::plan::source::Feed;
use crate::route::recovery::remaining_parts::MOST_PARTS;

use super::names::{Marker, Names};
use super::{Folder, headers};

const DEFAULT_MARKER: &str = "{name}.ok";
const DEFAULT_QUIET: Duration = Duration::from_secs(10);
const DEFAULT_EVERY: Duration = Duration::from_secs(1);
const DEFAULT_BATCH: u32 = 250;
const SHORTEST_TIME: Duration = Duration::from_millis(10);
const LONGEST_TIME: Duration = Duration::from_secs(24 * 3600);

/// A folder whose files the bus puts into the queue of the route, the oldest first. A file moves to `processing/`, and
/// then to `done/` when the broker has confirmed it. A file that cannot become a message moves to `failed/`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct FileSource {
    /// The folder. It must exist. A relative path begins at `file.root` of the settings.
    folder: Spanned<String>,
    /// The names of the files to take: a pattern such as `"*.xml"`, or a list of patterns; `"*"` if omitted. `*` matches
    /// any text, `?` one character, and `[0-9]` one of some characters. The case of ASCII letters is ignored.
    #[serde(default)]
    names: Option<Spanned<Patterns>>,
    /// The sign that the writer has finished a file.
    complete: Complete,
    /// The name of the marker, with `{name}` for the name of the file, or `{stem}` for the name without its extension;
    /// `"{name}.ok"` if omitted. Only with `complete: marker`.
    #[serde(default)]
    marker: Option<Spanned<String>>,
    /// The time for which a file must not change, from `10ms` to `24h`; `10s` if omitted. Only with `complete: quiet`.
    #[serde(default)]
    quiet: Option<Spanned<String>>,
    /// The interval at which the bus looks for files, from `10ms` to `24h`; `1s` if omitted.
    #[serde(default)]
    every: Option<Spanned<String>>,
    /// The content type of the files, such as `application/json; charset=windows-1252`. If omitted, the extensions
    /// `.json`, `.xml`, `.csv` and `.tsv` decide.
    #[serde(default)]
    content_type: Option<Spanned<String>>,
    /// The most rows in a batch of a CSV file, from 1 to 10000; 250 if omitted.
    #[serde(default)]
    batch: Option<Spanned<u32>>,
    /// The fate of a file that the broker has confirmed; `move` if omitted.
    #[serde(default)]
    done: Done,
}

/// The names of files.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "a pattern such as `\"*.xml\"`, or a list of patterns")]
enum Patterns {
    /// One pattern.
    One(String),
    /// Several patterns.
    Several(Vec<String>),
}

/// The sign that a file is complete.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum Complete {
    /// The file has its name. The writer uses another name or folder first, and renames the file.
    Rename,
    /// The writer has created a second file, the marker.
    Marker,
    /// The file has not changed for some time. This is no guarantee, because a writer can pause for longer.
    Quiet,
}

/// The fate of a confirmed file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Done {
    /// The file moves to `done/`. The bus never empties this folder.
    #[default]
    Move,
    /// The file is deleted.
    Delete,
}

/// The compiled sign that a file is complete.
#[derive(Clone, Debug)]
pub(crate) enum Completion {
    Rename,
    Marker(Marker),
    Quiet(Duration),
}

/// A compiled file source.
#[derive(Clone, Debug)]
pub(crate) struct FileFeed {
    pub(crate) folder: Folder,
    pub(crate) names: Names,
    pub(crate) completion: Completion,
    pub(crate) every: Duration,
    pub(crate) content_type: Option<Text>,
    pub(crate) batch: usize,
    pub(crate) done: Done,
}

impl SourceKeys for FileSource {
    fn compile(&self, _span: &Range<usize>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Feed>> {
        let (folder, names) = (Folder::compile(&self.folder, compiler), self.names(compiler));
        let (completion, every) = (self.completion(compiler), time(self.every.as_ref(), DEFAULT_EVERY, compiler));
        if let Some(batch) = self.batch.as_ref().filter(|batch| !(1..=MOST_PARTS).contains(&batch.value)) {
            let hint = format!("write a number from 1 to {MOST_PARTS}");
            compiler.error(codes::VALUE_INVALID, &batch.span, format!("{} is out of range", batch.value), hint);
        }
        if let Some(kind) = self.content_type.as_ref().filter(|kind| !is_content_type(kind)) {
            let message = format!("`{}` is not a content type with a known charset", kind.value);
            compiler.error(codes::VALUE_INVALID, &kind.span, message, "write a type such as `application/xml`");
        }
        Some(Box::new(FileFeed {
            folder: folder?,
            names: names?,
            completion: completion?,
            every: every?,
            content_type: self.content_type.as_ref().map(|kind| kind.as_str().into()),
            batch: self.batch.as_ref().map_or(DEFAULT_BATCH, |batch| batch.value) as usize,
            done: self.done,
        }))
    }
}

impl FileSource {
    fn names(&self, compiler: &mut Compiler<'_>) -> Option<Names> {
        let Some(Spanned { value, span }) = &self.names else { return Some(Names(vec![Pattern::new("*").ok()?])) };
        let texts = match value {
            Patterns::One(text) => std::slice::from_ref(text),
            Patterns::Several(texts) => texts,
        };
        let parse = |text: &String| Pattern::new(text).ok().filter(|_| !text.is_empty() && !text.contains(['/', '{']));
        let patterns = texts.iter().map(parse).collect::<Option<Vec<_>>>().filter(|patterns| !patterns.is_empty());
        if patterns.is_none() {
            let hint = "write a name with `*`, `?` or `[0-9]` and without a folder, or a list such as `[\"*.xml\", \"*.csv\"]`";
            compiler.error(codes::VALUE_INVALID, span, "this is not a pattern for the names of files", hint);
        }
        patterns.map(Names)
    }

    fn completion(&self, compiler: &mut Compiler<'_>) -> Option<Completion> {
        for (key, written, needed) in
            [("marker", &self.marker, Complete::Marker), ("quiet", &self.quiet, Complete::Quiet)]
        {
            if let Some(written) = written.as_ref().filter(|_| self.complete != needed) {
                let hint = format!("write `complete: {key}`, or remove `{key}`");
                compiler.error(codes::VALUE_INVALID, &written.span, format!("`{key}` needs `complete: {key}`"), hint);
            }
        }
        match (self.complete, &self.marker) {
            (Complete::Rename, _) => Some(Completion::Rename),
            (Complete::Quiet, _) => time(self.quiet.as_ref(), DEFAULT_QUIET, compiler).map(Completion::Quiet),
            (Complete::Marker, None) => Marker::parse(DEFAULT_MARKER).map(Completion::Marker),
            (Complete::Marker, Some(written)) => Marker::parse(written).map(Completion::Marker).or_else(|| {
                let message = format!("`{}` is not the name of a marker", written.value);
                compiler.error(
                    codes::VALUE_INVALID,
                    &written.span,
                    message,
                    "write `\"{name}.ok\"` or `\"{stem}.done\"`",
                );
                None
            }),
        }
    }
}

fn is_content_type(text: &str) -> bool {
    text.len() <= SHORT_STRING
        && text.contains('/')
        && charset_of(text).is_none_or(|name| Charset::named(name).is_some())
}

fn time(written: Option<&Spanned<String>>, default: Duration, compiler: &mut Compiler<'_>) -> Option<Duration> {
    let Some(written) = written else { return Some(default) };
    let time = parse_duration(written).filter(|time| (SHORTEST_TIME..=LONGEST_TIME).contains(time));
    if time.is_none() {
        let message = format!("`{}` is not a time from 10ms to 24h", written.value);
        compiler.error(codes::VALUE_INVALID, &written.span, message, "write digits and a unit, such as `5s` or `2m`");
    }
    time
}

impl fmt::Display for FileFeed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} in {}", self.names, self.folder.path)
    }
}

impl Feed for FileFeed {
    fn details(&self) -> Vec<String> {
        let complete = match &self.completion {
            Completion::Rename => "as soon as it has its name".to_owned(),
            Completion::Marker(marker) => format!("when its marker {marker} exists"),
            Completion::Quiet(time) => format!("when it has not changed for {}", spell(*time)),
        };
        let done = match self.done {
            Done::Move => "moves to done/",
            Done::Delete => "is deleted",
        };
        vec![
            format!("checked every {}; a file is complete {complete}", spell(self.every)),
            format!("a confirmed file {done}, and one that cannot become a message moves to failed/"),
        ]
    }

    fn batch_headers(&self) -> Option<&'static [&'static str]> {
        Some(&[headers::NAME, headers::MODIFIED])
    }

    fn name_header(&self) -> Option<&'static str> {
        Some(headers::NAME)
    }
}
