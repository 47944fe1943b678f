//! An XSD contract: a schema for validation, and plans for conversion.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;

use crate::format::xml::{ExpandedName, Node, Tree, locate, read_text, write};
use crate::message::{Limits, Value, Violation, Violations};

use super::convert::{Instructions, to_json, to_xml};
use super::fast_path::is_surely_valid;
use super::plan::{Error, Plan};
use super::xsd::Schema;

/// A schema and its root element. If the root element is not known, a document can start with any global element.
#[derive(Debug)]
pub(crate) struct XmlContract {
    schema: Arc<Schema>,
    root: Option<ExpandedName>,
    /// The plans by root element. The plan of a known root element is compiled immediately, and other plans at first
    /// use.
    plans: Mutex<HashMap<ExpandedName, Arc<Plan>>>,
}

impl XmlContract {
    /// Creates the contract, and compiles the plan of the root element if it is known.
    pub(crate) fn compile(schema: Arc<Schema>, root: Option<ExpandedName>) -> Result<Self, Error> {
        let contract = Self { schema, root, plans: Mutex::default() };
        if let Some(root) = &contract.root {
            contract.plan(root)?;
        }
        Ok(contract)
    }

    pub(crate) fn schema(&self) -> (&Schema, Option<&ExpandedName>) {
        (&self.schema, self.root.as_ref())
    }

    pub(crate) fn read(&self, text: &str, limits: &Limits) -> Result<Value, Violations> {
        self.examine(text, limits)?.map_err(Violations::from)
    }

    /// Validates a text and converts it. The outer error explains why the text is not valid. The inner error explains
    /// why it has no JSON form.
    pub(crate) fn examine(&self, text: &str, limits: &Limits) -> Result<Result<Value, Violation>, Violations> {
        let tree = read_text(text, limits)?;
        let root = self.root.as_ref().or_else(|| root_of(&tree));
        let Some(root) = root else {
            return Err(Violation::new("cvc-elt.1", "", "the document has no root element").into());
        };
        // An unknown root element has no plan. The schema check reports it with a better message.
        let plan = self.plan(root);
        if !plan.as_ref().is_ok_and(|plan| is_surely_valid(plan, &tree)) {
            self.schema.check(&tree, self.root.as_ref(), Some(text))?;
        }
        let convert = |plan: Arc<Plan>| {
            to_json(&plan, &tree, Instructions::default(), limits).map_err(|refused| {
                let (line, column) = locate(text, refused.offset);
                refused.violation.at(line, column)
            })
        };
        Ok(plan.map_err(no_plan).and_then(convert))
    }

    pub(crate) fn write(&self, document: &Value, limits: &Limits) -> Result<Bytes, Violations> {
        let plan = match &self.root {
            Some(root) => self.plan(root),
            None => self.plan(self.root_named(document)?),
        };
        let plan = plan.map_err(no_plan)?;
        let tree = to_xml(&plan, document, limits)?;
        if !is_surely_valid(&plan, &tree) {
            self.schema.check(&tree, self.root.as_ref(), None)?;
        }
        Ok(write(&tree, limits)?.into())
    }

    /// Returns the plan of the contract's root element, if it is known.
    pub(crate) fn known_plan(&self) -> Option<Arc<Plan>> {
        self.plan(self.root.as_ref()?).ok()
    }

    /// Returns the plan of a root element by its local name, which is also its name in JSON.
    pub(crate) fn plan_of(&self, root: &str) -> Option<Arc<Plan>> {
        let mut roots = self.schema.roots().iter();
        self.plan(roots.find(|one| one.local == root)?).ok()
    }

    fn plan(&self, root: &ExpandedName) -> Result<Arc<Plan>, Error> {
        let mut plans = self.plans.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(plan) = plans.get(root) {
            return Ok(Arc::clone(plan));
        }
        let prefixes = self.schema.prefixes().clone();
        let compiled = self.schema.with_set(|set| Plan::compile(set, root, prefixes));
        let unloaded = |_| Error::Unresolved { kind: "schema", name: self.schema.path().to_owned() };
        let plan = Arc::new(compiled.map_err(unloaded)??);
        plans.insert(root.clone(), Arc::clone(&plan));
        Ok(plan)
    }

    /// Returns the root element that the only member of a document names.
    fn root_named(&self, document: &Value) -> Result<&ExpandedName, Violation> {
        let key = match document {
            Value::Object(members) if members.len() == 1 => members.keys().next(),
            _ => None,
        };
        let Some(key) = key else {
            let message = "the document must be an object with one member, named after the root element";
            return Err(Violation::new("conversion-root", "", message));
        };
        let local = key.rsplit(':').next().unwrap_or_default();
        self.schema.roots().iter().find(|root| root.local == local).ok_or_else(|| {
            let message = format!("`{}` has no global element `{local}`", self.schema.path());
            Violation::new("conversion-root", "", message)
        })
    }
}

fn no_plan(error: Error) -> Violation {
    Violation::new("internal", "", error.to_string())
}

fn root_of(tree: &Tree) -> Option<&ExpandedName> {
    tree.nodes().iter().find_map(|node| match node {
        Node::Start(element) => Some(tree.name(element.name)),
        _ => None,
    })
}
