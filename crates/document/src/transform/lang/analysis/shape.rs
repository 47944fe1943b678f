//! A lattice of shapes, which describe values before they exist.
//!
//! A shape is a set that contains at least every possible value: a value outside it cannot occur. Parts of documents
//! are computed on demand, so that large and recursive contracts cost only the parts in use.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::contract::Outline;
use crate::message::{Text, Value};
use crate::transform::lang::node::Span;

use super::cases::Optional;
use super::lazy::Lazy;
use super::scalars::{Numbers, Texts, bounded};
use super::schema;

/// Maximum number of parts in a shape. Larger shapes count as unknown.
const MAX_SIZE: usize = 20_000;
/// Maximum number of array items that are tracked individually.
pub(super) const MAX_EACH: usize = 32;

/// The possible values, by type.
#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::transform) struct Shape {
    pub(super) null: bool,
    pub(super) yes: bool,
    pub(super) no: bool,
    pub(super) number: Option<Numbers>,
    pub(super) text: Option<Texts>,
    pub(super) list: Option<List>,
    pub(super) object: Option<Object>,
    pub(super) size: usize,
}

/// An array.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct List {
    pub(super) items: Lazy,
    /// Whether it has at least one item.
    pub(super) filled: bool,
    /// Position of the expression that makes its items.
    pub(super) at: Span,
    /// The individual items, if the program lists them.
    pub(super) each: Option<Arc<[Lazy]>>,
}

/// An object.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Object {
    pub(super) fields: BTreeMap<Text, Field>,
    /// Shape of the members that `fields` does not name. `None` if there are none.
    pub(super) rest: Option<Lazy>,
    /// Position where the program makes it.
    pub(super) at: Span,
    /// The contracts that contain the object, if it comes from documents.
    pub(super) of: Vec<Arc<str>>,
}

/// A possible member.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Field {
    pub(super) shape: Lazy,
    /// Whether it is always present.
    pub(super) certain: bool,
    /// Position of its key, if it is in the program.
    pub(super) key: Span,
    /// Position of its value.
    pub(super) value: Span,
    /// The member of documents that it comes from, if that may be missing or null.
    pub(super) optional: Option<Arc<Optional>>,
}

impl Field {
    /// Returns a member that may be missing, and that the program does not make.
    pub(super) fn of(shape: Lazy) -> Self {
        Self { shape, certain: false, key: None, value: None, optional: None }
    }
}

impl Shape {
    /// Returns the shape of an unknown value.
    pub(in crate::transform) fn anything() -> Self {
        let list = List::default();
        let object = Object { rest: Some(Lazy::Any), ..Object::default() };
        Self {
            null: true,
            yes: true,
            no: true,
            number: Some(Numbers::ANY),
            text: Some(Texts::Any),
            list: Some(list),
            object: Some(object),
            size: 1,
        }
    }

    /// Returns the shape of the documents of a contract.
    pub(in crate::transform) fn of(outline: &Outline) -> Self {
        schema::shape(outline, 0)
    }

    pub(in crate::transform) fn null() -> Self {
        Self { null: true, ..Self::default() }
    }

    pub(super) fn truth() -> Self {
        Self { yes: true, no: true, ..Self::default() }
    }

    pub(super) fn one_truth(truth: bool) -> Self {
        Self { yes: truth, no: !truth, ..Self::default() }
    }

    pub(super) fn number() -> Self {
        Self { number: Some(Numbers::ANY), ..Self::default() }
    }

    pub(super) fn whole() -> Self {
        Self { number: Some(Numbers::WHOLE), ..Self::default() }
    }

    pub(super) fn text() -> Self {
        Self { text: Some(Texts::Any), ..Self::default() }
    }

    pub(super) fn one_of(texts: impl IntoIterator<Item = Text>, at: Span) -> Self {
        let texts: BTreeMap<Text, Span> = texts.into_iter().map(|text| (text, at)).collect();
        Self { text: Some(bounded(texts)), ..Self::default() }
    }

    pub(super) fn list(items: Lazy, filled: bool, at: Span) -> Self {
        Self { list: Some(List { items, filled, at, each: None }), ..Self::default() }.sized()
    }

    /// Returns an array of these items.
    pub(super) fn list_of(each: Vec<Self>, at: Span) -> Self {
        let filled = !each.is_empty();
        let lazy = (2..=MAX_EACH).contains(&each.len()).then(|| each.iter().cloned().map(Lazy::of).collect());
        let mut shape = Self::list(Lazy::of(each.into_iter().reduce(Self::join).unwrap_or_default()), filled, at);
        if let Some(list) = &mut shape.list {
            list.each = lazy;
        }
        shape
    }

    pub(super) fn object(object: Object) -> Self {
        Self { object: Some(object), ..Self::default() }.sized()
    }

    /// Returns the shape of exactly this value, made at `at`.
    pub(super) fn exactly(value: &Value, at: Span) -> Self {
        match value {
            Value::Null => Self::null(),
            Value::Bool(truth) => Self::one_truth(*truth),
            Value::Number(number) => Self { number: Some(Numbers::only(number, at)), ..Self::default() },
            Value::String(text) => Self::one_of([text.clone()], at),
            Value::Array(items) => {
                let each = items.iter().map(|item| Self::exactly(item, at)).collect();
                Self::list_of(each, at)
            }
            Value::Object(members) => {
                let field = |value: &Value| Field {
                    shape: Lazy::of(Self::exactly(value, at)),
                    certain: true,
                    key: at,
                    value: at,
                    optional: None,
                };
                let fields = members.iter().map(|(key, value)| (key.clone(), field(value))).collect();
                Self::object(Object { fields, at, ..Object::default() })
            }
        }
    }

    /// Returns the value, if there is only one.
    pub(super) fn only(&self) -> Option<Value> {
        match (self.types().as_slice(), &self.number, &self.text, &self.list) {
            (["null"], ..) => Some(Value::Null),
            (["boolean"], ..) if self.yes != self.no => Some(Value::Bool(self.yes)),
            (["number"], Some(numbers), ..) => numbers.which.only().cloned().map(Value::Number),
            (["string"], _, Some(texts), _) => texts.only().cloned().map(Value::String),
            (["array"], .., Some(list)) if list.items.look().is_never() => Some(Value::array(Vec::new())),
            _ => None,
        }
    }

    /// Returns whether no value is possible.
    pub(super) fn is_never(&self) -> bool {
        !self.null && !self.yes && !self.no && self.number.is_none() && self.is_no_text_or_more()
    }

    fn is_no_text_or_more(&self) -> bool {
        self.text.is_none() && self.list.is_none() && self.object.is_none()
    }

    /// Returns whether nothing is known about the value.
    pub(super) fn is_anything(&self) -> bool {
        let any_list = self.list.as_ref().is_some_and(|list| list.items == Lazy::Any && !list.filled);
        let open = |object: &Object| object.fields.is_empty() && object.rest == Some(Lazy::Any);
        let scalars = self.null && self.yes && self.no && self.number == Some(Numbers::ANY);
        scalars && self.text == Some(Texts::Any) && any_list && self.object.as_ref().is_some_and(open)
    }

    pub(super) fn may_be_true(&self) -> bool {
        self.yes || self.number.is_some() || !self.is_no_text_or_more()
    }

    pub(super) fn may_be_false(&self) -> bool {
        self.null || self.no
    }

    /// Removes the values that a condition treats as false.
    pub(super) fn that_holds(mut self) -> Self {
        (self.null, self.no) = (false, false);
        self
    }

    pub(super) fn or_null(mut self) -> Self {
        self.null = true;
        self
    }

    /// Returns the names of the types, as in jq.
    pub(super) fn types(&self) -> Vec<&'static str> {
        [
            (self.null, "null"),
            (self.yes || self.no, "boolean"),
            (self.number.is_some(), "number"),
            (self.text.is_some(), "string"),
            (self.list.is_some(), "array"),
            (self.object.is_some(), "object"),
        ]
        .into_iter()
        .filter_map(|(there, name)| there.then_some(name))
        .collect()
    }

    /// Returns whether the shape contains a value.
    pub(in crate::transform) fn admits(&self, value: &Value) -> bool {
        match value {
            Value::Null => self.null,
            Value::Bool(true) => self.yes,
            Value::Bool(false) => self.no,
            Value::Number(number) => self.number.as_ref().is_some_and(|numbers| numbers.admit(number)),
            Value::String(text) => self.text.as_ref().is_some_and(|texts| texts.admit(text)),
            Value::Array(items) => self.list.as_ref().is_some_and(|list| {
                let inner = list.items.look();
                (!list.filled || !items.is_empty()) && items.iter().all(|item| inner.admits(item))
            }),
            Value::Object(members) => self.object.as_ref().is_some_and(|object| {
                let known = |(key, value): (&Text, &Value)| match (object.fields.get(key), &object.rest) {
                    (Some(field), _) => field.shape.look().admits(value),
                    (None, Some(rest)) => rest.look().admits(value),
                    (None, None) => false,
                };
                let mut certain = object.fields.iter().filter(|(_, field)| field.certain);
                certain.all(|(key, _)| members.contains_key(key)) && members.iter().all(known)
            }),
        }
    }

    /// Counts the parts. A shape with too many parts becomes unknown.
    pub(super) fn sized(mut self) -> Self {
        let list = self.list.as_ref().map_or(0, |list| list.items.size());
        let object = self.object.as_ref().map_or(0, |object| {
            let fields = object.fields.values().map(|field| field.shape.size());
            fields.fold(object.rest.as_ref().map_or(0, Lazy::size), usize::saturating_add)
        });
        self.size = list.saturating_add(object).saturating_add(1);
        if self.size > MAX_SIZE { Self::anything() } else { self }
    }
}

impl Default for List {
    fn default() -> Self {
        Self { items: Lazy::Any, filled: false, at: None, each: None }
    }
}

impl Object {
    /// Returns the shape of a member, and whether it is always present. `None` if the object cannot have it.
    pub(super) fn get(&self, key: &str) -> Option<(Shape, bool)> {
        match (self.fields.get(key), &self.rest) {
            (Some(field), _) => Some((field.shape.look(), field.certain)).filter(|(shape, _)| !shape.is_never()),
            (None, Some(rest)) => Some((rest.look(), false)),
            (None, None) => None,
        }
    }

    /// Returns the shape of all members together.
    pub(super) fn values(&self) -> Lazy {
        let fields = self.fields.values().map(|field| field.shape.clone());
        fields.chain(self.rest.clone()).reduce(Lazy::join).unwrap_or(Lazy::Never)
    }

    /// Returns the names of the members, if there are no others.
    pub(super) fn names(&self) -> Option<impl Iterator<Item = &Text>> {
        let there = self.fields.iter().filter(|(_, field)| field.shape != Lazy::Never);
        self.rest.is_none().then(|| there.map(|(name, _)| name))
    }

    /// Returns whether the member is known, but missing in these documents.
    pub(super) fn lacks(&self, key: &str) -> bool {
        self.fields.get(key).is_some_and(|field| field.shape == Lazy::Never && field.optional.is_some())
    }
}
