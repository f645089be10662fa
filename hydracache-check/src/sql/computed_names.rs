//! Fills in the computed names of tables: `{}_logs` stands for each table of the schema that it matches.

use std::ops::Range;

use crate::schema::Schema;
use crate::tokens::{self, HOLE};

/// Variants of the text in which each pattern is each of its tables once. All combinations would be too many,
/// and would add no table.
pub(super) fn with_tables(text: &str, schema: &Schema) -> Vec<String> {
    let patterns = if text.contains('{') { patterns(text, schema) } else { Vec::new() };
    let count = patterns.iter().map(|(_, tables)| tables.len()).max().unwrap_or(1);
    let mut variants = vec![text.to_owned(); count];
    for (span, tables) in patterns.iter().rev() {
        for (variant, table) in variants.iter_mut().zip(tables.iter().cycle()) {
            variant.replace_range(span.clone(), table);
        }
    }
    variants
}

/// Where each pattern is, and its tables. One that matches no table becomes a [`HOLE`].
fn patterns<'a>(text: &str, schema: &'a Schema) -> Vec<(Range<usize>, Vec<&'a str>)> {
    let mut patterns: Vec<(Range<usize>, _)> = Vec::new();
    for tokens in tokens::statements(text) {
        let words = tokens.words();
        for at in (0..words.len()).filter(|&at| is_before_table(&words[..at])) {
            let start = tokens.span(at).start;
            let start = start + usize::from(text[start..].starts_with(['"', '`']));
            let (parts, length) = split_pattern(&text[start..]);
            // In `from users{}`, the hole is a clause.
            let is_table = matches!(&parts[..], [name, end] if end.is_empty() && schema.knows(name));
            let is_inside_last = patterns.last().is_some_and(|(last, _)| start < last.end);
            let is_schema = text[start + length..].trim_start_matches(['"', '`']).starts_with('.');
            if parts.len() < 2 || parts.concat().is_empty() || is_table || is_inside_last || is_schema {
                continue;
            }
            let names = schema.tables.keys().chain(schema.views.keys()).map(String::as_str);
            let tables: Vec<_> = names.filter(|name| fits(name, &parts)).collect();
            patterns.push((start..start + length, if tables.is_empty() { vec![HOLE] } else { tables }));
        }
    }
    patterns
}

fn is_before_table(words: &[&str]) -> bool {
    match words {
        [before @ .., _, "."] => is_before_table(before),
        // Columns follow `on duplicate key update`.
        [] | [.., "key", "update"] | [.., "distinct", "from"] => false,
        [.., last] => matches!(*last, "from" | "join" | "into" | "update" | "only" | "truncate" | "table"),
    }
}

/// The parts around the holes of the name at the start of the text, and the name's length.
fn split_pattern(text: &str) -> (Vec<String>, usize) {
    let mut parts = Vec::new();
    let mut rest = text;
    loop {
        let after = rest.trim_start_matches(|letter: char| letter.is_alphanumeric() || letter == '_');
        parts.push(rest[..rest.len() - after.len()].to_lowercase());
        match after.strip_prefix('{').and_then(|inside| inside.split_once('}')) {
            Some((_, next)) => rest = next,
            None => return (parts, text.len() - after.len()),
        }
    }
}

fn fits(name: &str, parts: &[String]) -> bool {
    let [first, middle @ .., last] = parts else { return false };
    let inside = name.strip_prefix(&**first).and_then(|rest| rest.strip_suffix(&**last));
    middle.iter().fold(inside, |rest, part| Some(rest?.split_once(&**part)?.1)).is_some()
}
