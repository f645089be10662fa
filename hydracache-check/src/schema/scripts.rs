//! Applies the statements of a script, including those that its `DO` blocks and calls run.

use super::migrations::Script;
use super::{Place, Schema};
use crate::source::Unreadable;
use crate::tokens::{self, HOLE, STRING, Tokens, after, split_name};

/// A routine may call itself.
const MAX_NESTED_CALLS: usize = 4;

/// What Diesel's function of this name does on SQLite, where no migration defines it.
const DIESEL_HELPER: (&str, &str) = (
    "diesel_manage_updated_at",
    "execute 'create trigger set_updated_at before update on %s for each row set new.updated_at = now()'",
);

/// One statement of a script.
pub(super) struct Definition<'a> {
    pub(super) tokens: &'a Tokens,
    pub(super) words: &'a [&'a str],
    /// The text that the spans of the tokens refer to.
    pub(super) text: &'a str,
    pub(super) place: &'a Place,
    is_string: bool,
}

impl Definition<'_> {
    /// The position of the first word of `rest`, which ends where the statement does.
    pub(super) fn position_of(&self, rest: &[&str]) -> usize {
        self.words.len() - rest.len()
    }

    pub(super) fn text_of(&self, rest: &[&str]) -> &str {
        if rest.is_empty() {
            return "";
        }
        &self.text[self.tokens.span(self.position_of(rest)).start..self.tokens.range.end]
    }

    /// The content of the first string in `rest`.
    pub(super) fn first_string(&self, rest: &[&str]) -> Option<String> {
        let at = rest.iter().position(|word| *word == STRING)?;
        Some(self.tokens.string(self.position_of(rest) + at, self.text))
    }
}

impl Schema {
    /// Applies the statements that it understands.
    pub(crate) fn apply_sql(&mut self, sql: &str) {
        self.apply_script(&Script { file: "", line: 1, text: sql.to_owned(), is_string: true });
    }

    pub(super) fn apply_script(&mut self, script: &Script) {
        let mut place = Place { file: script.file.to_owned(), line: script.line };
        let mut counted = 0;
        for tokens in tokens::statements(&script.text) {
            place.line += script.text[counted..tokens.range.start].matches('\n').count();
            counted = tokens.range.start;
            let statement = Definition {
                tokens: &tokens,
                words: &tokens.words(),
                text: &script.text,
                place: &place,
                is_string: script.is_string,
            };
            match statement.words {
                _ if !tokens.is_balanced() => self.refuse(&statement),
                ["do", rest @ ..] => {
                    self.apply_block(&statement.first_string(rest).unwrap_or_default(), None, &statement, 0);
                }
                ["select" | "call", ..] => self.apply_calls(&statement, 0),
                words => self.apply(&statement, words).unwrap_or_else(|| self.refuse(&statement)),
            }
        }
    }

    /// Records a statement that is not understood. It fails the test if it may define a foreign key or a
    /// trigger.
    fn refuse(&mut self, statement: &Definition) {
        let Place { file, line } = statement.place.clone();
        let unreadable = Unreadable { file, line, what: "this statement does not parse".to_owned() };
        let text = statement.text_of(statement.words).to_lowercase();
        let has_key = text.contains("references") && (!statement.is_string || text.contains("table"));
        let has_body = ["begin", "execute", "each row"].iter().any(|sign| text.contains(sign));
        let has_trigger = if statement.is_string {
            begins_trigger(statement.words)
        } else {
            text.contains("create") && text.contains("trigger")
        };
        if has_key || (has_trigger && has_body) {
            self.unreadable.push(unreadable);
        } else if !statement.is_string {
            self.not_understood.push(unreadable);
        }
    }

    /// A migration may call a helper, as in `select add_timestamp_trigger('users')`.
    fn apply_calls(&mut self, statement: &Definition, depth: usize) {
        for at in 0..statement.words.len() {
            let [name, "(", arguments @ ..] = &statement.words[at..] else { continue };
            let mut bodies: Vec<_> = self.routines_named(name).map(|routine| routine.body.clone()).collect();
            if bodies.is_empty() && *name == DIESEL_HELPER.0 {
                bodies.push(DIESEL_HELPER.1.to_owned());
            }
            for body in bodies.iter().filter(|_| depth < MAX_NESTED_CALLS) {
                let table = self.table_in(statement, arguments);
                self.apply_block(body, table.as_deref(), statement, depth + 1);
            }
        }
    }

    /// The table whose name is the only argument of a call.
    fn table_in(&self, statement: &Definition, arguments: &[&str]) -> Option<String> {
        let ([STRING, ")", ..] | [STRING, ":", ":", _, ")", ..]) = arguments else { return None };
        let argument = tokens::statements(&statement.first_string(arguments)?).pop()?;
        let words = argument.words();
        let (table, _) = split_name(&words)?;
        self.knows(table).then(|| table.to_owned())
    }

    /// A block often adds a constraint under a condition. Each branch counts, so no `DROP` statement does.
    fn apply_block(&mut self, body: &str, table: Option<&str>, outer: &Definition, depth: usize) {
        let runs_strings = body.to_lowercase().contains("execute");
        for tokens in tokens::statements(body) {
            let statement = Definition { tokens: &tokens, words: &tokens.words(), text: body, ..*outer };
            if let Some(start) = statement.words.iter().position(|word| matches!(*word, "create" | "alter")) {
                self.apply(&statement, &statement.words[start..]).unwrap_or_else(|| self.refuse(&statement));
                continue;
            }
            self.apply_calls(&statement, depth);
            if let Some(mut sql) = built_sql(&statement).filter(|_| runs_strings) {
                if let Some(table) = table {
                    sql = sql.replace(" on {} ", &format!(" on \"{table}\" "));
                }
                // Many such statements are harmless, as `alter table {} owner to ..` is.
                self.apply_block(&sql, None, &Definition { is_string: true, ..*outer }, MAX_NESTED_CALLS);
            }
        }
    }
}

/// Tells SQL from a text such as "Create a trigger that executes the job".
fn begins_trigger(words: &[&str]) -> bool {
    let definition = after(words, &["create"]).and_then(|rest| after(rest, &["trigger"])).unwrap_or_default();
    definition.windows(2).any(|pair| {
        matches!(pair, ["insert" | "update" | "delete" | "truncate", "on" | "of"] | ["each", "row"])
    })
}

/// The SQL that begins with the first string of a statement, with a [`HOLE`] for each computed part.
fn built_sql(statement: &Definition) -> Option<String> {
    let string = |at| statement.tokens.string(at, statement.text).to_lowercase();
    let start = (0..statement.words.len()).find(|&at| {
        let is_string = statement.words[at] == STRING;
        is_string && matches!(string(at).split_whitespace().next(), Some("create" | "alter" | "drop"))
    })?;
    let mut sql = String::new();
    let mut at = start;
    for part in tokens::list(&statement.words[start..])[0].split(|word| *word == "|") {
        match part {
            [] => {}
            // PostgreSQL joins strings that follow each other.
            [STRING, ..] => (at..at + part.len())
                .take_while(|&at| statement.words[at] == STRING)
                .for_each(|at| sql.push_str(&string(at))),
            _ => sql.push_str(HOLE),
        }
        at += part.len() + 1;
    }
    Some(without_specifiers(&sql))
}

/// Replaces the `%I` and `%1$s` of PostgreSQL's `format`.
fn without_specifiers(sql: &str) -> String {
    let mut parts = sql.split('%');
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let kind = part.trim_start_matches(|sign: char| sign.is_ascii_digit() || sign == '$');
        plain.push_str(HOLE);
        plain.push_str(kind.strip_prefix(['i', 's', 'l']).unwrap_or(part));
    }
    plain.replace("{}\n", "{} \n")
}
