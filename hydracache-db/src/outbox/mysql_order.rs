//! Puts the outbox rows of MySQL and MariaDB in the order in which readers see them.
//!
//! The ids of the rows say nothing about the order of the commits: a transaction can take id 5 and commit
//! after the one with id 6. A reader that continues after id 6 would miss row 5. So readers move the rows
//! that are already committed from `hydracache_outbox` to `hydracache_outbox_log` and number them, one reader
//! at a time. A number becomes visible only after all lower ones.

use ::sqlx::mysql::MySqlDatabaseError;
use ::sqlx::{AssertSqlSafe, Error, MySqlConnection, MySqlPool, Result};

use super::statement::list;

/// The number of rows that one transaction moves. Few enough that the answers fit into the socket of a frozen
/// process.
const BATCH: usize = 200;

/// The error of a write with `read committed` on a server with `binlog_format=STATEMENT`.
const NEEDS_ROW_LOGGING: u16 = 1665;

/// A trim of format 1 deletes rows that have no number yet, and records an id instead. One number that counts
/// as trimmed stands for these rows, so each reader invalidates everything once.
const RECORD_GAP: &str = "update hydracache_outbox_head set trimmed = position + 1, position = position + 1 where one = 1 and trimmed > position";

/// Moves and numbers all rows with an id above `floor` that were committed before this call. Returns the
/// highest of their ids, or `floor`.
pub(super) async fn put_in_order(pool: &MySqlPool, floor: i64) -> Result<i64> {
    let mut connection = pool.acquire().await?;
    let mut highest = floor;
    loop {
        let new = format!("select id from hydracache_outbox where id > ? order by id limit {BATCH}");
        let new = ::sqlx::query_scalar(AssertSqlSafe(new)).bind(floor);
        let ids: Vec<i64> = new.fetch_all(&mut *connection).await?;
        let Some(last) = ids.last() else {
            ::sqlx::raw_sql(RECORD_GAP).execute(&mut *connection).await?;
            return Ok(highest);
        };
        highest = highest.max(*last);
        // Higher levels also lock the gaps of rows that another reader has moved, where writers insert
        // theirs.
        match move_rows(&mut connection, "read committed", &ids).await {
            Err(error) if needs_row_logging(&error) => {
                move_rows(&mut connection, "repeatable read", &ids).await?;
            }
            moved => moved?,
        }
        if ids.len() < BATCH {
            return Ok(highest);
        }
    }
}

/// Moves those of the rows that no other reader has moved.
///
/// The lock on the head makes other readers wait until the numbers are committed. So the whole transaction is
/// one message: the server completes it even if this process is frozen or cut off. It deletes row by row,
/// because for a list of ids the server would scan a small table, and wait for each row that a writer has not
/// committed.
async fn move_rows(connection: &mut MySqlConnection, isolation: &str, ids: &[i64]) -> Result<()> {
    let rows = format!("hydracache_outbox force index (primary) where id in ({})", list(ids.iter().copied()));
    let deletes = ids
        .iter()
        .map(|id| format!("delete from hydracache_outbox where id = {id}"))
        .collect::<Vec<_>>()
        .join("; ");
    // A write comes first, so that a server which refuses it does so before the lock.
    let transaction = format!(
        "set transaction isolation level {isolation}; start transaction; {RECORD_GAP}; \
         select position from hydracache_outbox_head where one = 1 for update; {RECORD_GAP}; \
         insert into hydracache_outbox_log (position, kind, cache, name, collection, origin, created_at) \
         select (select position from hydracache_outbox_head where one = 1) + row_number() over (order by id), \
         kind, cache, name, collection, origin, created_at from {rows}; \
         {deletes}; \
         update hydracache_outbox_head set position = \
         greatest(position, (select coalesce(max(log.position), 0) from hydracache_outbox_log log)) where one = 1; commit"
    );
    let moved = ::sqlx::raw_sql(AssertSqlSafe(transaction)).execute(&mut *connection).await;
    if moved.is_err() {
        // If this fails too, the connection is lost, and the transaction with it.
        let _ = ::sqlx::raw_sql("rollback").execute(connection).await;
    }
    moved.map(drop)
}

fn needs_row_logging(error: &Error) -> bool {
    let error = error.as_database_error().and_then(|error| error.try_downcast_ref::<MySqlDatabaseError>());
    error.is_some_and(|error| error.number() == NEEDS_ROW_LOGGING)
}
