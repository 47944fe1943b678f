//! Checks mappings and expressions against the contracts on both sides, before any message arrives.

use std::ops::Range;
use std::sync::Arc;

use crate::contract::{Contract, Format};
use crate::diagnostic::{Diagnostic, Severity, SourceFile, codes};
use crate::message::Value;

use super::documents::{Documents, shape, wanted_shape};
use super::lang::{Context, Finding, Shape, Target, misfits};
use super::{Embedded, Transform};

/// Requirement on the result of an expression.
#[derive(Clone, Debug)]
pub enum Wanted {
    /// Any value.
    Anything,
    /// A condition that must hold for some of these documents.
    Holds(Arc<Documents>),
    /// A document of a contract.
    Document(Arc<Contract>),
    /// A document made by a transform. The transform is checked separately; a route only adds which documents reach it.
    Mapped(Arc<Contract>),
    /// An array of documents, optionally of a contract.
    Parts(Option<Arc<Contract>>),
    /// Text or a number, for this key of the file.
    Key(&'static str),
    /// A number, for this key of the file.
    Number(&'static str),
    /// Text, for this key of the file.
    Text(&'static str),
    /// An array of texts, for this key of the file.
    Names(&'static str),
}

/// An expression with its input and the requirement on its result.
#[derive(Clone, Debug)]
pub struct Use {
    /// The expression.
    pub expression: Arc<Embedded>,
    /// Documents that reach the expression.
    pub input: Arc<Documents>,
    /// Requirement on the result.
    pub wanted: Wanted,
}

/// A place where documents must match a contract.
#[derive(Clone, Debug)]
pub struct Entrance {
    /// Documents that reach this place.
    pub documents: Arc<Documents>,
    /// Contract that they must match.
    pub contract: Arc<Contract>,
    /// The file that names the contract.
    pub file: SourceFile,
    /// Position of the contract's name in the file.
    pub span: Range<usize>,
}

impl Transform {
    /// Reports errors for paths that no source document has, and for results that the target does not allow. Failures
    /// for documents without optional parts are warnings. `strict` adds possible mistakes.
    pub fn check(&self, strict: bool) -> Vec<Diagnostic> {
        let from = shape(self.from());
        let to = wanted_shape(self.to(), || self.map.gives(&from, true));
        let found = self.map.follow(&from, Some(target(&to, self.to().reference(), self.to().format())));
        found.into_iter().filter(|one| one.is_told(strict)).map(|one| self.map.tell(one)).collect()
    }
}

impl Transform {
    /// Returns the use of the mapping at a place of a route that these documents reach.
    pub fn reached_by(&self, documents: &Arc<Documents>) -> Use {
        let input =
            if documents.are_of(self.from()) { Arc::clone(documents) } else { Documents::of(Some(self.from())) };
        Use { expression: Arc::clone(&self.map), input, wanted: Wanted::Mapped(Arc::clone(self.to())) }
    }
}

impl Use {
    /// Returns whether this is the mapping of a transform.
    pub fn is_mapping(&self) -> bool {
        matches!(self.wanted, Wanted::Mapped(_))
    }

    /// Reports errors for paths that no incoming document has, and for results that never meet the requirement.
    /// Failures for documents without optional parts are warnings. `strict` adds possible mistakes.
    pub fn check(&self, strict: bool) -> Vec<Diagnostic> {
        let (wanted, name, format) = self.wanted.target(|| self.expression.gives(self.input.shape(), true));
        let tells_unknown = matches!(self.wanted, Wanted::Document(_) | Wanted::Parts(Some(_)));
        let target = wanted.as_ref().map(|wanted| Target { tells_unknown, ..target(wanted, name, format) });
        let mut found = self.expression.follow(self.input.shape(), target);
        if self.is_mapping() {
            let found = found.into_iter().filter(|one| one.code == codes::MAPPING_LACKING);
            return found.map(|one| self.expression.tell(one)).collect();
        }
        if matches!(self.wanted, Wanted::Holds(_)) {
            found.extend(self.expression.program().assignment());
        }
        if !found.iter().any(|finding| finding.certain) {
            found.extend(self.never_holds());
        }
        found.extend(self.unknown());
        found.into_iter().filter(|one| one.is_told(strict)).map(|one| self.expression.tell(one)).collect()
    }

    /// Combines two uses of the same expression, such as in steps that several routes share. The result is wrong only
    /// if both are wrong.
    #[must_use]
    pub fn join(&self, other: &Self) -> Self {
        let both = |a: &Arc<Documents>, b: &Arc<Documents>| Documents::one_of(vec![Arc::clone(a), Arc::clone(b)]);
        let wanted = match (&self.wanted, &other.wanted) {
            (Wanted::Holds(a), Wanted::Holds(b)) => Wanted::Holds(both(a, b)),
            (wanted, _) => wanted.clone(),
        };
        Self { input: both(&self.input, &other.input), wanted, ..self.clone() }
    }

    /// Returns the file and the byte offset of the expression.
    pub fn place(&self) -> (Arc<str>, usize) {
        (self.expression.file().path.clone(), self.expression.place(&(0..0)).start)
    }

    fn whole(&self, code: &'static str, message: String, hint: String, certain: bool) -> Finding {
        Finding { code, span: 0..self.expression.source().len(), message, hint, certain }
    }

    fn never_holds(&self) -> Option<Finding> {
        let Wanted::Holds(documents) = &self.wanted else { return None };
        let wrong = self.expression.reads_input()
            && !documents.shape().is_unknown()
            && self.expression.gives(documents.shape(), false).never_holds();
        let hint = match documents.names() {
            Some(names) => format!("no document of {names} satisfies it"),
            None => "no document that reaches this step satisfies it".to_owned(),
        };
        wrong.then(|| self.whole(codes::MAPPING_TYPE, "this condition is never true".to_owned(), hint, true))
    }

    /// Returns findings for unknown parts of the input that the expression reads.
    fn unknown(&self) -> Vec<Finding> {
        let unsure = |message: String, hint: &str| self.whole(codes::MAPPING_UNSURE, message, hint.to_owned(), false);
        if !self.expression.reads_input() {
            return Vec::new();
        }
        if self.input.shape().is_unknown() {
            let message = "the document has an unknown shape here".to_owned();
            return vec![unsure(message, "declare its contract in `accepts`, or add `validate` before this step")];
        }
        // This also matches longer names, so `strict` may report a member too often.
        let read = |name: &str| self.expression.source().contains(&format!(".{name}"));
        let unknown = self.input.unknown_members().into_iter().filter(|name| read(name));
        let told = unknown.map(|name| unsure(format!("`.{name}` has an unknown shape here"), "declare its contract"));
        told.collect()
    }
}

impl Wanted {
    /// Returns the shape, the name and the format of the requirement. `made` computes the shape of the result.
    fn target(&self, made: impl FnOnce() -> Shape) -> (Option<Shape>, &str, Format) {
        let json = |shape: Shape, name| (Some(shape), name, Format::Json);
        match self {
            Self::Anything | Self::Holds(_) => (None, "", Format::Json),
            Self::Document(contract) | Self::Mapped(contract) => {
                (Some(wanted_shape(contract, made)), contract.reference(), contract.format())
            }
            Self::Parts(Some(contract)) => {
                let parts = wanted_shape(contract, || made().items());
                (Some(Shape::array_of(&parts, false)), contract.reference(), contract.format())
            }
            Self::Parts(None) => json(Shape::array_of(&Shape::anything(), false), "by"),
            Self::Key(name) => json(Shape::texts(true), name),
            Self::Number(name) => json(Shape::numbers(), name),
            Self::Text(name) => json(Shape::texts(false), name),
            Self::Names(name) => json(Shape::array_of(&Shape::texts(false), false), name),
        }
    }
}

impl Entrance {
    /// Reports documents that never match the contract.
    pub fn check(&self, strict: bool) -> Vec<Diagnostic> {
        let Self { documents, contract, .. } = self;
        if !documents.are_plain() {
            // Documents with contracts are compared by the names of the contracts.
            return Vec::new();
        }
        let wanted = shape(contract);
        let found = match contract.format() {
            Format::Json => misfits(documents.shape(), target(&wanted, contract.reference(), Format::Json)),
            Format::Xml => vec![Finding {
                code: codes::MAPPING_TYPE,
                span: 0..0,
                message: format!("`{}` is XML, but the documents here are always JSON", contract.reference()),
                hint: "declare the contract in the step that creates the document".to_owned(),
                certain: true,
            }],
        };
        let found = found.into_iter().filter(|one| one.is_told(strict));
        found.map(|one| told(one, &self.file, self.span.clone())).collect()
    }
}

impl Embedded {
    fn analyze<T>(&self, analysis: impl FnOnce(Context<'_>) -> T) -> T {
        analysis(Context { source: self.source(), variables: &self.variable_shapes() })
    }

    /// Analyzes the program for inputs of a shape.
    fn follow(&self, input: &Shape, target: Option<Target<'_>>) -> Vec<Finding> {
        self.analyze(|context| self.program().follow(context, input, target))
    }

    /// Narrows a shape to the documents for which the program, as a condition, holds or does not hold.
    pub(super) fn narrows(&self, input: &Shape, holds: bool) -> Shape {
        self.analyze(|context| self.program().narrows(context, input, holds))
    }

    /// Returns the shape of the outputs. With `tells`, a mistake makes its value unknown, so it counts only once.
    pub(super) fn gives(&self, input: &Shape, tells: bool) -> Shape {
        self.analyze(|context| self.program().gives(context, input, tells))
    }

    fn tell(&self, finding: Finding) -> Diagnostic {
        let span = self.place(&finding.span);
        told(finding, self.file(), span)
    }
}

fn told(finding: Finding, file: &SourceFile, span: Range<usize>) -> Diagnostic {
    let severity = if finding.certain { Severity::Error } else { Severity::Warning };
    let found = Diagnostic::error(finding.code, file, span, finding.message);
    Diagnostic { severity, ..found.hint(finding.hint) }
}

fn target<'t>(shape: &'t Shape, name: &'t str, format: Format) -> Target<'t> {
    Target { shape, name, text_for_numbers: format == Format::Xml, tells_unknown: true }
}

/// Returns whether the checker considers a document possible. All valid documents are, and most others are not.
pub fn admits(contract: &Contract, document: &Value) -> bool {
    shape(contract).admits(document)
}
