//! Finds the columns that an update only counts up, or sets to the current time.
//!
//! The result only decides whether the report asks a question, so a wrong guess leaves nothing stale.

use syn::{BinOp, Expr};

use crate::model::effects::{Effects, Kind, Names};
use crate::source::{Function, Macros, Node, Searchable, last_word, name_of, name_of_member};
use crate::tokens::after;

const CLOCKS: [&str; 9] = [
    "clock_timestamp",
    "current_date",
    "current_timestamp",
    "localtimestamp",
    "now",
    "now_utc",
    "unix_timestamp",
    "unixepoch",
    "utc_timestamp",
];

/// The columns of `set views = views + 1, seen_at = now()`.
pub(crate) fn in_sql(words: &[&str]) -> Names {
    let mut found = Names::new();
    let assignments = after(words, &["set"]).unwrap_or_default();
    let assignments = assignments.split(|word| matches!(*word, "where" | "returning" | "from")).next();
    let assignments = assignments.unwrap_or_default();
    for at in 0..assignments.len() {
        let (column, is_counter) = match &assignments[at..] {
            // An upsert adds what it would have inserted, such as a delivery to the stock.
            [_, "=", _, "+", "excluded", ..] | [_, "=", _, ".", _, "+", "excluded", ..] => continue,
            [column, "=", old, "+", ..] | [column, "=", _, ".", old, "+", ..] => (column, column == old),
            // SQLite's `datetime('now')` and `strftime('%s', 'now')`.
            [column, "=", "datetime" | "strftime", "(", "''", ..] => (column, true),
            [column, "=", clock, ..] => (column, CLOCKS.contains(clock)),
            _ => continue,
        };
        if is_counter {
            found.insert((*column).to_owned());
        }
    }
    found
}

/// Adds the counters of Diesel and SeaORM to the function's updates.
pub(crate) fn add_from_code(function: &Function, effects: &mut Effects) {
    let mut changes = effects.statements.iter().flat_map(|statement| &statement.changes);
    if changes.any(|change| matches!(change.kind, Kind::Update(_))) {
        let counters = function.body.find_all(Macros::Parsed, |node| {
            let (column, value) = assignment_in(node)?;
            is_counted(&column, value).then(|| heck::AsSnakeCase(column).to_string())
        });
        for statement in &mut effects.statements {
            statement.counters.extend(counters.iter().cloned());
        }
    }
}

/// The column and its value in `views.eq(..)`, `col_expr(Views, ..)`, `post.views = ..` or `views: ..`.
fn assignment_in(node: Node<'_>) -> Option<(String, &Expr)> {
    match node {
        Node::Expr(Expr::MethodCall(call)) => {
            match (&*name_of(&call.method), &*call.receiver, call.args.first()?) {
                ("eq", Expr::Path(column), value) => Some((last_word(&column.path), value)),
                ("col_expr", _, Expr::Path(column)) => Some((last_word(&column.path), call.args.get(1)?)),
                _ => None,
            }
        }
        Node::Expr(Expr::Assign(assignment)) => match &*assignment.left {
            Expr::Field(field) => Some((name_of_member(&field.member), &assignment.right)),
            _ => None,
        },
        Node::Field(field) => Some((name_of_member(&field.member), &field.expr)),
        _ => None,
    }
}

fn is_counted(column: &str, value: &Expr) -> bool {
    let adds = value.any_node(Macros::Skipped, |node| match node {
        Node::Expr(Expr::Binary(sum)) => matches!(sum.op, BinOp::Add(_)),
        Node::Expr(Expr::MethodCall(call)) => call.method == "add",
        _ => false,
    });
    value.names().iter().any(|name| (adds && name == column) || CLOCKS.contains(&&**name))
}
