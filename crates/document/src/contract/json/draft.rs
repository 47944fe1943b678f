//! The drafts of JSON Schema, and the keywords that only some of them have.

use std::ops::RangeInclusive;

use crate::message::Members;

/// A draft of JSON Schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Draft {
    Four,
    Six,
    Seven,
    Of2019,
    Of2020,
}

/// The keywords that have an effect only in some drafts.
const KEYWORDS: [(&[&str], RangeInclusive<Draft>); 7] = [
    (&["id"], Draft::Four..=Draft::Four),
    (&["additionalItems"], Draft::Four..=Draft::Of2019),
    (&["const", "contains", "propertyNames"], Draft::Six..=Draft::Of2020),
    (&["if", "then", "else"], Draft::Seven..=Draft::Of2020),
    (&["$recursiveAnchor", "$recursiveRef"], Draft::Of2019..=Draft::Of2019),
    (
        &[
            "dependentRequired",
            "dependentSchemas",
            "maxContains",
            "minContains",
            "unevaluatedItems",
            "unevaluatedProperties",
        ],
        Draft::Of2019..=Draft::Of2020,
    ),
    (&["$dynamicAnchor", "$dynamicRef", "prefixItems"], Draft::Of2020..=Draft::Of2020),
];

impl Draft {
    pub(crate) const ALL: [Self; 5] = [Self::Four, Self::Six, Self::Seven, Self::Of2019, Self::Of2020];

    /// Returns the draft that a `$schema` names. The scheme and a `#` at the end make no difference.
    pub(crate) fn named(uri: &str) -> Option<Self> {
        fn bare(uri: &str) -> &str {
            uri.split_once("://").map_or(uri, |(_, rest)| rest).trim_end_matches('#')
        }
        match bare(uri) {
            // This address meant the latest draft until it was retired after draft 7.
            "json-schema.org/schema" => Some(Self::Seven),
            "spec.openapis.org/oas/3.1/dialect/base" => Some(Self::Of2020),
            name => Self::ALL.into_iter().find(|draft| bare(draft.uri()) == name),
        }
    }

    /// Returns the draft that a schema declares.
    pub(crate) fn declared_by(schema: &Members) -> Option<Self> {
        Self::named(schema.get("$schema")?.as_str()?)
    }

    pub(crate) fn uri(self) -> &'static str {
        match self {
            Self::Four => "http://json-schema.org/draft-04/schema",
            Self::Six => "http://json-schema.org/draft-06/schema",
            Self::Seven => "http://json-schema.org/draft-07/schema",
            Self::Of2019 => "https://json-schema.org/draft/2019-09/schema",
            Self::Of2020 => "https://json-schema.org/draft/2020-12/schema",
        }
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Four => "draft 4",
            Self::Six => "draft 6",
            Self::Seven => "draft 7",
            Self::Of2019 => "draft 2019-09",
            Self::Of2020 => "draft 2020-12",
        }
    }

    /// Returns the keyword that gives a schema its URI.
    pub(crate) fn id_keyword(self) -> &'static str {
        if self == Self::Four { "id" } else { "$id" }
    }

    /// Returns whether the keywords beside a `$ref` have no effect.
    pub(crate) fn ignores_beside_references(self) -> bool {
        self <= Self::Seven
    }

    /// If a keyword has no effect in this draft, returns the latest draft in which it has one.
    pub(crate) fn other_draft_of(self, keyword: &str) -> Option<Self> {
        let (_, drafts) = KEYWORDS.iter().find(|(keywords, _)| keywords.contains(&keyword))?;
        (!drafts.contains(&self)).then(|| *drafts.end())
    }
}
