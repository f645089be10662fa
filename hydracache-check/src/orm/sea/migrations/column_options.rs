//! Recognises the SQL that lets the database assign a column in each update.

use crate::schema::CURRENT_TIME;
use crate::source::{Source, read_text, strings_in};

/// `sql` is the text of a column's options.
pub(super) fn computes_column(sql: &str) -> bool {
    let sql = sql.to_lowercase().replace('(', " ( ");
    let words: Vec<_> = sql.split_whitespace().collect();
    // A whole statement may have the same words.
    if matches!(words[..], ["create" | "alter", ..]) {
        return false;
    }
    (0..words.len()).any(|at| match words[at..] {
        ["as", "(", "select", ..] => false,
        ["as", "(", ..]
        | ["as", _, "stored" | "virtual" | "persistent", ..]
        | ["always", "as"]
        | ["on", "update"] => true,
        ["always", "as", value, ..] => !value.starts_with("identity"),
        ["on", "update", value, ..] => {
            value.starts_with('{') || CURRENT_TIME.iter().any(|time| value.starts_with(time))
        }
        _ => false,
    })
}

/// Whether any string of the program could make an unknown option compute its column.
pub(super) fn has_computing_string(source: &Source) -> bool {
    source.files.iter().any(|file| {
        let Ok(Ok(tokens)) = read_text(&file.path).map(|text| text.parse()) else { return true };
        strings_in(tokens).iter().any(|string| computes_column(&string.value()) && !is_documentation(string))
    })
}

fn is_documentation(string: &syn::LitStr) -> bool {
    string.span().source_text().is_some_and(|text| text.starts_with('/'))
}
