//! Splits any text into SQL tokens and statements.
//!
//! Unlike the tokenizer of `sqlparser`, it needs no dialect and never fails. A fragment may end inside a
//! quote, and may have the placeholders of `format!`.

use std::ops::Range;

/// A part of the text that is known only at run time.
pub(crate) const HOLE: &str = "{}";
const STRING: &str = "''";
const PARAMETER: &str = "?";
const OPEN_QUOTE: &str = "'";

/// One statement, without comments.
#[derive(Default)]
pub(crate) struct Tokens {
    /// Names and keywords are unquoted and in lower case. A string is `''`, and a parameter is `?`.
    words: Vec<String>,
    pub(crate) range: Range<usize>,
}

impl Tokens {
    /// The tokens, in a form that slice patterns can match.
    pub(crate) fn words(&self) -> Vec<&str> {
        self.words.iter().map(String::as_str).collect()
    }

    /// Whether each quote and parenthesis is closed.
    pub(crate) fn is_balanced(&self) -> bool {
        let count = |token| self.words.iter().filter(|word| *word == token).count();
        count("(") == count(")") && count(OPEN_QUOTE) == 0
    }
}

pub(crate) fn statements(text: &str) -> Vec<Tokens> {
    let standard = split(text, false);
    // MySQL escapes a quote with a backslash.
    if text.contains("\\'") && !standard.iter().all(Tokens::is_balanced) {
        split(text, true)
    } else {
        standard
    }
}

fn split(text: &str, has_escapes: bool) -> Vec<Tokens> {
    let mut all = Vec::new();
    let mut current = Tokens::default();
    // The body of a trigger or procedure has its own semicolons.
    let mut open_blocks = 0;
    let mut end = 0;
    while end < text.len() {
        let start = end;
        let (token, length) = next_token(&text[start..], has_escapes);
        end += length;
        let Some(token) = token else { continue };
        if token == ";" && open_blocks <= 0 {
            all.push(std::mem::take(&mut current));
            open_blocks = 0;
            continue;
        }
        open_blocks += opened_blocks(&current.words, &token);
        if current.words.is_empty() {
            current.range.start = start;
        }
        current.range.end = end;
        current.words.push(token);
    }
    all.push(current);
    all.retain(|statement| !statement.words.is_empty());
    all
}

fn opened_blocks(before: &[String], token: &str) -> i32 {
    let opened = match (before.last().map(String::as_str), token) {
        (Some("end"), "case") | (Some("."), _) => return 0,
        // `end if` closes nothing that was counted.
        (_, "begin" | "case") | (Some("end"), "if" | "loop" | "while" | "repeat") => 1,
        (_, "end") => -1,
        _ => return 0,
    };
    let mut head = before.iter().take(8).take_while(|word| *word != "(");
    if head.any(|word| matches!(&**word, "trigger" | "procedure" | "function")) { opened } else { 0 }
}

/// The token at the start of the text, and its length in bytes. White space and comments give no token.
fn next_token(text: &str, has_escapes: bool) -> (Option<String>, usize) {
    let through = |start: usize, end: &str| text[start..].find(end).map(|at| start + at + end.len());
    let token = |word: &str, length| (Some(word.to_owned()), length);
    match text.as_bytes() {
        [space, ..] if space.is_ascii_whitespace() => (None, text.len() - text.trim_ascii_start().len()),
        [b'-', b'-', ..] | [b'#', b' ', ..] => (None, through(2, "\n").unwrap_or(text.len())),
        [b'/', b'*', ..] => (None, through(2, "*/").unwrap_or(text.len())),
        [b'\'', ..] => match length_of_string(text, has_escapes) {
            Some(length) => token(STRING, length),
            None => token(OPEN_QUOTE, text.len()),
        },
        [b'"' | b'`', ..] | [b'[', b'A'..=b'Z' | b'a'..=b'z', ..] => {
            match through(1, if text.starts_with('[') { "]" } else { &text[..1] }) {
                Some(length) if text[..length].contains('{') => token(HOLE, length),
                Some(length) => (Some(text[1..length - 1].to_lowercase()), length),
                None => token(OPEN_QUOTE, 1),
            }
        }
        [b'{', ..] => token(HOLE, through(1, "}").unwrap_or(1)),
        [b'$' | b'?', ..] => {
            let length = 1 + length_of_word(&text[1..]);
            if !text[length..].starts_with('$') {
                return token(PARAMETER, length);
            }
            match through(length + 1, &text[..=length]) {
                Some(length) => token(STRING, length),
                None => token(OPEN_QUOTE, text.len()),
            }
        }
        _ => {
            let length = length_of_word(text).max(1);
            (Some(text[..length].to_lowercase()), length)
        }
    }
}

fn length_of_word(text: &str) -> usize {
    let end = text
        .bytes()
        .position(|byte| !matches!(byte, b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'_' | 0x80..));
    end.unwrap_or(text.len())
}

fn length_of_string(text: &str, has_escapes: bool) -> Option<usize> {
    let mut at = 1;
    loop {
        match text.as_bytes().get(at)? {
            b'\'' => return Some(at + 1),
            b'\\' if has_escapes => at += 2,
            _ => at += 1,
        }
    }
}

pub(crate) fn is_name(word: &str) -> bool {
    word.starts_with(|first: char| first.is_alphabetic() || first == '_')
}

/// The name at the start of the tokens, without its schema, and the tokens after it. It may be a [`HOLE`].
pub(crate) fn split_name<'a>(words: &'a [&'a str]) -> Option<(&'a str, &'a [&'a str])> {
    match words {
        ["if", "not", "exists", rest @ ..]
        | ["if", "exists", rest @ ..]
        | ["only", rest @ ..]
        | [_, ".", rest @ ..] => split_name(rest),
        [name, HOLE, rest @ ..] if name.ends_with('_') => Some((HOLE, rest)),
        [name, rest @ ..] if is_name(name) || *name == HOLE => Some((name, rest)),
        _ => None,
    }
}

/// The elements of a list with commas. It ends at the first parenthesis that it has not opened.
pub(crate) fn list<'a>(words: &'a [&'a str]) -> Vec<&'a [&'a str]> {
    let mut elements = Vec::new();
    let mut start = 0;
    let mut depth = 0;
    for (at, word) in words.iter().enumerate() {
        match *word {
            "," | ")" if depth == 0 => {
                elements.push(&words[start..at]);
                if *word == ")" {
                    return elements;
                }
                start = at + 1;
            }
            "(" => depth += 1,
            ")" => depth -= 1,
            _ => {}
        }
    }
    elements.push(&words[start..]);
    elements
}

/// The tokens after the first occurrence of a phrase.
pub(crate) fn after<'a>(words: &'a [&'a str], phrase: &[&str]) -> Option<&'a [&'a str]> {
    let at = words.windows(phrase.len()).position(|window| window == phrase)?;
    Some(&words[at + phrase.len()..])
}
