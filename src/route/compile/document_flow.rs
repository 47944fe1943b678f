//! The possible documents at each step of a route, as far as the compiler knows them.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::contract::Contract;
use crate::message::Text;
use crate::route::engine::expression::Expression;
use crate::route::state::conversation::STATE;
use crate::transform::{Documents, StepVariables};

/// The possible documents at one place of a route.
#[derive(Clone, Debug)]
pub struct DocumentFlow {
    /// The possible contracts, each once; `None` is a body that no step has read.
    possible: Vec<Option<Arc<Contract>>>,
    /// The possible documents, even without a named contract.
    documents: Arc<Documents>,
    /// The variables that steps have set.
    variables: StepVariables,
    /// The reason why no message reaches this place, if there is one.
    ended: Option<&'static str>,
}

impl Default for DocumentFlow {
    fn default() -> Self {
        Self { possible: Vec::new(), documents: Documents::anything(), variables: StepVariables::new(), ended: None }
    }
}

impl DocumentFlow {
    /// Returns the flow for a document of this contract, or for a body that no step has read.
    pub fn of(contract: Option<Arc<Contract>>) -> Self {
        Self { documents: Documents::of(contract.as_ref()), possible: vec![contract], ..Self::default() }
    }

    /// Returns the contracts that the document can have.
    pub fn known(&self) -> impl Iterator<Item = &Arc<Contract>> {
        self.possible.iter().flatten()
    }

    /// Returns the possible documents, for the analysis of expressions.
    pub fn documents(&self) -> &Arc<Documents> {
        &self.documents
    }

    /// Returns the variables with their possible values.
    pub(crate) fn variables(&self) -> &StepVariables {
        &self.variables
    }

    /// Returns the variables for changes.
    pub(crate) fn variables_mut(&mut self) -> &mut StepVariables {
        &mut self.variables
    }

    /// Sets the possible values of a variable.
    pub(crate) fn set_variable(&mut self, name: Text, documents: Arc<Documents>) {
        self.variables.insert(name, documents);
    }

    /// Allows any value in all variables, because repeated steps can change them. The step `state` is never repeated.
    pub(crate) fn blur_variables(&mut self) {
        let changeable = self.variables.iter_mut().filter(|(name, _)| *name != STATE);
        changeable.for_each(|(_, documents)| *documents = Documents::anything());
    }

    /// Sets the contract of the document.
    pub fn becomes(&mut self, contract: Option<Arc<Contract>>) {
        self.documents = Documents::of(contract.as_ref());
        self.possible = vec![contract];
    }

    /// Keeps only the documents for which a condition is true, or false.
    pub fn narrows(&mut self, condition: &Expression, holds: bool) {
        self.documents = Documents::that(condition.program(), &self.documents, holds);
    }

    /// Allows any document, so that a mistake causes no further errors in later steps.
    pub fn becomes_anything(&mut self) {
        self.becomes_made(Documents::anything());
    }

    /// Sets the possible documents, without a named contract.
    pub fn becomes_made(&mut self, documents: Arc<Documents>) {
        self.documents = documents;
        self.possible.clear();
    }

    /// Marks the start of repeated steps, which can change the document for the next round.
    pub fn begins_round(&mut self) -> Arc<Documents> {
        self.blur_variables();
        self.documents = Documents::round(&self.documents);
        Arc::clone(&self.documents)
    }

    /// Returns the documents that continue after this place; none if the route ends before it.
    pub fn left(&self) -> Vec<Arc<Documents>> {
        self.ended.is_none().then(|| Arc::clone(&self.documents)).into_iter().collect()
    }

    /// Records that no message continues after this place.
    pub fn end(&mut self, why: &'static str) {
        self.ended = Some(why);
    }

    /// Returns the reason why no message reaches this place, and clears it.
    pub fn take_end(&mut self) -> Option<&'static str> {
        self.ended.take()
    }

    /// Merges the flows of several branches.
    pub fn join(&mut self, branches: Vec<Self>) {
        let ended = branches.iter().map(|branch| branch.ended).reduce(|a, b| a.and(b)).flatten();
        let mut open: Vec<_> = branches.into_iter().filter(|branch| branch.ended.is_none()).collect();
        let unknown = open.iter().any(|branch| branch.possible.is_empty());
        self.ended = ended;
        self.possible.clear();
        self.documents = Documents::one_of(open.iter().map(|branch| Arc::clone(&branch.documents)).collect());
        self.join_variables(&open);
        if unknown {
            return;
        }
        for contract in open.drain(..).flat_map(|branch| branch.possible) {
            let reference = |c: &Option<Arc<Contract>>| c.as_ref().map(|c| c.reference().to_owned());
            if !self.possible.iter().any(|known| reference(known) == reference(&contract)) {
                self.possible.push(contract);
            }
        }
    }

    /// Merges the variables of several branches. A variable is `null` after a branch that has not set it.
    fn join_variables(&mut self, branches: &[Self]) {
        let names: BTreeSet<&Text> = branches.iter().flat_map(|branch| branch.variables.keys()).collect();
        let joined = names.into_iter().map(|name| {
            let each =
                branches.iter().map(|branch| branch.variables.get(name).map_or_else(Documents::null, Arc::clone));
            let mut each: Vec<_> = each.collect();
            each.dedup_by(|one, other| Arc::ptr_eq(one, other));
            (name.clone(), Documents::one_of(each))
        });
        self.variables = joined.collect();
    }
}
