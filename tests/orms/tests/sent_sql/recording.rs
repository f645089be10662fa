//! What a call did to the database. This shares no code with the check, so that they cannot share a bug.

use std::collections::{BTreeMap, BTreeSet};

/// In the notation of the check: `reads books`, `reads books.title`, `inserts books`, `updates books.title`
/// and `deletes books`.
pub(crate) type Effects = BTreeSet<String>;

/// Returns a script that makes SQLite log each change. The statements alone would not show cascades.
pub(crate) const LOGGING_SCRIPT: &str = r"
    with tables as (
        select name from sqlite_master where type = 'table' and name not like 'sqlite%'
    ), events (event, effect) as (
        select 'insert on ' || name, 'inserts ' || name from tables
        union select 'delete on ' || name, 'deletes ' || name from tables
        union select format('update of %s on %s', c.name, t.name), format('updates %s.%s', t.name, c.name)
        from tables t, pragma_table_info(t.name) c
    )
    select 'pragma recursive_triggers = on; create table log (effect text);' || group_concat(
        format('create trigger %Q after %s begin insert into log values (%Q); end;', effect, event, effect), ''
    )
    from events";

/// Returns the logged changes, one on each line.
pub(crate) const LOGGED_CHANGES: &str = "select coalesce(lower(group_concat(effect, char(10))), '') from log";

pub(crate) struct Call {
    /// The function, and those of its callees that have a query, separated by ` + `.
    pub(crate) functions: &'static str,
    pub(crate) statements: Vec<String>,
    pub(crate) logged_changes: String,
}

impl Call {
    pub(crate) fn effects(&self) -> Effects {
        assert!(!self.statements.is_empty(), "{} sent no SQL", self.functions);
        let mut effects: Effects = self.logged_changes.lines().map(str::to_owned).collect();
        for statement in &self.statements {
            let text = statement.to_lowercase().replace(['"', '`'], "");
            let text = text.replace(['(', ')'], " ").replace(',', " , ");
            let words: Vec<_> = text.split_whitespace().take_while(|word| *word != "--").collect();
            effects.extend(changes(&words));
            effects.extend(reads(&words));
        }
        effects
    }
}

fn changes(words: &[&str]) -> Vec<String> {
    let (table, mut changes) = match words {
        ["insert" | "replace", "into", table, ..] | ["insert", "or", _, "into", table, ..] => {
            (table, vec![format!("inserts {table}")])
        }
        ["update", table, ..] => (table, Vec::new()),
        ["delete", "from", table, ..] => return vec![format!("deletes {table}")],
        ["select" | "begin" | "commit", ..] => return Vec::new(),
        _ => panic!("unexpected statement: {}", words.join(" ")),
    };
    for window in words.windows(3) {
        if let ["set" | ",", column, "="] = window {
            changes.push(format!("updates {table}.{column}"));
        }
    }
    changes
}

/// Relies on the ORMs to write each column with its table or alias.
fn reads(words: &[&str]) -> Vec<String> {
    let first_select = words.iter().position(|word| *word == "select").unwrap_or(words.len());
    let mut tables = BTreeMap::new();
    for start in first_select..words.len() {
        match words[start..] {
            ["from" | "join", table, "as", alias, ..] => tables.insert(alias, table),
            ["from" | "join", table, ..] if table != "select" => tables.insert(table, table),
            _ => None,
        };
    }
    let mut reads: Vec<_> = tables.values().map(|table| format!("reads {table}")).collect();
    // The select list of an `exists` has no effect on the result.
    let mut is_unused = false;
    for &word in words {
        is_unused = word == "exists" || (is_unused && word != "from");
        if !is_unused
            && let Some((alias, column)) = word.split_once('.')
            && let Some(table) = tables.get(alias)
        {
            reads.push(format!("reads {table}.{column}"));
        }
    }
    reads
}
