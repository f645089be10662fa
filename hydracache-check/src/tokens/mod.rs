//! Splits any text into SQL tokens and statements.
//!
//! Unlike the tokenizer of `sqlparser`, it needs no dialect and never fails. A fragment may end inside a
//! quote, and may have the placeholders of `format!`.
//!
//! `scanner.rs` finds the tokens, and `blocks.rs` tells which semicolons end a statement.

mod blocks;
mod scanner;

use std::ops::Range;

use self::blocks::Blocks;
use self::scanner::{Backslash, Scanner, Token};

/// A part of the text that is known only at run time.
pub(crate) const HOLE: &str = "{}";
pub(crate) const STRING: &str = "''";
const PARAMETER: &str = "?";
const OPEN_QUOTE: &str = "'";

/// One statement, without comments.
#[derive(Default)]
pub(crate) struct Tokens {
    /// Names and keywords are unquoted and in lower case. A string is `''`, and a parameter is `?`.
    words: Vec<String>,
    spans: Vec<Range<usize>>,
    pub(crate) range: Range<usize>,
    has_open_block: bool,
}

impl Tokens {
    /// The tokens, in a form that slice patterns can match.
    pub(crate) fn words(&self) -> Vec<&str> {
        self.words.iter().map(String::as_str).collect()
    }

    /// Where a word is in the text.
    pub(crate) fn span(&self, at: usize) -> Range<usize> {
        self.spans[at].clone()
    }

    /// The content of the string that the word at this position stands for.
    pub(crate) fn string(&self, at: usize, text: &str) -> String {
        let quoted = text[self.span(at)].trim_start_matches(['e', 'E']);
        match quoted.strip_prefix('$').and_then(|rest| rest.find('$')) {
            Some(tag) => quoted[tag + 2..quoted.len() - tag - 2].to_owned(),
            None => quoted[1..quoted.len() - 1].replace("''", "'"),
        }
    }

    /// Whether each quote, parenthesis and block is closed.
    pub(crate) fn is_balanced(&self) -> bool {
        let count = |token| self.words.iter().filter(|word| *word == token).count();
        count("(") == count(")") && count(OPEN_QUOTE) == 0 && !self.has_open_block
    }

    /// Counts the signs of a string that ends at the wrong quote, as `'Gull\'` does in `'Gull\'s Rest'`.
    fn misplaced_quotes(&self, text: &str) -> usize {
        let quoted = self.spans.iter().filter(|span| text[..span.end].ends_with(['\'', '"']));
        let before_word = quoted.filter(|span| text[span.end..].starts_with(char::is_alphanumeric));
        let after_word = self.spans.iter().filter(|span| {
            // A string may have a prefix, as in `N'..'` and `_utf8'..'`.
            let word = &text[span.start..span.end];
            word.len() > 2
                && word.starts_with(char::is_alphabetic)
                && text[span.end..].starts_with(['\'', '"'])
        });
        before_word.count() + after_word.count() + usize::from(!self.is_balanced())
    }
}

pub(crate) fn statements(text: &str) -> Vec<Tokens> {
    let standard = split(text, Backslash::Plain);
    if !text.contains("\\'") && !text.contains("\\\"") {
        return standard;
    }
    // A backslash escapes a quote only in MySQL. The wrong choice would turn statements into a string.
    let escaped = split(text, Backslash::Escapes);
    let mistakes = |all: &[Tokens]| all.iter().map(|tokens| tokens.misplaced_quotes(text)).sum::<usize>();
    if mistakes(&escaped) < mistakes(&standard) { escaped } else { standard }
}

fn split(text: &str, backslash: Backslash) -> Vec<Tokens> {
    let mut all = Vec::new();
    let mut current = Tokens::default();
    let mut blocks = Blocks::default();
    let mut scanner = Scanner::new(text, backslash);
    while let Some((token, span)) = scanner.next(&current.words) {
        match token {
            Token::Word(word) if word != ";" || blocks.is_open() => {
                // A quoted word is never a keyword.
                if word.len() == span.len() {
                    blocks.follow(&current.words, &word, scanner.rest());
                }
                if current.words.is_empty() {
                    current.range.start = span.start;
                }
                current.range.end = span.end;
                current.words.push(word);
                current.spans.push(span);
            }
            Token::Word(_) | Token::End => {
                let words = current.words();
                if words.first() == Some(&"copy") && after(&words, &["from", "stdin"]).is_some() {
                    scanner.skip_rows();
                }
                all.push(std::mem::take(&mut current));
                blocks = Blocks::default();
            }
        }
    }
    all.push(Tokens { has_open_block: blocks.is_open(), ..current });
    all.retain(|statement| !statement.words.is_empty());
    all
}

/// The position of the word that says what a `CREATE`, `ALTER` or `DROP` is about, if it is one of `kinds`.
pub(crate) fn position_of_kind(words: &[impl AsRef<str>], kinds: &[&str]) -> Option<usize> {
    let mut previous = "";
    // MySQL's `OR REPLACE ALGORITHM = .. DEFINER = a@b SQL SECURITY ..` may come first.
    for (at, word) in words.iter().map(AsRef::as_ref).enumerate().take(16) {
        if kinds.contains(&word) {
            return Some(at);
        }
        if matches!(word, "(" | "on" | "for" | "as" | "add") && previous != "current_user" {
            return None;
        }
        previous = word;
    }
    None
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
        | [_, ".", rest @ ..]
        | [_, HOLE, ".", rest @ ..] => split_name(rest),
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
            "(" | "[" => depth += 1,
            ")" | "]" if depth > 0 => depth -= 1,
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
