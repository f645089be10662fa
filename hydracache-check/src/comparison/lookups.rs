//! Decides whether an insert concerns a lookup by key, which may have cached that its row is missing.
//!
//! It does if the fix mode looks after the read. Someone who invalidates a read by hand knows whether
//! anybody asks for a key before it exists.

use std::collections::BTreeSet;
use std::ptr;

use hydracache_runtime::check_support::Row;
use syn::{Expr, Stmt};

use crate::program::{Program, Read};
use crate::queries::effects::{Change, Kind, Use};
use crate::source::{FunctionId, last_word};

/// The reads whose lookups must follow inserts.
pub(super) struct Lookups(BTreeSet<FunctionId>);

impl Lookups {
    pub(super) fn of(program: &Program) -> Self {
        let mut reads = BTreeSet::new();
        for (&id, read) in program.reads.iter().filter(|(_, read)| read.uses.iter().any(|used| used.by_key)) {
            let owner = &program.reads[&program.owner_of_entries(id)];
            if owner.has_tags_by_hand {
                continue;
            }
            if owner.has_only_written_tags()
                || (may_cache_absence(program, id) && !is_invalidated_by_hand(program, read))
            {
                reads.insert(id);
            }
        }
        Self(reads)
    }

    /// Adds the reads whose entries are about to get tags, and returns the new ones.
    pub(super) fn add_tagged(
        &mut self,
        program: &Program,
        owners: impl Iterator<Item = FunctionId>,
    ) -> BTreeSet<FunctionId> {
        let owners: BTreeSet<_> = owners.filter(|owner| !program.reads[owner].has_tags_by_hand).collect();
        let tagged =
            program.reads.keys().copied().filter(|&id| owners.contains(&program.owner_of_entries(id)));
        tagged.filter(|&id| self.0.insert(id)).collect()
    }

    pub(super) fn may_find_new_row(
        &self,
        program: &Program,
        change: &Change,
        read: FunctionId,
        used: &Use,
    ) -> bool {
        change.kind == Kind::Insert
            && change.table == used.table
            && self.0.contains(&read)
            && !is_joined_parent(program, &program.reads[&read], used)
    }
}

/// A new parent has no children yet, so a query that starts from the children cannot find it.
fn is_joined_parent(program: &Program, read: &Read, used: &Use) -> bool {
    if program.schema.key_of(&used.table).is_some_and(|key| used.selectors.contains(key)) {
        return false;
    }
    let is_child = |other: &Use| {
        let table = program.schema.tables.get(&other.table);
        table.is_some_and(|table| table.references.iter().any(|reference| reference.parent == used.table))
    };
    let mut statements = read.body.iter().flat_map(|&id| &program.effects[id].statements);
    statements.any(|statement| {
        let position = statement.uses.iter().position(|own| ptr::eq(own, used));
        position.is_some_and(|position| statement.uses[..position].iter().any(is_child))
    })
}

fn is_invalidated_by_hand(program: &Program, read: &Read) -> bool {
    program.attributes.writes.values().any(|write| {
        let mut tags = write.tags.iter().filter(|tag| program.schema_tags.parse(tag).is_none());
        let reaches = |tag: &String| {
            read.follows.iter().any(|id| program.reads[id].links.is_invalidated_by(tag, Row::Contained))
        };
        !write.functions.is_disjoint(&read.follows)
            || write.attributes.iter().any(|attribute| read.links.is_target_of(attribute))
            || tags.any(reaches)
    })
}

/// Only an error that nobody caches needs no tag. That matters for a table whose rows never change.
pub(super) fn may_cache_absence(program: &Program, id: FunctionId) -> bool {
    let read = &program.reads[&id];
    let caches_errors = read.site.settings().iter().any(|(name, _)| *name == "errors");
    let lookups: Vec<_> =
        read.uses.iter().filter(|used| used.by_key && !is_joined_parent(program, read, used)).collect();
    // `select exists(..)` and `select count(*)` always have a row. With an ORM, only the type shows them.
    let may_be_summary = read.site.value_type().is_none_or(|name| matches!(name, "bool" | "i64" | "u64"));
    let returns_its_row = matches!(program.source.functions[id].body.stmts.last(), Some(Stmt::Expr(last, None)) if needs_row(last));
    caches_errors
        || may_be_summary
        || !returns_its_row
        || lookups.len() > 1
        || lookups.iter().any(|used| used.is_summarized)
        || program.reads.iter().any(|(&other, outer)| other != id && outer.follows.contains(&id))
}

/// Whether the expression is the result of a query that fails without a row.
fn needs_row(expr: &Expr) -> bool {
    match expr {
        Expr::Await(inner) => needs_row(&inner.base),
        Expr::Try(inner) => needs_row(&inner.expr),
        Expr::Call(call) => {
            matches!(&*call.func, Expr::Path(callee) if last_word(&callee.path) == "Ok")
                && call.args.iter().any(needs_row)
        }
        Expr::MethodCall(call) => match &*call.method.to_string() {
            "fetch_one" | "first" | "get_result" | "ok_or" | "ok_or_else" | "query_one" | "query_row" => true,
            "context" | "map" | "map_err" | "with_context" => needs_row(&call.receiver),
            _ => false,
        },
        _ => false,
    }
}
