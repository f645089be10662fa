//! Finds the next token. It skips comments, and the commands that `psql` and `mysql` run themselves.

use std::ops::Range;

use super::{HOLE, OPEN_QUOTE, PARAMETER, STRING};

pub(super) enum Token {
    Word(String),
    /// The client sends the statement here, even inside a block.
    End,
}

/// What it does before a quote.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Backslash {
    Plain,
    Escapes,
}

pub(super) struct Scanner<'a> {
    text: &'a str,
    at: usize,
    backslash: Backslash,
    /// What MySQL's `DELIMITER` has chosen, unless it is a semicolon.
    delimiter: Option<&'a str>,
    /// MySQL runs what is in `/*!50001 .. */`, and its dumps put each view and trigger there.
    is_in_versioned_comment: bool,
}

impl<'a> Scanner<'a> {
    pub(super) fn new(text: &'a str, backslash: Backslash) -> Self {
        Self { text, at: 0, backslash, delimiter: None, is_in_versioned_comment: false }
    }

    pub(super) fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    /// `before` has the words of the statement so far.
    pub(super) fn next(&mut self, before: &[String]) -> Option<(Token, Range<usize>)> {
        while let Some(length) = self.skip(before) {
            self.at += length;
        }
        let rest = self.rest();
        let (token, length) = match self.delimiter {
            _ if rest.is_empty() => return None,
            Some(delimiter) if rest.starts_with(delimiter) => (Token::End, delimiter.len()),
            // `\g`, `\gset` and `\gexec` stand for a semicolon in `psql`.
            _ if rest.starts_with("\\g") => (Token::End, length_of_line(rest)),
            _ => {
                let (word, length) = next_word(rest, self.backslash);
                (Token::Word(word), length)
            }
        };
        self.at += length;
        Some((token, self.at - length..self.at))
    }

    /// Skips the rows after `COPY .. FROM stdin`, whose quotes need not be in pairs.
    pub(super) fn skip_rows(&mut self) {
        self.at += through(self.rest(), 0, "\n\\.").unwrap_or(0);
    }

    /// The length of the white space, comment or command at this point.
    fn skip(&mut self, before: &[String]) -> Option<usize> {
        let is_first = before.is_empty();
        let rest = self.rest();
        Some(match rest.as_bytes() {
            [space, ..] if space.is_ascii_whitespace() => rest.len() - rest.trim_ascii_start().len(),
            [b'-', b'-', ..] => length_of_line(rest),
            [b'#', ..] if is_first || !self.is_at_operator() => length_of_line(rest),
            // No server has the version 999999. MariaDB's dumps hide a command for its client behind it.
            [b'/', b'*', b'!', ..] | [b'/', b'*', b'M', b'!', ..] if !rest.starts_with("/*M!999999") => {
                self.is_in_versioned_comment = true;
                let version = rest.split_once('!')?.1;
                rest.len() - version.trim_start_matches(|digit: char| digit.is_ascii_digit()).len()
            }
            [b'/', b'*', ..] => through(rest, 2, "*/").unwrap_or(rest.len()),
            [b'*', b'/', ..] if self.is_in_versioned_comment => {
                self.is_in_versioned_comment = false;
                2
            }
            // A command ends with its line, and has no semicolon.
            [b'\\', ..] if is_first => length_of_line(rest),
            _ if is_first && rest.get(..10).is_some_and(|start| start.eq_ignore_ascii_case("delimiter ")) => {
                let line = &rest[..length_of_line(rest)];
                self.delimiter = line.split_whitespace().nth(1).filter(|delimiter| *delimiter != ";");
                line.len()
            }
            _ => return None,
        })
    }

    /// `#` begins a comment in MySQL. PostgreSQL has the operators `#>`, `#-`, `#=` and `a#b`.
    fn is_at_operator(&self) -> bool {
        match self.rest().as_bytes() {
            [_, b' ', ..] | [_, b'-', b'-', ..] | [_, b'=', b'=', ..] => false,
            [_, b'>' | b'-' | b'=', ..] => true,
            _ => self.text[..self.at].ends_with(char::is_alphanumeric),
        }
    }
}

/// The token at the start of the text, and its length in bytes.
fn next_word(text: &str, backslash: Backslash) -> (String, usize) {
    let token = |word: &str, length| (word.to_owned(), length);
    let string = |length: Option<usize>| match length {
        Some(length) => token(STRING, length),
        None => token(OPEN_QUOTE, text.len()),
    };
    let name = |length: Option<usize>| match length {
        Some(length) if text[..length].contains('{') => token(HOLE, length),
        Some(length) => (text[1..length - 1].to_lowercase(), length),
        None => token(OPEN_QUOTE, 1),
    };
    match text.as_bytes() {
        [b'\'', ..] => string(length_of_quoted(text, backslash)),
        [b'e' | b'E', b'\'', ..] => {
            string(length_of_quoted(&text[1..], Backslash::Escapes).map(|length| length + 1))
        }
        [b'"', ..] => name(length_of_quoted(text, backslash)),
        [b'`', ..] => name(length_of_quoted(text, Backslash::Plain)),
        // SQLite quotes a name as `[name]`. An array may contain strings and other arrays.
        [b'[', b'A'..=b'Z' | b'a'..=b'z', ..] => match text[1..].find(['[', ']', '\'']) {
            Some(end) if text[1 + end..].starts_with(']') => name(Some(end + 2)),
            _ => token("[", 1),
        },
        [b'{', ..] => token(HOLE, through(text, 1, "}").unwrap_or(1)),
        [b'$' | b'?', ..] => {
            let length = 1 + length_of_word(&text[1..]);
            if text.starts_with('$') && text[length..].starts_with('$') {
                string(through(text, length + 1, &text[..=length]))
            } else {
                token(PARAMETER, length)
            }
        }
        _ => {
            let length = length_of_word(text).max(1);
            (text[..length].to_lowercase(), length)
        }
    }
}

/// The length of the text up to the end of the first `end` after `start`.
fn through(text: &str, start: usize, end: &str) -> Option<usize> {
    text[start..].find(end).map(|at| start + at + end.len())
}

fn length_of_line(text: &str) -> usize {
    through(text, 0, "\n").unwrap_or(text.len())
}

fn length_of_word(text: &str) -> usize {
    let is_in_word = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_' || !byte.is_ascii();
    text.bytes().take_while(is_in_word).count()
}

/// The text begins with its quote. A doubled quote does not end it.
fn length_of_quoted(text: &str, backslash: Backslash) -> Option<usize> {
    let bytes = text.as_bytes();
    let quote = bytes[0];
    let mut at = 1;
    loop {
        match *bytes.get(at)? {
            byte if byte == quote && bytes.get(at + 1) == Some(&quote) => at += 2,
            byte if byte == quote => return Some(at + 1),
            b'\\' if backslash == Backslash::Escapes => at += 2,
            _ => at += 1,
        }
    }
}
