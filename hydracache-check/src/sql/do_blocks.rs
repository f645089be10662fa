//! What a `DO` block in the program changes.

use super::routine_bodies;
use crate::model::effects::{Doubt, Names, Statement};
use crate::schema::Schema;
use crate::tokens::{self, STRING, Tokens, after};

/// A program often prepares its schema in a block. As outside a block, those statements are no writes.
const DEFINITIONS: [&str; 5] = ["create", "alter", "drop", "grant", "revoke"];

pub(super) fn read(block: &Tokens, text: &str, schema: &Schema) -> Statement {
    let unknown =
        |reason: &str| Doubt::Write { what: format!("in its `DO` block, {reason}"), tables: Names::new() };
    let words = block.words();
    let mut statement = Statement::default();
    if let Some([language, ..]) = after(&words, &["language"])
        && !matches!(*language, "plpgsql" | STRING)
    {
        statement.doubts.push(unknown(&format!("the language is `{language}`")));
        return statement;
    }
    let code = first_string(block, text).unwrap_or_default();
    for tokens in tokens::statements(&code).iter().filter(|tokens| !is_definition(tokens, &code)) {
        let body = routine_bodies::read_block(&code[tokens.range.clone()], schema);
        statement.changes.extend(body.changes);
        statement.doubts.extend(body.doubts.into_iter().map(|doubt| match doubt {
            // A block has no name for `allow_trigger`, unlike the routines that it calls.
            Doubt::Trigger { name, what, .. } if name.is_empty() => unknown(&what),
            other => other,
        }));
    }
    statement
}

fn is_definition(tokens: &Tokens, code: &str) -> bool {
    let words = tokens.words();
    let executed = first_string(tokens, code).filter(|_| words.contains(&"execute")).unwrap_or_default();
    let verb = executed.split_whitespace().next().unwrap_or_default().to_lowercase();
    DEFINITIONS.iter().any(|definition| words.contains(definition) || verb == *definition)
}

/// A condition before an `EXECUTE` may have strings too.
fn first_string(tokens: &Tokens, text: &str) -> Option<String> {
    let words = tokens.words();
    let start = words.iter().position(|word| *word == "execute").unwrap_or(0);
    (start..words.len()).find(|&at| words[at] == STRING).map(|at| tokens.string(at, text))
}
