//! What the update hook of a connection reports, and the temporary triggers that make it report more.

use std::collections::BTreeSet;

use ::sqlx::sqlite::{SqliteOperation, UpdateHookResult};
use ::sqlx::{AssertSqlSafe, SqliteConnection};
use hydracache_runtime::db_support::masked;

use super::changes::{Changes, WatchedTable};

/// With the index of a watched table: a temporary table whose only row gets the former id of each updated
/// row.
const FORMER_ID: &str = "hydracache_former_id_";

/// SQLite reports only the new id of an updated row. It reports the rows of a `delete` without `where` only
/// if there is a trigger.
pub(super) async fn add_triggers(tables: &[WatchedTable], connection: &mut SqliteConnection) {
    for (index, table) in tables.iter().enumerate() {
        let (name, former) = (table.name.replace('"', "\"\""), format!("{FORMER_ID}{index}"));
        // The first statement fails without the table or its row ids. Then the trigger would fail each
        // update.
        let triggers = format!(
            "select rowid from \"{name}\" limit 0; \
             create temp trigger if not exists hydracache_watches_{index} after delete on \"{name}\" begin select 1; end; \
             create temp table if not exists {former} as select 1 as one; \
             create temp trigger if not exists hydracache_updates_{index} after update on \"{name}\" \
             begin update {former} set rowid = old.rowid; end"
        );
        if let Err(error) = ::sqlx::raw_sql(AssertSqlSafe(triggers)).execute(&mut *connection).await {
            tracing::debug!(error = %masked(&error), table = table.name, "this connection has no triggers on a watched table");
        }
    }
}

/// The reports of one transaction.
#[derive(Default)]
pub(super) struct Reported {
    changes: Changes,
    /// Whether any row was reported, of a watched table or not.
    any: bool,
    /// The tables whose last update was not followed by a former id, because they have no trigger.
    without_former_id: BTreeSet<usize>,
}

impl Reported {
    pub(super) fn add(&mut self, tables: &[WatchedTable], row: &UpdateHookResult<'_>) {
        self.any = true;
        let former = row.table.strip_prefix(FORMER_ID).and_then(|index| index.parse().ok());
        for (index, table) in tables.iter().enumerate() {
            if former == Some(index) {
                self.without_former_id.remove(&index);
            } else if !table.name.eq_ignore_ascii_case(row.table) {
                continue;
            } else if row.operation == SqliteOperation::Update {
                self.without_former_id.insert(index);
            }
            self.changes.insert((index, row.rowid));
        }
    }

    /// Whether an update may have changed an id that was not reported.
    pub(super) fn lacks_former_ids(&self) -> bool {
        !self.without_former_id.is_empty()
    }

    /// `None` if only other tables were changed.
    pub(super) fn into_changes(self) -> Option<Changes> {
        if self.lacks_former_ids() {
            return Some(Changes::new());
        }
        (!self.any || !self.changes.is_empty()).then_some(self.changes)
    }
}
