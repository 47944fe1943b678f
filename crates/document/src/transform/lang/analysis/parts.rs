//! Shapes that are built from the shapes of whole documents, not by a program.

use crate::message::{Text, Value};

use super::lazy::Lazy;
use super::scalars::{Numbers, Texts};
use super::shape::{Field, Object, Shape};

impl Shape {
    /// Returns the shape of strings, and also of numbers if `numbers` is true.
    pub(in crate::transform) fn texts(numbers: bool) -> Self {
        Self { text: Some(Texts::Any), number: numbers.then_some(Numbers::ANY), ..Self::default() }
    }

    /// Returns the shape of numbers.
    pub(in crate::transform) fn numbers() -> Self {
        Self { number: Some(Numbers::ANY), ..Self::default() }
    }

    /// Returns the shape of all scalars with the type of this value. Other values can be anything.
    pub(super) fn type_of(value: &Value) -> Self {
        match value {
            Value::Bool(_) => Self::truth(),
            Value::Number(_) => Self::numbers(),
            Value::String(_) => Self::text(),
            Value::Null | Value::Array(_) | Value::Object(_) => Self::anything(),
        }
    }

    /// Returns arrays of such values, with at least one item if `filled` is true.
    pub(in crate::transform) fn array_of(items: &Self, filled: bool) -> Self {
        Self::list(Lazy::of(items.clone()), filled, None)
    }

    /// Returns objects with exactly these members. The flag is true if a member is always present.
    pub(in crate::transform) fn object_of<'s>(members: impl IntoIterator<Item = (Text, &'s Self, bool)>) -> Self {
        let field = |(name, shape, certain): (Text, &Self, bool)| {
            (name, Field { certain, ..Field::of(Lazy::of(shape.clone())) })
        };
        let fields = members.into_iter().map(field).collect();
        Self::object(Object { fields, ..Object::default() })
    }

    /// Returns the known member names of objects.
    pub(in crate::transform) fn names(&self) -> Vec<Text> {
        self.object.iter().flat_map(|object| object.fields.keys().cloned()).collect()
    }

    /// Returns the shape of the items of arrays.
    pub(in crate::transform) fn items(&self) -> Self {
        self.list.as_ref().map(|list| list.items.look()).unwrap_or_default()
    }

    /// Returns the same values without their positions in the program that made them.
    pub(in crate::transform) fn made(&self) -> Self {
        self.elsewhere()
    }

    /// Returns whether nothing is known about the values.
    pub(in crate::transform) fn is_unknown(&self) -> bool {
        self.is_anything()
    }

    /// Returns whether a condition is false for all values, and there is at least one.
    pub(in crate::transform) fn never_holds(&self) -> bool {
        !self.may_be_true() && !self.is_never()
    }
}
