//! All diagnostic codes with a one-line description each. The reference page is generated from [`ALL`].

macro_rules! codes {
    ($($name:ident = $code:literal, $meaning:literal;)*) => {
        $(#[doc = $meaning] pub const $name: &str = $code;)*
        /// The code and description of every diagnostic.
        pub const ALL: &[(&str, &str)] = &[$(($code, $meaning)),*];
    };
}

codes! {
    // 1xx: YAML syntax, keys and values
    YAML_SYNTAX = "TL101", "The file is not well-formed YAML.";
    YAML_UNKNOWN_KEY = "TL102", "A key is unknown in this kind of file.";
    YAML_DUPLICATE_KEY = "TL103", "A map has the same key twice.";
    YAML_WRONG_TYPE = "TL104", "A value has the wrong type.";
    YAML_MISSING_KEY = "TL105", "A required key is missing.";
    FILE_UNREADABLE = "TL106", "A file cannot be read or is not UTF-8.";
    FILE_NAME = "TL107", "The name of a file is not valid.";
    VALUE_INVALID = "TL108", "A value has the right type but is not valid, for example a duration, size, name or URI.";
    // 2xx: contracts
    CONTRACT_UNKNOWN = "TL201", "No contract has this name.";
    CONTRACT_ROOT = "TL202", "The contract does not define this root element or JSON Pointer.";
    CONTRACT_SYNTAX = "TL203", "A schema file is not well-formed JSON, YAML or XML.";
    CONTRACT_INVALID = "TL204", "A schema violates the specification of JSON Schema or XSD.";
    CONTRACT_REFERENCE = "TL205", "A reference (`$ref`, `schemaLocation`) does not resolve inside `schemas/`.";
    CONTRACT_KEYWORD = "TL206", "A keyword or a format in a schema has no effect, for example because it is misspelled.";
    CONTRACT_AMBIGUOUS = "TL207", "A contract name matches more than one file.";
    CONTRACT_UNSUPPORTED = "TL208", "A schema uses a construct that cannot be converted exactly.";
    // 3xx: mappings
    MAPPING_SYNTAX = "TL301", "A jq program has a syntax error.";
    MAPPING_UNKNOWN = "TL302", "A jq program uses an unknown function or variable.";
    MAPPING_REFUSED = "TL303", "A jq program uses a part of jq that mappings do not support.";
    MAPPING_REGEX = "TL304", "A regular expression is not valid or not constant.";
    MAPPING_TABLE = "TL305", "A mapping uses a table that the transform does not define.";
    TRANSFORM_UNKNOWN = "TL306", "No transform has this name.";
    MAPPING_PATH = "TL307", "A mapping reads a path that no document of its contract has.";
    MAPPING_KEY = "TL308", "A mapping creates a member that its target contract does not define.";
    MAPPING_REQUIRED = "TL309", "A mapping omits a member that its target contract requires.";
    MAPPING_TYPE = "TL310", "A value in a mapping always has the wrong type or content, or a condition is never true.";
    MAPPING_UNSURE = "TL311", "The result of a mapping may violate its contract. Only `check --strict` reports this.";
    MAPPING_LACKING = "TL312", "A mapping fails for valid documents without an optional member.";
    // 4xx: routes
    STEP_UNKNOWN = "TL401", "Trunkline has no step with this name.";
    STEP_SHAPE = "TL402", "A step is not exactly one pattern with its settings and an optional `id`.";
    STEP_ID_DUPLICATE = "TL403", "Two steps of a route have the same id.";
    STEP_UNREACHABLE = "TL404", "No message can reach a step.";
    CONTRACT_MISMATCH = "TL405", "A step expects a different contract than that of the documents that reach it.";
    REPLY_MISPLACED = "TL406", "The route cannot send the reply.";
    ROUTE_EMPTY = "TL407", "A route does nothing with its messages.";
    ROUTE_SOURCE_SHARED = "TL408", "Two routes consume from the same queue, or take the same items from a source.";
    ENDPOINT_UNKNOWN = "TL409", "Trunkline has no endpoint with this name.";
    UNUSED = "TL410", "A definition is never used.";
    STORE_MISSING = "TL411", "A step needs a store, but the settings define none.";
    TEST_ROUTE = "TL412", "A test file has no matching route.";
    TEST_PARTICIPANT = "TL413", "A test refers to an unknown step or participant, or gives it impossible behavior.";
    STEPS_UNKNOWN = "TL414", "No file defines steps with this name.";
    HTTP_UNKNOWN = "TL415", "The settings have no HTTP listener, caller, target or stream with this name.";
    HTTP_PATH_SHARED = "TL416", "Two routes have the same HTTP method and path.";
    HTTP_TIMEOUT = "TL417", "An HTTP caller can stop waiting before the route is done.";
    HTTP_REPEATED = "TL418", "A crash can repeat a request that must not be repeated.";
    HTTP_CALLER_REFUSED = "TL419", "A route cannot identify one of its callers. `run` starts and refuses that caller.";
    CURSOR_EARLY = "TL420", "A scheduled route saves its state before its sends are confirmed.";
    // 5xx: settings
    SECRET_UNRESOLVED = "TL501", "A secret cannot be resolved.";
    SETTING_INVALID = "TL502", "A setting is not valid.";
    PROJECT_EMPTY = "TL503", "The folder contains no routes.";
    SETTING_IGNORED = "TL504", "A setting has no effect, or not the effect that it describes.";
    SETTING_RISKY = "TL505", "A caller can accept tokens that are not meant as a login.";
}
