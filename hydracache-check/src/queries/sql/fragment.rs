//! Reads a part of a statement, as in `format!` or a `QueryBuilder`. Only its tables count, with all columns.

use crate::queries::effects::{Change, Doubt, Kind, Names, Statement, Use, all_columns};
use crate::schema::Schema;
use crate::tokens::{HOLE, after, is_name, list, split_name};

/// The words that end a list of tables, or a condition.
const CLAUSES: [&str; 10] =
    ["where", "group", "order", "limit", "having", "union", "join", "select", "set", "returning"];

/// Whether a string that is not a whole query may still be SQL.
pub(super) fn begins_clause(words: &[&str]) -> bool {
    matches!(
        words,
        [
            "from"
                | "join"
                | "inner"
                | "left"
                | "right"
                | "full"
                | "cross"
                | "union"
                | "copy"
                | "refresh"
                | "call"
                | "do",
            ..
        ]
    ) || after(words, &["(", "select"]).is_some()
}

/// The first `certain` words are always in the statement. The program may append the others.
pub(super) fn read(words: &[&str], certain: usize, schema: &Schema) -> Statement {
    let mut statement = Statement::default();
    if let [HOLE, "where", ..] | [HOLE, "order", "by", ..] = words {
        statement.doubts.push(Doubt::Read { what: "it continues SQL from other code".to_owned() });
    }
    let is_query = words.contains(&"select");
    for at in 0..words.len() {
        let previous = words[..at].last().copied();
        if matches!(previous, None | Some("(" | ")" | HOLE)) {
            add_write(&words[at..], previous.is_none(), &mut statement);
        }
        if !matches!(words[at], "from" | "join") || matches!(previous, Some("delete" | "distinct")) {
            continue;
        }
        for (table, alias) in tables(&words[at + 1..]) {
            if table == HOLE && is_query {
                statement.doubts.push(Doubt::Read { what: "a table's name is computed".to_owned() });
            } else if is_query || schema.knows(table) {
                statement.uses.push(use_of(table, alias, &words[at..], certain.saturating_sub(at), schema));
            }
        }
    }
    statement
}

fn add_write(words: &[&str], is_start: bool, statement: &mut Statement) {
    let (target, kinds) = match words {
        ["call", name, "(", ..] if is_start => {
            return statement.doubts.push(Doubt::Listed { what: format!("it calls the procedure `{name}`") });
        }
        ["do", "''", ..] => {
            return statement.doubts.push(Doubt::Listed { what: "it runs a `DO` block".to_owned() });
        }
        _ => target_and_kinds(words).unwrap_or_default(),
    };
    match split_name(target) {
        Some((HOLE, _)) => {
            statement
                .doubts
                .push(Doubt::Listed { what: "it writes to a table whose name is computed".to_owned() });
        }
        Some((table, _)) => statement.changes.extend(kinds.into_iter().map(|kind| Change::new(table, kind))),
        None if is_start && looks_like_write(words) => statement.doubts.push(Doubt::Write {
            what: format!("SQL that begins with `{}`", words[..words.len().min(4)].join(" ")),
            tables: names(words),
        }),
        None => {}
    }
}

/// The words that begin with the changed table, and how it changes.
fn target_and_kinds<'a>(words: &'a [&'a str]) -> Option<(&'a [&'a str], Vec<Kind>)> {
    let update = || Kind::Update(all_columns());
    let has = |phrase: &[&str]| after(words, phrase).is_some();
    match words {
        ["replace", "into", target @ ..]
        | ["insert", "or", "replace", "into", target @ ..]
        | ["refresh", "materialized", "view", "concurrently", target @ ..]
        | ["refresh", "materialized", "view", target @ ..] => {
            Some((target, vec![Kind::Insert, Kind::Delete]))
        }
        ["insert", "into", target @ ..]
        | ["insert", "ignore", "into", target @ ..]
        | ["insert", "or", _, "into", target @ ..] => {
            let is_upsert = has(&["do", "update"]) || has(&["key", "update"]);
            Some((target, if is_upsert { vec![Kind::Insert, update()] } else { vec![Kind::Insert] }))
        }
        ["update", "or", _, target @ ..] | ["update", "ignore", target @ ..] | ["update", target @ ..] => {
            match split_name(target)? {
                (_, ["set" | HOLE, ..] | [_, "set", ..] | ["as", _, "set", ..]) => {
                    Some((target, vec![update()]))
                }
                _ => None,
            }
        }
        ["truncate", ..] if has(&[","]) || has(&["cascade"]) => None,
        ["delete", "from", target @ ..] | ["truncate", "table", target @ ..] | ["truncate", target @ ..] => {
            Some((target, vec![Kind::Delete]))
        }
        ["merge", "into", target @ ..] => Some((target, vec![Kind::Insert, update(), Kind::Delete])),
        ["copy", target @ ..] if has(&["from", "stdin"]) || has(&["from", "''"]) => {
            Some((target, vec![Kind::Insert]))
        }
        _ => None,
    }
}

/// Tells SQL from a label such as "Update users".
fn looks_like_write(words: &[&str]) -> bool {
    matches!(words[0], "insert" | "update" | "delete" | "replace" | "merge" | "truncate")
        && words.iter().any(|word| {
            matches!(*word, "=" | "set" | "values" | "where" | "into" | "join" | "cascade" | "table")
        })
}

/// The tables after `FROM` or `JOIN`, each with its alias.
fn tables<'a>(words: &'a [&'a str]) -> Vec<(&'a str, &'a str)> {
    let named = list(clause(words)).into_iter().filter_map(split_name);
    named
        .map(|(table, rest)| match rest {
            ["as", alias, ..] | [alias, ..] => (table, *alias),
            [] => (table, table),
        })
        .collect()
}

/// `words` begins at the table's `FROM` or `JOIN`.
fn use_of(table: &str, alias: &str, words: &[&str], certain: usize, schema: &Schema) -> Use {
    let condition = after(words, &["where"]).unwrap_or_default();
    let filters = condition.split(|word| matches!(*word, "order" | "group")).next().unwrap_or_default();
    let mut used =
        Use { table: table.to_owned(), columns: all_columns(), filters: names(filters), ..Use::default() };
    let is_own = |qualifier: &str| qualifier == table || qualifier == alias;
    let key = schema.key_of(table);
    if words[0] == "join" {
        used.by_key = match after(clause(&words[1..]), &["on"]) {
            Some([own, ".", column, "=", ..] | [_, ".", _, "=", own, ".", column, ..]) if is_own(own) => {
                key == Some(column)
            }
            _ => false,
        };
    }
    // Only a condition that always holds can select the rows.
    let before_condition = &words[..words.len() - condition.len()];
    if condition.contains(&"or") || before_condition.contains(&"select") || before_condition.contains(&")") {
        return used;
    }
    let always = &condition[..certain.saturating_sub(before_condition.len()).min(condition.len())];
    for term in clause(always).split(|word| *word == "and") {
        let (column, comparison) = match term {
            [own, ".", column, rest @ ..] if is_own(own) => (*column, rest),
            [column, rest @ ..] if schema.has_column(table, column) => (*column, rest),
            _ => continue,
        };
        if let ["=", "any", "(", value @ ..] | ["in", "(", value @ ..] | ["=" | "in", value @ ..] = comparison
            && matches!(value, [] | ["?" | HOLE, ..])
        {
            used.selectors.insert(column.to_owned());
            used.by_key |= key == Some(column);
            used.chooses_rows = true;
        }
    }
    used
}

/// The words up to the next clause.
fn clause<'a>(words: &'a [&'a str]) -> &'a [&'a str] {
    words.split(|word| CLAUSES.contains(word)).next().unwrap_or_default()
}

fn names(words: &[&str]) -> Names {
    words.iter().filter(|word| is_name(word)).map(ToString::to_string).collect()
}
