//! Turns a string into uses and changes, if it is SQL.
//!
//! `uses.rs` and `changes.rs` take a statement that `sqlparser` has parsed. `fragment.rs` takes all others.
//! `bound_columns/` adds which argument each column must equal. `computed_names.rs` first fills in computed
//! table names, and `routine_bodies.rs` reads the code in the database. `do_blocks.rs` does that for a `DO`
//! block.

mod bound_columns;
mod changes;
mod computed_names;
mod conditions;
mod do_blocks;
mod fragment;
pub(crate) mod routine_bodies;
mod uses;

use sqlparser::ast::{self, Ident, ObjectName};
use sqlparser::dialect::{Dialect, MySqlDialect, PostgreSqlDialect, SQLiteDialect};
use sqlparser::parser::Parser;

use self::bound_columns::Links;
pub(crate) use self::bound_columns::{Bound, Fetched, Returned};
use crate::model::effects::{Change, Doubt, Effects, Kind, Names, Signs, Statement, all_columns};
use crate::schema::Schema;
use crate::tokens::{self, HOLE, STRING, after};
use crate::vocabulary::{counters, signs};

/// The parser recurses for each parenthesis, and its visitor for each operator.
const MAX_DEPTH: usize = 32;
const MAX_TOKENS: usize = 10_000;

/// The words that may stand before a table, and do not matter here.
const MODIFIERS: [&str; 6] = ["only", "ignore", "low_priority", "high_priority", "delayed", "quick"];

/// The schemas in which a database describes itself. No migration creates their tables.
const CATALOGS: [&str; 5] = ["information_schema", "pg_catalog", "performance_schema", "mysql", "sys"];

/// A string in a function.
#[derive(Clone)]
pub(crate) struct Text {
    pub(crate) line: usize,
    pub(crate) value: String,
    /// What the program may append, as with a `QueryBuilder`. `None` if the string is complete.
    pub(crate) appended: Option<String>,
    pub(crate) bound: Bound,
}

#[derive(Default)]
pub(crate) struct Reading {
    pub(crate) statement: Statement,
    pub(crate) outputs: Vec<Output>,
    /// The address of each table in the parsed statement, and the index of its use.
    factors: Vec<(*const ast::TableFactor, usize)>,
    pub(crate) links: Links,
    /// For a view that is one plain `SELECT`: the deciding columns of each use.
    pub(crate) deciding: Option<Vec<Names>>,
    /// The clock that a view uses.
    pub(crate) clock: Option<String>,
    pub(crate) calls_routine: bool,
}

/// A column that a query returns unchanged.
pub(crate) struct Output {
    pub(crate) name: String,
    /// An index into the statement's uses.
    pub(crate) of_use: usize,
    pub(crate) column: String,
}

/// Adds what the string does to the effects of its function.
pub(crate) fn read(text: &Text, schema: &Schema, effects: &mut Effects) {
    for value in computed_names::with_tables(&text.value, schema) {
        read_variant(&Text { value, ..text.clone() }, schema, effects);
    }
}

fn read_variant(text: &Text, schema: &Schema, effects: &mut Effects) {
    let whole = format!("{} {}", text.value, text.appended.as_deref().unwrap_or_default());
    let all = tokens::statements(&whole);
    // Drivers differ in how they divide the parameters among several statements.
    let bound = if all.len() == 1 { &text.bound } else { &Bound::default() };
    for tokens in all {
        let words = tokens.words();
        let is_fragment = text.appended.is_some() || words.contains(&HOLE);
        let mut statement = match words[..] {
            ["create" | "alter" | "drop" | "grant" | "revoke" | "explain", ..] | [_] => continue,
            ["do", STRING, ..] | ["do", "language", _, STRING, ..] => {
                do_blocks::read(&tokens, &whole, schema)
            }
            _ if is_fragment => {
                let certain = (0..words.len()).take_while(|&at| tokens.span(at).start < text.value.len());
                fragment::read(&words, certain.count(), schema)
            }
            _ if begins_statement(&words) => {
                read_whole(&whole[tokens.range.clone()], &words, bound, schema).statement
            }
            _ if fragment::begins_clause(&words) => fragment::read(&words, 0, schema),
            _ => {
                add_signs(&words, &whole, &mut effects.signs);
                continue;
            }
        };
        if statement.changes.is_empty() {
            add_signs(&words, &whole[tokens.range.clone()], &mut effects.signs);
        }
        if text.appended.is_none() {
            effects.possible.extend(possible_upsert(&words, &statement, text.line));
        }
        routine_bodies::add_calls(&words, schema, &mut statement);
        // Each builder ends with a hole, for what another function may append.
        let holes = words.iter().filter(|word| **word == HOLE).count();
        let has_hole = holes > usize::from(text.appended.is_some()) && !statement.uses.is_empty();
        effects.signs.may_read_more |= has_hole || routine_bodies::has_call(&words, schema);
        if !statement.is_empty() {
            let counters = counters::in_sql(&words);
            effects.statements.push(Statement { line: text.line, counters, ..statement });
        }
    }
}

fn add_signs(words: &[&str], text: &str, found: &mut Signs) {
    if found.clock.is_none() {
        found.clock = signs::clock_in_sql(words, text);
    }
    found.takes_advisory_lock |= signs::takes_advisory_lock(words);
    found.advances_sequence |= signs::advances_sequence(words);
    if continues_statement(words) {
        found.loose_words.extend(words.iter().map(ToString::to_string));
    }
}

fn continues_statement(words: &[&str]) -> bool {
    matches!(
        words,
        ["," | "and" | "or" | "where" | "having", _, ..]
            | ["order" | "group", "by", ..]
            | ["on", "conflict" | "duplicate", ..]
    )
}

/// The hole in `insert into posts values (..) {}` may be an `ON CONFLICT DO UPDATE`.
fn possible_upsert(words: &[&str], statement: &Statement, line: usize) -> Option<Statement> {
    let is_open = words.ends_with(&[")", HOLE]) && (words.contains(&"values") || words.contains(&"select"));
    let insert = statement.changes.iter().find(|change| is_open && change.kind == Kind::Insert)?;
    let changes = vec![Change::new(&insert.table, Kind::Update(all_columns()))];
    Some(Statement { line, changes, ..Statement::default() })
}

/// Reads the query of a `CREATE VIEW` statement.
pub(crate) fn read_view(text: &str, schema: &Schema) -> Reading {
    let tokens = tokens::statements(text).pop().unwrap_or_default();
    let words = tokens.words();
    let view = read_whole(text, after(&words, &["as"]).unwrap_or(&words), &Bound::default(), schema);
    let calls_routine = routine_bodies::has_call(&words, schema);
    Reading { clock: signs::clock_in_sql(&words, text), calls_routine, ..view }
}

fn begins_statement(words: &[&str]) -> bool {
    matches!(
        words,
        ["select" | "with" | "insert" | "replace" | "update" | "delete" | "truncate" | "merge", ..]
            | ["(", "select", ..]
    )
}

fn read_whole(text: &str, words: &[&str], bound: &Bound, schema: &Schema) -> Reading {
    let reason = match parse(text, words) {
        Ok(parsed) => {
            let mut reading = uses::read(&parsed, schema);
            bound_columns::add(&parsed, words, bound, schema, &mut reading);
            let is_query = matches!(parsed, ast::Statement::Query(_) | ast::Statement::CreateView(_));
            if is_query || !reading.statement.changes.is_empty() {
                return reading;
            }
            "the SQL has an unusual target".to_owned()
        }
        Err(reason) => reason,
    };
    let mut statement = fragment::read(words, 0, schema);
    let what = format!("{reason}, so all columns of its tables count");
    if !statement.changes.is_empty() {
        statement.doubts.push(Doubt::Listed { what });
    } else if !statement.uses.is_empty() {
        statement.doubts.push(Doubt::UnparsedRead { what });
    }
    Reading { statement, ..Reading::default() }
}

fn parse(text: &str, words: &[&str]) -> Result<ast::Statement, String> {
    if words.len() > MAX_TOKENS {
        return Err(format!("the SQL has more than {MAX_TOKENS} tokens"));
    }
    if depth(words) > MAX_DEPTH {
        return Err(format!("the SQL is nested more than {MAX_DEPTH} levels deep"));
    }
    let mut dialects: [&dyn Dialect; 3] = [&PostgreSqlDialect {}, &SQLiteDialect {}, &MySqlDialect {}];
    // PostgreSQL's dialect takes a table or a column called `user` for its function of that name.
    let has_user = words.contains(&"user") && !text.contains("\"user\"");
    if has_user || (text.contains('?') && !text.contains('$')) {
        dialects.swap(0, 1);
    }
    for dialect in dialects {
        let parser = Parser::new(dialect).with_recursion_limit(4 * MAX_DEPTH).try_with_sql(text);
        if let Ok(mut statements) = parser.and_then(|mut parser| parser.parse_statements())
            && let Some(statement) = statements.pop()
        {
            return Ok(statement);
        }
    }
    Err("the SQL does not parse".to_owned())
}

fn depth(words: &[&str]) -> usize {
    let mut open = 0_usize;
    let mut deepest = 0;
    for word in words {
        match *word {
            "(" | "case" => open += 1,
            ")" | "end" => open = open.saturating_sub(1),
            _ => {}
        }
        deepest = deepest.max(open);
    }
    deepest
}

fn lower(name: &Ident) -> String {
    name.value.to_lowercase()
}

fn unqualified(name: &ObjectName) -> String {
    name.0.last().and_then(|part| part.as_ident()).map_or_default(lower)
}

fn qualifier(name: &ObjectName) -> Option<String> {
    name.0.iter().rev().nth(1).and_then(|part| part.as_ident()).map(lower)
}

/// The first element of a `FROM`, and each joined one.
fn factors_of(from: &ast::TableWithJoins) -> impl Iterator<Item = &ast::TableFactor> {
    [&from.relation].into_iter().chain(from.joins.iter().map(|join| &join.relation))
}

/// The table, and the name by which the statement refers to it.
fn table_and_alias(factor: &ast::TableFactor) -> Option<(String, String)> {
    let ast::TableFactor::Table { name, alias, .. } = factor else { return None };
    let table = unqualified(name);
    let alias = alias.as_ref().map_or_else(|| table.clone(), |alias| lower(&alias.name));
    // The parser takes the `ignore` of `update ignore boats` for a table with an alias.
    let is_modifier = matches!(&name.0[..], [part] if part.as_ident().is_some_and(|word| word.quote_style.is_none()))
        && MODIFIERS.contains(&&*table);
    Some((if is_modifier { alias.clone() } else { table }, alias))
}
