//! Unsupported functions and variables of jq, with alternatives.

/// Returns the alternative to an unsupported function of jq.
pub(crate) fn function(name: &str) -> Option<&'static str> {
    Some(match name {
        "repeat" | "while" | "until" => "use `recurse(f; condition)`, count with `range(n)`, or iterate with `.[]`",
        "recurse_down" => "use `..`",
        "infinite" | "nan" => "numbers in a message are always finite: use `null` or a string instead",
        "env" | "getenv" => "add it below `values` in `trunkline.yaml`, and read `$values.name`",
        "input" | "inputs" | "input_line_number" | "input_filename" => "a mapping has one input: `.`",
        "halt" | "halt_error" => "use `error(\"why\")` to fail this message",
        "debug" | "stderr" => "use the `log` step of the route",
        "now" => "use `$message.received`",
        "localtime" => "name the time zone, as in `localtime(\"Europe/Vienna\")`",
        "strflocaltime" => "name the time zone, as in `strflocaltime(\"%F\"; \"Europe/Vienna\")`",
        "get_search_list" | "modulemeta" | "getsearchlist" => "share functions with `include \"name\";`",
        "scalb" | "scalbln" | "nearbyint" | "gamma" | "lgamma" | "tgamma" | "lgamma_r" | "frexp" | "ldexp" | "drem"
        | "nexttoward" | "nextafter" | "logb" | "modf" | "significand" | "j0" | "j1" | "y0" | "y1" => {
            "compute it outside the mapping"
        }
        "tobytes" | "SQL" | "tostream" | "fromstream" | "truncate_stream" => {
            "use the document itself: it is completely in memory"
        }
        _ => return None,
    })
}

/// Returns the alternative to an unsupported variable of jq.
pub(crate) fn variable(name: &str) -> Option<&'static str> {
    Some(match name {
        "ENV" => "add it below `values` in `trunkline.yaml`, and read `$values.name`",
        "__loc__" => "failures already include their position",
        "__prog_args" | "__prog_name" | "ARGS" | "named" => "a mapping has no command line: use `$headers` or `tables`",
        _ => return None,
    })
}
