//! Conversion from JSON to XML. Elements are written in the order of the content model, with the contract's namespaces.

mod attributes;
mod children;
mod element;
mod graft;
mod members;
mod names;
mod notation;
mod path;
mod sequence;
mod turns;
mod value;

use std::sync::Arc;

use crate::contract::plan::Plan;
use crate::contract::plan::types::NameIx;
use crate::format::xml::{Binding, Tree};
use crate::message::{Limits, MAX_VIOLATIONS, Text, Value, Violation, Violations};

use attributes::Place;
use path::{Step, pointer};
use value::Lexical;

/// Initial capacity for nodes, enough for most messages.
const NODES: usize = 256;

/// Converts a document from its JSON form to XML.
pub fn to_xml(plan: &Plan, document: &Value, limits: &Limits) -> Result<Tree, Violations> {
    let mut writer = Writer::new(plan, limits);
    writer.document(document);
    writer.finish()
}

/// The value in an object for one child of its content model.
#[derive(Clone, Copy)]
struct Found<'v> {
    slot: u16,
    /// The position of the slot in a plain program.
    position: u16,
    key: &'v str,
    value: &'v Value,
}

struct Writer<'v> {
    plan: &'v Plan,
    limits: &'v Limits,
    tree: Tree,
    /// For each namespace of the plan, whether the root element must declare it.
    needed: Vec<bool>,
    path: Vec<Step<'v>>,
    /// The places of the attributes of the next element.
    places: Vec<Place>,
    /// A stack of found children. Each open object has its own part of the stack.
    found: Vec<Found<'v>>,
    /// The start of the innermost object's part.
    base: usize,
    /// The numbers that no pattern allows. The search for a notation is costly, so it ends when enough have failed.
    misfits: usize,
    violations: Vec<Violation>,
}

impl<'v> Writer<'v> {
    fn new(plan: &'v Plan, limits: &'v Limits) -> Self {
        Self {
            plan,
            limits,
            tree: Tree::of_names(Arc::clone(plan.shared()), NODES),
            needed: vec![false; plan.namespaces.len()],
            path: Vec::with_capacity(16),
            places: Vec::with_capacity(8),
            found: Vec::with_capacity(32),
            base: 0,
            misfits: 0,
            violations: Vec::new(),
        }
    }

    fn document(&mut self, document: &'v Value) {
        let plan = self.plan;
        let wanted = plan.roots.first().map_or("", |root| plan.local(root.name));
        let Value::Object(members) = document else {
            return self.refuse("object-expected", format!("expected an object with the single key `{wanted}`"));
        };
        let mut members = members.iter();
        let (Some((key, value)), None) = (members.next(), members.next()) else {
            return self.refuse("root-element", format!("expected the single key `{wanted}` for the root element"));
        };
        match plan.roots.iter().find(|root| *key == plan.local(root.name)) {
            Some(root) => self.step(Step::Key(key), |writer| writer.element(root, value)),
            None => self.refuse_key("unknown-key", key, format!("the root element is `{wanted}`")),
        }
    }

    /// Returns the tree, and declares the namespaces that it uses.
    fn finish(self) -> Result<Tree, Violations> {
        let Self { plan, mut tree, needed, violations, .. } = self;
        Violations::none_of(violations)?;
        let namespaces = plan.namespaces.iter().zip(0..).zip(needed).skip(1);
        let declared = namespaces.filter(|((namespace, _), needed)| *needed && namespace.prefix != "xml");
        tree.bind_root(declared.map(|((namespace, ix), _)| Binding {
            prefix: if plan.default_namespace == Some(ix) { Text::new() } else { namespace.prefix.clone() },
            uri: namespace.uri.clone(),
        }));
        Ok(tree)
    }

    /// Writes an element without child elements.
    fn leaf(&mut self, name: NameIx, Lexical { text, plain }: Lexical) {
        let (name, prefix) = self.name_of_element(name);
        self.tree.leaf(name, prefix, text, plain);
    }

    fn open(&mut self, name: NameIx) {
        let (name, prefix) = self.name_of_element(name);
        self.tree.start(name, prefix, 0);
    }

    fn step(&mut self, step: Step<'v>, inner: impl FnOnce(&mut Self)) {
        self.path.push(step);
        inner(self);
        self.path.pop();
    }

    /// Records a violation. The conversion continues to find more violations, but its result is dropped.
    fn refuse(&mut self, rule: &'static str, message: impl Into<String>) {
        if self.violations.len() < MAX_VIOLATIONS {
            self.violations.push(Violation::new(rule, pointer(&self.path), message));
        }
    }

    fn refuse_key(&mut self, rule: &'static str, key: &'v str, message: impl Into<String>) {
        self.step(Step::Key(key), |writer| writer.refuse(rule, message));
    }

    fn is_full(&self) -> bool {
        self.violations.len() >= MAX_VIOLATIONS
    }
}
