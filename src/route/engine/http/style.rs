//! Arrays and objects in queries and forms, by the `style` and `explode` of OpenAPI.

use std::collections::BTreeMap;

use crate::endpoint::settings::{ParameterStyle, Style};
use crate::message::{Failure, Kind, Text, Value};

use super::encode::{encode, text};
use super::form::Form;

/// The styles of an operation, by the names of its parameters.
#[derive(Debug, Default)]
pub(crate) struct Styles(pub(crate) BTreeMap<String, ParameterStyle>);

impl Styles {
    /// The name that stands for all other parameters.
    pub(crate) const OTHERS: &str = "*";

    /// Returns the style for a value, if it is an array or an object.
    pub(super) fn of(&self, name: &str, value: &Value) -> Option<ParameterStyle> {
        let style = self.0.get(name).or_else(|| self.0.get(Self::OTHERS)).copied();
        style.filter(|_| matches!(value, Value::Array(_) | Value::Object(_)))
    }
}

impl Form {
    /// Adds an array or an object. `is_parameter` tells whether the operation has a parameter with a name.
    pub(super) fn add_styled(
        &mut self,
        name: &str,
        value: &Value,
        ParameterStyle { style, explode }: ParameterStyle,
        is_parameter: &dyn Fn(&str) -> bool,
    ) -> Result<(), Failure> {
        let refused = |reason: &str| Failure::permanent(Kind::Mapping, format!("the parameter `{name}` {reason}"));
        let (separator, taken) = match style {
            Style::DeepObject => return self.add_nested(&mut encode(name), value),
            Style::Form => (",", None),
            Style::SpaceDelimited => ("%20", Some(' ')),
            Style::PipeDelimited => ("%7C", Some('|')),
        };
        let scalar = |value: &Value| match value {
            Value::Array(_) | Value::Object(_) => {
                Err(refused("has nested values, which only `deepObject` can express"))
            }
            _ => text(value).ok_or_else(|| refused("has an item that is `null`")),
        };
        let pairs: Vec<(Option<&Text>, Text)> = match value {
            Value::Object(members) => {
                let given = members.iter().filter(|(_, member)| **member != Value::Null);
                given.map(|(key, member)| Ok((Some(key), scalar(member)?))).collect::<Result<_, Failure>>()?
            }
            Value::Array(items) => {
                items.iter().map(|item| Ok((None, scalar(item)?))).collect::<Result<_, Failure>>()?
            }
            _ => vec![(None, scalar(value)?)],
        };
        if explode.unwrap_or(style == Style::Form) {
            return pairs.iter().try_for_each(|(key, value)| match key {
                Some(key) if **key != name && is_parameter(key) => {
                    Err(refused(&format!("has the member `{key}`, which is another parameter")))
                }
                _ => self.add(&encode(key.map_or(name, Text::as_str)), value),
            });
        }
        let items = pairs.iter().flat_map(|(key, value)| key.iter().copied().chain([value]));
        // An encoded comma differs from the separator. The other separators are encoded themselves.
        if let Some(taken) = taken.filter(|taken| items.clone().any(|item| item.contains(*taken))) {
            return Err(refused(&format!("has a value with its separator `{taken}`")));
        }
        self.add_encoded(&encode(name), &items.map(|item| encode(item)).collect::<Vec<_>>().join(separator))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::json;
    use crate::message::Limits;

    fn written(value: &str, style: Style, explode: Option<bool>) -> Result<String, String> {
        let limits = Limits::default();
        let (mut form, value) = (Form::new(&limits), json::read_text(value, &limits).unwrap());
        let added = form.add_styled("color", &value, ParameterStyle { style, explode }, &|name| name == "user");
        added.map(|()| form.text).map_err(|failure| failure.reason)
    }

    #[test]
    fn styles_match_the_examples_of_openapi() {
        let (array, object) = (r#"["blue","black"]"#, r#"{"R":100,"G":200}"#);
        for (style, explode, of_array, of_object) in [
            (Style::Form, None, "color=blue&color=black", "R=100&G=200"),
            (Style::Form, Some(false), "color=blue,black", "color=R,100,G,200"),
            (Style::SpaceDelimited, None, "color=blue%20black", "color=R%20100%20G%20200"),
            (Style::PipeDelimited, None, "color=blue%7Cblack", "color=R%7C100%7CG%7C200"),
            (Style::DeepObject, None, "color[0]=blue&color[1]=black", "color[R]=100&color[G]=200"),
        ] {
            assert_eq!(written(array, style, explode).as_deref(), Ok(of_array));
            assert_eq!(written(object, style, explode).as_deref(), Ok(of_object));
        }
    }

    #[test]
    fn a_value_never_becomes_two_or_another_parameter() {
        assert_eq!(written(r#"["a,b","c&d"]"#, Style::Form, Some(false)).as_deref(), Ok("color=a%2Cb,c%26d"));
        for (value, style) in [
            (r#"["a b"]"#, Style::SpaceDelimited),
            (r#"["a|b"]"#, Style::PipeDelimited),
            (r#"{"user":"admin"}"#, Style::Form),
            ("[[1]]", Style::Form),
            ("[null]", Style::Form),
        ] {
            assert!(written(value, style, None).is_err(), "{value}");
        }
    }
}
