//! The changes of a transaction, and how they are invalidated.

use std::collections::BTreeSet;

use hydracache_runtime::db_support::{functions_with_tags, request};

use crate::cache::DbCache;
use crate::entity_tags::Written;

/// A table and the tags of its rows.
#[derive(Debug, Clone)]
pub(super) struct WatchedTable {
    pub(super) name: &'static str,
    /// The escaped name of the entity. With the id of a row, it is the tag of the row.
    pub(super) entity: String,
    /// Whether that tag has the number of the row. An enum has the name of its variant instead.
    pub(super) is_id_plain: bool,
    /// The collection whose lists may contain the rows.
    pub(super) collection: Option<String>,
    pub(super) db: DbCache,
}

/// The changed rows of a transaction: the index of the watched table, and the row id.
pub(super) type Changes = BTreeSet<(usize, i64)>;

/// Invalidates the changed rows. No changes at all means that SQLite did not report them, so everything is
/// invalidated. A changed table whose tags are unknown has all its rows invalidated.
pub(super) fn invalidate(tables: &[WatchedTable], changes: &Changes) {
    for (index, table) in tables.iter().enumerate() {
        if changes.is_empty() {
            table.db.clear().fire();
            functions_with_tags().for_each(|function| request(table.db.cache(), &function).fire());
        } else if !table.is_id_plain && changes.iter().any(|(changed, _)| *changed == index) {
            table.db.invalidate_tag(format!("{}:*", table.entity)).fire();
        }
    }
    for (table, row) in changes {
        let WatchedTable { entity, collection, db, .. } = &tables[*table];
        let written = Written::row(vec![format!("{entity}:{row}").into()], collection.clone());
        db.invalidate_written(&written).fire();
    }
}
