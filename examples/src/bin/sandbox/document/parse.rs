//! From text to a scenario, or to a mistake with its line. JSON is read as YAML.

use std::fmt;

use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_saphyr::Spanned;

use super::{Scenario, Step, lines, rules};

pub(crate) const MAX_BYTES: usize = 64 * 1024;

/// Aliases count with what they stand for.
const MAX_VALUES: usize = 10_000;

const NO_VALUE: &str = "a value is missing here; if a text contains a comma, put it in quotes";

/// Words of other caches, each with the action that does the same here.
const SYNONYMS: [(&str, &str); 4] =
    [("set", "put"), ("delete", "invalidate"), ("remove", "invalidate"), ("sleep", "advance")];

/// How a message of the parser begins, and the text that replaces it.
const CURES: [(&str, &str); 11] = [
    ("cannot deserialize null", NO_VALUE),
    ("invalid u", "a whole number is needed here, such as `3`"),
    ("invalid boolean", "`true` or `false` is needed here"),
    ("expected string", "a text is needed here; put it in quotes"),
    ("expected sequence", "a list is needed here, such as `[a, b]` or lines that begin with `-`"),
    ("expected mapping", "fields are needed here, such as `name: Mine` or `action: hang`"),
    ("duplicate mapping key", "this field is there twice; remove one"),
    ("while parsing a block", "this line does not fit those before it; check its indentation and quotes"),
    ("unexpected end of input", "the document ends too early; it needs `name` and `steps`"),
    ("recursion limit", "the values are nested too deeply; check the brackets"),
    ("recursive", "an alias stands inside the value that it names, which never ends; use `repeat`"),
];

#[derive(Debug)]
pub(crate) struct Mistake {
    pub(crate) line: u64,
    pub(crate) text: String,
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.text)
    }
}

impl std::error::Error for Mistake {}

/// Where the parts of a scenario are in its text.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Places {
    setup: Option<Spanned<IgnoredAny>>,
    steps: Vec<Spanned<IgnoredAny>>,
    assertions: Vec<Spanned<IgnoredAny>>,
    timeline_assertions: Vec<Spanned<IgnoredAny>>,
}

impl Scenario {
    pub(crate) fn parse(text: &str) -> Result<Self, Mistake> {
        if text.len() > MAX_BYTES {
            return Err(Mistake { line: 1, text: too_large() });
        }
        let yaml = as_yaml(text);
        if let Some(unclosed) = lines::unclosed_bracket(text)
            && read::<IgnoredAny>(&yaml).is_err()
        {
            return Err(unclosed);
        }
        let (mut scenario, places): (Self, Places) = (read(&yaml)?, read(&yaml)?);
        let lines = (scenario.steps.iter_mut().map(|step| &mut step.line))
            .chain(scenario.assertions.iter_mut().map(|assertion| &mut assertion.line))
            .chain(scenario.timeline_assertions.iter_mut().map(|assertion| &mut assertion.line));
        let found = places.steps.iter().chain(&places.assertions).chain(&places.timeline_assertions);
        for (line, place) in lines.zip(found) {
            *line = place.referenced.line();
        }
        rules::check(&scenario, places.setup.map_or(1, |place| place.referenced.line()))
            .map_err(|mistake| lines::at_its_field(mistake, text))?;
        scenario.steps.iter_mut().for_each(Step::expand);
        Ok(Self { text: text.to_owned(), ..scenario })
    }
}

/// JSON allows some characters in its strings that YAML wants escaped.
fn as_yaml(text: &str) -> String {
    if serde_json::from_str::<IgnoredAny>(text).is_err() {
        return text.to_owned();
    }
    let escape = |letter| match letter {
        '\u{7f}'..='\u{9f}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}' => format!("\\u{:04x}", u32::from(letter)),
        _ => letter.to_string(),
    };
    text.chars().map(escape).collect()
}

fn too_large() -> String {
    let (size, steps) = (MAX_BYTES / 1024, rules::MAX_STEPS);
    format!("a scenario has at most {size} KiB, {steps} steps and {MAX_VALUES} values; split this one")
}

fn read<T: DeserializeOwned>(text: &str) -> Result<T, Mistake> {
    let budget = serde_saphyr::budget! { max_nodes: MAX_VALUES, max_total_scalar_bytes: 2 * MAX_BYTES };
    serde_saphyr::from_str_with_options(text, serde_saphyr::options! { budget: budget }).map_err(|error| {
        let line = error.location().map_or(1, |place| place.line().max(1));
        let message = error.without_snippet().to_string();
        Mistake { line, text: reword(message.rsplit_once(" at line ").map_or(&message, |(text, _)| text)) }
    })
}

/// Turns a message of the parser into one that says what to do.
fn reword(message: &str) -> String {
    if message.contains("budget") {
        return too_large();
    }
    if let Some((_, cure)) = CURES.iter().find(|(start, _)| message.starts_with(start)) {
        return (*cure).to_owned();
    }
    let suggestion = || {
        let (what, rest) = message.strip_prefix("unknown ")?.split_once(" `")?;
        let (found, known) = rest.rsplit_once("`, expected ")?;
        let known = known.trim_start_matches("one of ").split(", ").map(|name| name.trim_matches('`'));
        Some(unknown(if what == "field" { what } else { "word" }, found, known))
    };
    suggestion().unwrap_or_else(|| message.to_owned())
}

/// The message for a name that does not exist, with the one that was probably meant.
pub(crate) fn unknown(what: &str, found: &str, known: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let found: String = found.chars().take(60).collect();
    let known: Vec<_> = known.into_iter().map(|name| name.as_ref().to_owned()).collect();
    let lowercase = found.to_lowercase();
    let synonym =
        SYNONYMS.iter().find(|(word, own)| *word == lowercase && known.iter().any(|name| name == own));
    let meant = synonym.map_or(lowercase.as_str(), |(_, own)| own);
    match known.iter().map(|name| (strsim::damerau_levenshtein(meant, &name.to_lowercase()), name)).min() {
        Some((distance, name)) if distance <= name.len().max(meant.len()) / 3 => {
            format!("unknown {what} `{found}`; did you mean `{name}`?")
        }
        Some(_) => format!("unknown {what} `{found}`; use one of {}", known.join(", ")),
        None => format!("unknown {what} `{found}`; there is none here"),
    }
}
