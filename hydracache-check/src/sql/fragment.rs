//! Reads a part of a statement, as in `format!` or a `QueryBuilder`. Only its tables count, with all columns.

use super::{CATALOGS, MODIFIERS, begins_statement};
use crate::model::effects::{Change, Doubt, Kind, Names, Statement, Use, all_columns};
use crate::schema::Schema;
use crate::tokens::{HOLE, after, is_name, list, split_name};

/// The words that end a list of tables, or a condition.
const CLAUSES: [&str; 10] =
    ["where", "group", "order", "limit", "having", "union", "join", "select", "set", "returning"];

/// The words with which a piece of SQL may begin, apart from those of a query or a write.
const OPENERS: [&str; 11] =
    ["from", "join", "inner", "left", "right", "full", "cross", "union", "copy", "refresh", "call"];

/// Words that follow the table of a write, and are rare in a message.
const SIGNS_OF_SQL: [&str; 10] =
    ["(", "=", "set", "values", "where", "select", "using", "returning", "restart", "stdin"];

/// Whether a string that is not a whole query may still be SQL.
pub(super) fn begins_clause(words: &[&str]) -> bool {
    words.first().is_some_and(|first| OPENERS.contains(first)) || after(words, &["(", "select"]).is_some()
}

/// The first `certain` words are always in the statement. The program may append the others.
pub(super) fn read(words: &[&str], certain: usize, schema: &Schema) -> Statement {
    let mut statement = Statement::default();
    if let [HOLE, "where", ..] | [HOLE, "order", "by", ..] = words {
        statement.doubts.push(Doubt::Read { what: "it continues SQL from other code".to_owned() });
    }
    for at in 0..words.len() {
        if let [] | [.., "(" | ")" | HOLE] = words[..at] {
            add_write(&words[at..], at, schema, &mut statement);
        }
    }
    let mentions = mentions(words);
    let has_query = has_query(words);
    for mention @ &Mention { table, at, .. } in &mentions {
        let is_query = has_query && !mention.follows_hole;
        if table == HOLE && is_query {
            statement.doubts.push(Doubt::ComputedTable);
        } else if schema.knows(table) || (is_query && !is_other_than_table(table, words)) {
            let mut used = use_of(mention, certain.saturating_sub(at), schema);
            used.joined_to.extend(column_joined_to_key(mention, &mentions, schema));
            used.by_key |= !used.joined_to.is_empty();
            statement.uses.push(used);
        }
    }
    statement
}

/// Tells SQL from a message such as "failed to select rows from database: {error}".
fn has_query(words: &[&str]) -> bool {
    let begins_query = |at: usize| {
        begins_statement(words)
            || matches!(words[..at], [] | [.., "(" | ")" | HOLE | "union" | "all" | "except" | "intersect"])
    };
    (0..words.len()).any(|at| words[at] == "select" && begins_query(at))
}

/// A table after the `FROM` or `JOIN` at a position.
struct Mention<'a> {
    table: &'a str,
    alias: &'a str,
    at: usize,
    /// The words from that position on.
    words: &'a [&'a str],
    /// It may be a column, because the hole in `from users {order}, id` may begin another clause.
    follows_hole: bool,
}

impl Mention<'_> {
    fn is_called(&self, qualifier: &str) -> bool {
        qualifier == self.table || qualifier == self.alias
    }
}

fn mentions<'a>(words: &'a [&'a str]) -> Vec<Mention<'a>> {
    let mut mentions = Vec::new();
    // For each open parenthesis, whether a `FROM` in it belongs to a function, as in `extract(day from ..)`.
    let mut in_function = Vec::new();
    for (at, word) in words.iter().enumerate() {
        let previous = words[..at].last().copied().unwrap_or_default();
        match *word {
            "(" => in_function.push(matches!(previous, "extract" | "substring" | "trim" | "overlay")),
            ")" => drop(in_function.pop()),
            "from" if in_function.last() == Some(&true) || matches!(previous, "delete" | "distinct") => {}
            "from" if MODIFIERS.contains(&previous) => {}
            "from" | "join" => {
                let mut follows_hole = false;
                for (table, alias) in tables(&words[at + 1..]) {
                    mentions.push(Mention { table, alias, at, words: &words[at..], follows_hole });
                    follows_hole |= alias == HOLE;
                }
            }
            _ => {}
        }
    }
    mentions
}

/// Whether the statement shows that a name is a function, a subquery of `WITH`, or a table of the catalog.
fn is_other_than_table(name: &str, words: &[&str]) -> bool {
    let is_in_catalog = CATALOGS.iter().any(|catalog| after(words, &[catalog, ".", name]).is_some());
    let is_defined =
        ["(", "materialized", "not"].iter().any(|next| after(words, &[name, "as", next]).is_some());
    name == "lateral" || is_in_catalog || is_defined || after(words, &[name, "("]).is_some()
}

fn column_joined_to_key(joined: &Mention, all: &[Mention], schema: &Schema) -> Option<String> {
    let ["join", rest @ ..] = joined.words else { return None };
    let Some([left, ".", left_column, "=", right, ".", right_column, ..]) = after(clause(rest), &["on"])
    else {
        return None;
    };
    let (column, other, other_column) = match (joined.is_called(left), joined.is_called(right)) {
        (true, _) => (left_column, right, right_column),
        (_, true) => (right_column, left, left_column),
        _ => return None,
    };
    let mut others = all.iter().filter(|mention| mention.is_called(other));
    let is_by_key = schema.key_of(joined.table) == Some(column)
        && others.all(|other| schema.is_referred_to(joined.table, other.table, other_column));
    is_by_key.then(|| (*other_column).to_owned())
}

/// Tells the `CALL` of a procedure from a message such as "call connect() failed: {error}".
fn ends_with_arguments(words: &[&str]) -> bool {
    let length: usize = list(words).iter().map(|argument| argument.len() + 1).sum();
    match words.get(length..) {
        Some(rest) => rest.iter().all(|word| *word == HOLE),
        None => words.last() == Some(&HOLE),
    }
}

/// `words` begins at this position of the statement.
fn add_write(words: &[&str], at: usize, schema: &Schema, statement: &mut Statement) {
    let (target, kinds) = match words {
        ["call", name, "(", rest @ ..] | ["call", _, ".", name, "(", rest @ ..]
            if at == 0 && ends_with_arguments(rest) && schema.routines_named(name).next().is_none() =>
        {
            let what = format!("it calls the procedure `{name}`, whose definition was not found");
            return statement.doubts.push(Doubt::Write { what, tables: Names::new() });
        }
        _ => target_and_kinds(words).unwrap_or_default(),
    };
    match split_name(target) {
        Some((HOLE, rest)) => {
            let what = "it writes to a table whose name is computed".to_owned();
            // "Update {name} {version}" and "delete from {list} failed" are messages.
            let is_bare = words[0] != "update" && rest.iter().all(|word| *word == HOLE);
            let is_sql = is_bare || rest.iter().any(|word| SIGNS_OF_SQL.contains(word));
            let doubt =
                if is_sql { Doubt::Write { what, tables: Names::new() } } else { Doubt::Listed { what } };
            statement.doubts.push(doubt);
        }
        Some((table, _)) => statement.changes.extend(kinds.into_iter().map(|kind| Change::new(table, kind))),
        None if at == 0 && looks_like_write(words) => statement.doubts.push(Doubt::Write {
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
    let (verb, rest) = words.split_first()?;
    let rest = &rest[rest.iter().take_while(|word| MODIFIERS.contains(word)).count()..];
    match (*verb, rest) {
        ("replace", ["into", target @ ..])
        | ("insert", ["or", "replace", "into", target @ ..])
        | (
            "refresh",
            ["materialized", "view", "concurrently", target @ ..] | ["materialized", "view", target @ ..],
        ) => Some((target, vec![Kind::Insert, Kind::Delete])),
        ("insert", ["into", target @ ..] | ["or", _, "into", target @ ..]) => {
            let is_upsert = has(&["do", "update"]) || has(&["key", "update"]);
            Some((target, if is_upsert { vec![Kind::Insert, update()] } else { vec![Kind::Insert] }))
        }
        ("update", ["or", _, target @ ..] | target) => match split_name(target)? {
            (_, ["set" | HOLE, ..] | [_, "set", ..] | ["as", _, "set", ..]) => Some((target, vec![update()])),
            _ => None,
        },
        ("truncate", _) if has(&[","]) || has(&["cascade"]) => None,
        ("delete", ["from", target @ ..]) | ("truncate", ["table", target @ ..] | target) => {
            Some((target, vec![Kind::Delete]))
        }
        ("merge", ["into", target @ ..]) => Some((target, vec![Kind::Insert, update(), Kind::Delete])),
        ("copy", target) if has(&["from", "stdin"]) || has(&["from", "''"]) => {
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
    // A dump of MySQL puts joins in parentheses.
    let open = words.iter().take_while(|word| **word == "(").count();
    if open > 0 && matches!(words.get(open), Some(&("select" | "with" | "values" | HOLE))) {
        return Vec::new();
    }
    let named = list(clause(&words[open..])).into_iter().filter_map(split_name);
    named
        .map(|(table, rest)| match rest {
            ["as", alias, ..] | [alias, ..] => (table, *alias),
            [] => (table, table),
        })
        .collect()
}

fn use_of(mention: &Mention, certain: usize, schema: &Schema) -> Use {
    let Mention { table, words, .. } = *mention;
    let condition = after(words, &["where"]).unwrap_or_default();
    let end = condition.windows(2).position(|pair| matches!(pair, ["order" | "group", "by"]));
    let filters = &condition[..end.unwrap_or(condition.len())];
    let mut used =
        Use { table: table.to_owned(), columns: all_columns(), filters: names(filters), ..Use::default() };
    let key = schema.key_of(table);
    // Only a condition that always holds can select the rows.
    let before_condition = &words[..words.len() - condition.len()];
    if condition.contains(&"or") || before_condition.contains(&"select") || before_condition.contains(&")") {
        return used;
    }
    let always = &condition[..certain.saturating_sub(before_condition.len()).min(condition.len())];
    for term in clause(always).split(|word| *word == "and") {
        let (column, comparison) = match term {
            [own, ".", column, rest @ ..] if mention.is_called(own) => (*column, rest),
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
    // Tokens have lost their quotes, so only its neighbours tell a table `"order"` from the keyword.
    let begins_clause = |&at: &usize| {
        CLAUSES.contains(&words[at]) && !matches!(words[at - 1], "," | ".") && words.get(at + 1) != Some(&".")
    };
    &words[..(1..words.len()).find(begins_clause).unwrap_or(words.len())]
}

fn names(words: &[&str]) -> Names {
    words.iter().filter(|word| is_name(word)).map(ToString::to_string).collect()
}
