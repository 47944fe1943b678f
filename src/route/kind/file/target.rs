//! The keys of `to: { file: … }`.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::yaml::Spanned;
use crate::message::{Failure, Kind, Message, Text, Value};
use crate::route::body;
use crate::route::compile::Compiler;
use crate::route::engine::expression::Expression;
use crate::route::engine::external::TargetOperation;
use crate::route::engine::run::Run;
use crate::route::kind::TargetKeys;
use crate::route::notation::shorten;
use crate::transform::Wanted;

use super::Folder;
use super::names::{LONGEST_NAME, flaw};

/// A file that the route writes. It has the body of the message, without its compression, and appears only when it is
/// complete and on disk. Nothing is overwritten: if the name is taken by other bytes, the message fails.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct FileTarget {
    /// The folder. It must exist. A relative path begins at `file.root` of the settings.
    folder: Spanned<String>,
    /// A jq expression that returns the name of the file, such as `'"order-\(.id).xml"'`. The name has at most 255 bytes,
    /// no slash, backslash or control character, and no dot at its beginning.
    name: Spanned<String>,
}

/// A compiled file target.
#[derive(Debug)]
pub(crate) struct FileWrite {
    pub(crate) folder: Folder,
    name: Expression,
}

impl FileWrite {
    /// The argument with the name of the file.
    pub(crate) const NAME: &str = "name";
}

impl TargetKeys for FileTarget {
    fn compile(&self, compiler: &mut Compiler<'_>) -> Option<Box<dyn TargetOperation>> {
        let folder = Folder::compile(&self.folder, compiler);
        let name = compiler.expression_of_document(&self.name, Wanted::Text("name"))?;
        compiler.identifies(&name, &self.name.span);
        Some(Box::new(FileWrite { folder: folder?, name }))
    }
}

impl TargetOperation for FileWrite {
    fn names(&self) -> (Text, Text) {
        (self.folder.path.as_str().into(), Text::new())
    }

    fn describe(&self) -> String {
        format!("with the name {}", self.name.source())
    }

    fn is_repeatable(&self) -> bool {
        true
    }

    fn replies(&self) -> bool {
        false
    }

    fn arguments(&self, run: &mut Run<'_>) -> Result<Value, Failure> {
        let name = self.name.one(run)?;
        let reason = match name.as_str() {
            Some(text) => flaw(text).map(|flaw| {
                format!("`{}` cannot be the name of a file: {flaw}", shorten(text, LONGEST_NAME).escape_debug())
            }),
            None => Some(format!("`name` must return a text, not {}", name.type_name())),
        };
        match reason {
            Some(reason) => Err(Failure::permanent(Kind::Mapping, reason)),
            None => Ok([(Text::borrowed(Self::NAME), name)].into_iter().collect()),
        }
    }

    fn request(&self, run: &mut Run<'_>, message: Message) -> Result<Message, Failure> {
        // A reader of the folder can neither follow a claim check nor see the content encoding.
        let message = if run.is_current(&message) { run.readable() } else { &message };
        Ok(Message { body: body::uncompressed(message, run.limits())?, ..Message::default() })
    }
}
