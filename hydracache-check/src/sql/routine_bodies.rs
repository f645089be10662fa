//! What the body of a trigger, function or procedure changes.
//!
//! Each database has its own language for them. So this looks only for the writes, assignments and calls in a
//! body, and counts each of them in whichever branch it is.

use std::collections::BTreeSet;

use super::{Bound, read_whole};
use crate::model::effects::{ALL, Change, Doubt, Kind, Names, Statement};
use crate::schema::{Code, Place, Schema, Trigger};
use crate::tokens::{self, HOLE, Tokens, is_name, list, split_name};

/// The words after which a statement of a body begins.
const OPENERS: [&str; 10] = ["", ";", "begin", "then", "else", "loop", "do", "atomic", "also", "instead"];

/// PostgreSQL's own trigger functions that set the column in their first argument.
const SETTERS: [&str; 5] = [
    "moddatetime",
    "insert_username",
    "autoinc",
    "tsvector_update_trigger",
    "tsvector_update_trigger_column",
];

/// PostgreSQL's own functions that are run for their effect, but change no table. So are those with `pg_`.
const HARMLESS: [&str; 5] =
    ["suppress_redundant_updates_trigger", "lo_manage", "set_config", "setval", "nextval"];

#[derive(Default)]
pub(crate) struct Body {
    pub(crate) changes: Vec<Change>,
    /// The columns that it assigns in the row that is being written.
    pub(crate) assigned: Names,
    /// The columns that it updates in that row with a statement, which fires triggers again.
    pub(crate) updated: Names,
    pub(crate) doubts: Vec<Doubt>,
}

struct Reader<'a> {
    schema: &'a Schema,
    trigger: Option<&'a Trigger>,
    body: Body,
    /// The routines that were read. They may call each other.
    called: BTreeSet<String>,
}

/// The trigger or routine that is being read.
#[derive(Clone, Copy)]
struct Owner<'a> {
    name: &'a str,
    place: &'a Place,
    /// Whether `NEW` is the written row there. In a helper or after the write, it is not.
    has_row: bool,
}

pub(crate) fn read_trigger(trigger: &Trigger, schema: &Schema) -> Body {
    let mut reader =
        Reader { schema, trigger: Some(trigger), body: Body::default(), called: BTreeSet::new() };
    let owner = Owner { name: &trigger.name, place: &trigger.place, has_row: true };
    match &trigger.code {
        Code::Body(text) => reader.read(text, owner),
        Code::Function { name, first_argument: Some(column) } if SETTERS.contains(&&**name) => {
            reader.body.assigned.insert(column.clone());
        }
        Code::Function { name, .. } => {
            reader.require(name, owner);
            reader.call(name);
        }
    }
    reader.into_body(&format!("{} {}", trigger.kind, trigger.name))
}

/// Reads code that has no name and no place in the schema.
pub(super) fn read_block(code: &str, schema: &Schema) -> Body {
    let mut reader = Reader { schema, trigger: None, body: Body::default(), called: BTreeSet::new() };
    reader.read(code, Owner { name: "", place: &Place::default(), has_row: false });
    reader.into_body("DO block")
}

/// Adds the writes of the functions and procedures that a statement of the program calls.
pub(super) fn add_calls(words: &[&str], schema: &Schema, statement: &mut Statement) {
    for name in called_in(words, schema) {
        let mut reader = Reader { schema, trigger: None, body: Body::default(), called: BTreeSet::new() };
        reader.call(name);
        let body = reader.into_body(&format!("routine {name}"));
        statement.changes.extend(body.changes);
        statement.doubts.extend(body.doubts);
    }
}

pub(super) fn has_call(words: &[&str], schema: &Schema) -> bool {
    called_in(words, schema).next().is_some()
}

fn called_in<'a>(words: &[&'a str], schema: &Schema) -> impl Iterator<Item = &'a str> {
    let names = (0..words.len()).filter_map(|at| called_at(words, at));
    names.filter(|name| schema.routines_named(name).next().is_some())
}

fn called_at<'a>(words: &[&'a str], at: usize) -> Option<&'a str> {
    let previous = words[..at].last().copied();
    let is_call = words.get(at + 1) == Some(&"(") && previous != Some("into");
    // MySQL's `CALL` needs no parentheses.
    (is_call || previous == Some("call")).then_some(words[at])
}

impl Reader<'_> {
    fn into_body(mut self, name: &str) -> Body {
        for change in &mut self.body.changes {
            change.made_by = Some(name.to_owned());
        }
        self.body
    }

    fn doubt(&mut self, owner: Owner, what: String) {
        self.body.doubts.push(Doubt::Trigger {
            name: owner.name.to_owned(),
            place: owner.place.clone(),
            what,
        });
    }

    /// A function in an expression that the schema lacks is the database's own. One that runs only for its
    /// effect must be known.
    fn require(&mut self, name: &str, owner: Owner) {
        let is_harmless = name.starts_with("pg_") || HARMLESS.contains(&name);
        if !is_harmless && self.schema.routines_named(name).next().is_none() {
            self.doubt(owner, format!("it calls `{name}`, whose definition was not found"));
        }
    }

    fn call(&mut self, name: &str) {
        if !self.called.insert(name.to_owned()) {
            return;
        }
        for routine in self.schema.routines_named(name) {
            let has_row = self.trigger.is_some_and(|trigger| trigger.runs(name) && !trigger.is_after);
            let owner = Owner { name, place: &routine.place, has_row };
            // A stable function can still assign the columns of a trigger's row.
            match &routine.foreign_language {
                _ if !routine.may_write && !has_row => {}
                Some(language) => self.doubt(owner, format!("its language is `{language}`")),
                None => self.read(&routine.body, owner),
            }
        }
    }

    fn read(&mut self, text: &str, owner: Owner) {
        for tokens in tokens::statements(text) {
            let words = tokens.words();
            if words.contains(&HOLE) {
                self.doubt(owner, "a part of it is computed".to_owned());
            }
            let mut end_of_write = 0;
            for at in 0..words.len() {
                if at >= end_of_write && begins_write(&words, at) {
                    end_of_write = at + length_of_write(&words[at..]);
                    self.add_write(text, &tokens, at, &words[at..end_of_write], owner);
                }
                if owner.has_row {
                    self.body.assigned.extend(assigned_at(&words, at).into_iter().map(str::to_owned));
                }
                match &words[at..] {
                    ["execute", ..] => self.doubt(owner, "it runs SQL with `EXECUTE`".to_owned()),
                    ["perform" | "call", call @ ..]
                        if let Some((name, ["(", ..] | [])) = split_name(call) =>
                    {
                        self.require(name, owner);
                    }
                    _ => {}
                }
                if let Some(name) = called_at(&words, at) {
                    self.call(name);
                }
            }
        }
    }

    /// `words` begins at this position of the tokens.
    fn add_write(&mut self, text: &str, tokens: &Tokens, at: usize, words: &[&str], owner: Owner) {
        let sql = &text[tokens.span(at).start..tokens.span(at + words.len() - 1).end];
        let statement = read_whole(sql, words, &Bound::default(), self.schema).statement;
        for doubt in statement.doubts {
            if let Doubt::Write { what, .. } = doubt {
                self.doubt(owner, what);
            }
        }
        for Change { table, mut kind, .. } in statement.changes {
            let table = self.schema.current_name(&table);
            if let Kind::Update(set) = &mut kind {
                self.schema.add_new_names(table, set);
            }
            match kind {
                Kind::Update(set) if self.is_own_row(table, words) => self.body.updated.extend(set),
                kind => self.body.changes.push(Change::new(table, kind)),
            }
        }
    }

    /// SQLite cannot assign to `NEW`, so its triggers update the row by its key. After a delete there is no
    /// update that these columns could be added to.
    fn is_own_row(&self, table: &str, words: &[&str]) -> bool {
        let Some(trigger) = self.trigger.filter(|own| own.table == table && !own.on_delete) else {
            return false;
        };
        let ["update", .., "where", column, "=", "new" | "old", ".", same] = words else { return false };
        let is_key = self.schema.tables.get(table).is_some_and(|own| own.key == [*column]);
        matches!(trigger.code, Code::Body(_)) && column == same && (is_key || *column == "rowid")
    }
}

fn begins_write(words: &[&str], at: usize) -> bool {
    let previous = words[..at].last().copied().unwrap_or_default();
    match &words[at..] {
        // `select .. for update` only locks.
        _ if matches!(previous, "." | "for" | "key" | "on") => false,
        // With a parenthesis, these are functions.
        ["insert" | "update" | "delete" | "replace" | "truncate", next, ..] => is_name(next),
        ["merge", "into", ..] | ["refresh", "materialized", ..] => true,
        ["copy", next, ..] => OPENERS.contains(&previous) && is_name(next),
        _ => false,
    }
}

/// A write in `WITH` ends at its parenthesis. The parser does not know `RETURNING .. INTO`.
fn length_of_write(words: &[&str]) -> usize {
    let inside: usize = list(words).iter().map(|element| element.len() + 1).sum();
    let end = words.iter().position(|word| matches!(*word, ";" | "returning"));
    end.unwrap_or(words.len()).min(inside - 1)
}

/// The columns of `NEW` that are assigned at this position.
fn assigned_at<'a>(words: &'a [&'a str], at: usize) -> Vec<&'a str> {
    let previous = words[..at].last().copied().unwrap_or_default();
    let is_target = OPENERS.contains(&previous) || matches!(previous, "set" | "," | "diagnostics");
    match &words[at..] {
        ["new" | "old", ".", column, ":", "=", ..] | ["new" | "old", ".", column, "=", ..] if is_target => {
            vec![column]
        }
        // This assigns a field or an element. A subscript such as `[i]` looks like a quoted name.
        ["new" | "old", ".", column, "[" | ".", ..] | ["new" | "old", ".", column, _, ":", "=", ..]
            if OPENERS.contains(&previous) =>
        {
            vec![column]
        }
        ["new" | "old", ":", "=", ..] | ["new" | "old", "=", ..] if is_target => vec![ALL],
        ["alias", "for", "new", ..] => vec![ALL],
        // The row that a trigger returns is the one that is written.
        ["return", row, ..]
            if !matches!(*row, "new" | "old" | "null" | "coalesce" | "case") && is_name(row) =>
        {
            vec![ALL]
        }
        ["into", "strict", targets @ ..] | ["into", targets @ ..] => {
            let targets = list(targets);
            // The first target that something follows is the last one.
            let count = targets.iter().take_while(|target| matches!(target, [_] | [_, ".", _])).count() + 1;
            targets.into_iter().take(count).filter_map(column_of_new).collect()
        }
        // A procedure can assign to its arguments.
        ["call", call @ ..] if let Some((_, ["(", arguments @ ..])) = split_name(call) => {
            list(arguments).into_iter().filter_map(column_of_new).collect()
        }
        _ => Vec::new(),
    }
}

fn column_of_new<'a>(target: &[&'a str]) -> Option<&'a str> {
    match target {
        ["new", ".", column, ..] => Some(column),
        ["new", ..] => Some(ALL),
        _ => None,
    }
}
