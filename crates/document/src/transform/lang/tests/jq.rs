//! Compares our outputs with those of jq 1.8, for dates, strings and regular expressions.
//!
//! The generated programs avoid only the differences that the reference lists.

use std::process::Command;

use fastrand::Rng;

use crate::transform::lang::*;

use super::{json, run, written};

/// Programs with the output that jq has for them.
pub(super) const RECORDED: &[(&str, &str)] = &[
    (r#""99991231" | strptime("%Y%m%d") | strftime("%F")"#, r#""9999-12-31""#),
    (r#""9999-12-31T23:59:59Z" | fromdate | todate"#, r#""9999-12-31T23:59:59Z""#),
    (r#""0001-01-01T00:00:00Z" | fromdate"#, "-62135596800"),
    (r#""2031-04-09T08:15:00+00:00" | strptime("%Y-%m-%dT%H:%M:%S%z") | mktime"#, "1933488900"),
    (r#""Wed, 09 Apr 2031 08:15:00 GMT" | strptime("%a, %d %b %Y %H:%M:%S %Z") | mktime"#, "1933488900"),
    (r#""081500" | strptime("%H%M%S") | [., strftime("%T")]"#, r#"[[1900,0,0,8,15,0,8,367],"08:15:00"]"#),
    (r#""2031-04-09" | strptime("%F") | todate"#, r#""2031-04-09T00:00:00Z""#),
    (r#""2031-04-09" | strptime("%F") | .[2] += 30 | .[1] -= 12 | mktime | strftime("%F")"#, r#""2030-05-09""#),
    (r#"1933488900 | strftime("%x|%c|%-d|%^a|%5k")"#, r#""04/09/31|Wed Apr  9 08:15:00 2031|9|WED|    8""#),
    (r#""Müller-Lüd" | gsub("[^[:alnum:]]"; "")"#, r#""MüllerLüd""#),
    (r#""<b>plan b" | gsub("\\<b\\>"; "")"#, r#""plan b""#),
    (r#""Hello {name}" | gsub("{name}"; "Ann")"#, r#""Hello Ann""#),
    (r#""1234567" | gsub("(?<=\\d)(?=(\\d{3})+$)"; ",")"#, r#""1,234,567""#),
    (r#""a[b]-c" | [scan("[[\\]\\w-]+")]"#, r#"["a[b]-c"]"#),
    (r#""abb" | [test("(.)\\1"), test("(?<x>a)\\k<x>"), test("b++b")]"#, "[true,false,false]"),
    (r#""aab" | [gsub("a*"; "-"), gsub("a"; "1", "2"), gsub("a"; null)]"#, r#"["--b-","11b","22b","b"]"#),
    (r#""4711" | [("0" * (10 - length)) + ., "0" * (4 - length), "0" * (3 - length)]"#, r#"["0000004711","",null]"#),
    ("{id: 1, parts: [{id: 2, parts: [{id: 3}]}, {id: 4}]} | [recurse(.parts[]?) | .id]", "[1,2,3,4]"),
    ("0 | [recurse(. + 1; . < 1000)] | length", "1000"),
    ("{n: 1, a: {n: 2}} | recurse(.a; . != null).n += 1", r#"{"n":2,"a":{"n":3}}"#),
    ("[try (1 | recurse(if . == 1 then 2, error(0) else empty end)) catch .]", "[1,2,0]"),
];

/// Returns the outputs of jq as an array, or `None` if it fails.
fn jq(program: &str) -> Option<Value> {
    let path = std::env::var("TRUNKLINE_TEST_JQ").expect("`make jq-differential` sets TRUNKLINE_TEST_JQ");
    let output =
        Command::new(path).env("LC_ALL", "C").args(["-nc", &format!("[{program}]")]).output().expect("jq runs");
    output.status.success().then(|| json(&String::from_utf8_lossy(&output.stdout)))
}

fn pick<'a>(rng: &mut Rng, choices: &'a str) -> &'a str {
    rng.choice(choices.split("  ").collect::<Vec<_>>()).expect("has choices")
}

fn several(rng: &mut Rng, most: usize, mut one: impl FnMut(&mut Rng) -> String) -> String {
    (0..rng.usize(1..=most)).map(|_| one(rng)).collect()
}

fn quoted(text: &str) -> String {
    written(&Value::from(text))
}

fn date(rng: &mut Rng) -> String {
    let second = rng.i64(-30_000_000_000..253_000_000_000);
    match rng.u8(..4) {
        0 => {
            let format = several(rng, 4, |rng| {
                let letter = char::from(*rng.choice(b"aAbBcCdDeFgGhHIjklmMnpPrRsStTuUVwWxXyY%i").expect("has letters"));
                let flags = if letter == 'i' { "" } else { pick(rng, "      -  _  0  ^  #  7  _6  -6  012") };
                format!("%{flags}{letter}{}", pick(rng, "  /  ä"))
            });
            format!("{second} | strftime({}), strftime(\"%z %Ey %Od\")", quoted(&format))
        }
        1 => {
            let parts = [1500..9000, -30..30, -400..400, -50..50, -99..99, -99..99].map(|range| rng.i32(range));
            format!("{:?} | mktime, todate, (mktime | gmtime)", &parts[..rng.usize(1..=6)])
        }
        _ => {
            let days =
                "%F  %D  %Y%m%d  %e %B %Y  %d.%m.%C%y  %a %b %d %Y  %Y-%j  %Y %U %w  %Y %W %A  %Y-%m  %Y  %-d/%-m/%Y  ";
            let times = "%T  %R  %r  %H%M%S  %l:%M %p  %k  %T%z  %T %Z  ";
            let format = match rng.u8(..12) {
                0 => "%c".to_owned(),
                _ => format!("{} {}", pick(rng, days), pick(rng, times)),
            };
            let change = pick(rng, r#".  .  .  ascii_upcase  " " + .  . + "x"  . + " x"  .[:-1]"#);
            format!("{second} | strftime({0}) | {change} | strptime({0})", quoted(&format))
        }
    }
}

fn pattern(rng: &mut Rng, depth: u8) -> String {
    several(rng, 3, |rng| {
        let characters = r"a  b  ü  Ü  1  -  ]  }  {  {a}  {,1}  .  \.  \<  \-  \x61  \t  \Qa.\E  \d  \D  \w  \W  \s  \S  \p{Lu}  \P{L}  \p{Alpha}  \p{^Digit}";
        let members = r"a  a-c  ü  1  .  [  \]  &  ~  \d  \w  \s  \p{L}  [:alpha:]  [:alnum:]  [:punct:]  [:space:]  [:^digit:]  [:graph:]";
        let atom = match rng.u8(..if depth == 0 { 6 } else { 9 }) {
            0..3 => pick(rng, characters).to_owned(),
            3 | 4 => {
                let members = several(rng, 2, |rng| pick(rng, members).to_owned());
                format!("[{}{members}{}]", pick(rng, "  ^  ]"), pick(rng, "  -"))
            }
            5 => return pick(rng, r"^  $  \b  \B  \A  \z  \Z  (?<=a)  (?<![ab1])  (?<=\s|ü)  (?#c)").to_owned(),
            6 => return format!("({}{})", pick(rng, "?=  ?!"), pattern(rng, 0)),
            _ => {
                let (kind, one, other) = (pick(rng, "  ?:  ?<n>  ?i:  ?>"), pattern(rng, depth - 1), pattern(rng, 0));
                // jq refuses to repeat a plain group of assertions.
                return format!("({kind}{one}|{other}){}", if kind == "?:" { "" } else { pick(rng, "  ?") });
            }
        };
        atom + pick(rng, "        *  +  ?  *?  +?  {2}  {1,2}  {1,}  ++")
    })
}

fn text(rng: &mut Rng, choices: &str) -> String {
    quoted(&several(rng, 8, |rng| pick(rng, choices).replace('_', " ")))
}

fn search(rng: &mut Rng) -> String {
    let (pattern, flags) = (quoted(&pattern(rng, 2)), pick(rng, r#"null  null  "i"  "x""#));
    let ascii = "a  a  b  A  1  -  _  .  ]  [  {  }  <  &  \t";
    // After an empty match, jq continues in the middle of a character.
    let (all, ascii) = (text(rng, &format!("{ascii}  ü  Ü  €  ٣")), text(rng, ascii));
    match rng.u8(..4) {
        0 => format!("{all} | test({pattern}; {flags}), sub({pattern}; \"#\"; {flags})"),
        1 => format!("{all} | match({pattern}; {flags})"),
        2 => format!("{ascii} | gsub({pattern}; \"<\\(.n)>\"; {flags})"),
        _ => format!("{ascii} | [scan({pattern}; {flags})], split({pattern}; {flags})"),
    }
}

fn string(rng: &mut Rng) -> String {
    let (whole, part) = (text(rng, "a  b  ü  Ü  _  ,  €  😀  \"  %  \t"), quoted(pick(rng, "a  ü  ,  ab")));
    let functions = r#"ltrimstr(P)  rtrimstr(P)  split(P)  indices(P)  rindex(P)  contains(P)  . / P  trim  explode  .[1:-1]  ascii_upcase  utf8bytelength  @uri  @base64 | @base64d  @sh  [.] | @csv, @tsv  tojson  "\(.)" * (length - 2)"#;
    format!("{whole} | {}", pick(rng, functions).replace('P', &part))
}

#[test]
fn recorded_programs_give_the_output_of_jq() {
    for (program, output) in RECORDED {
        assert_eq!(run(program, "null").as_deref(), Ok(*output), "{program}");
    }
}

#[test]
#[ignore = "needs jq 1.8: make jq-differential"]
fn generated_programs_agree_with_jq() {
    let (mut rng, mut different) = (Rng::with_seed(1), Vec::new());
    let generated = [date, search, date, search, string].repeat(2000).into_iter().map(|generate| generate(&mut rng));
    for program in RECORDED.iter().map(|(program, _)| (*program).to_owned()).chain(generated) {
        let compiled = Program::compile(&program, &[], &Tables::new()).map_err(|errors| format!("{errors:?}"));
        let ours =
            compiled.and_then(|one| one.run(&Value::Null, &[], &Limits::default()).map_err(|error| error.message));
        let (ours, theirs) = (ours.map(Value::array), jq(&program));
        let is_listed = ours.as_ref().is_err_and(|error| error.contains("no such day"));
        if ours.as_ref().ok() != theirs.as_ref() && !is_listed {
            different.push(format!(
                "{program}\n  ours {:?}\n  jq   {:?}",
                ours.map(|one| written(&one)),
                theirs.map(|one| written(&one))
            ));
        }
    }
    assert!(different.is_empty(), "{} differ:\n{}", different.len(), different.join("\n"));
}
