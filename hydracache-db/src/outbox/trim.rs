//! Deletes old outbox rows.

use std::time::Duration;

use ::sqlx::Pool;

use super::migrate::explained;
use super::statement::{Statement, list};
use super::{Dialect, OutboxDatabase};
use crate::error::Result;

/// The number of rows that one transaction deletes. Few enough that writers do not notice it.
const BATCH: usize = 2000;

/// Deletes outbox rows that are older than `older_than`, whether or not they were published. Returns their
/// number.
///
/// The age is measured with the clock of the server, in whole seconds. Keep rows longer than any follower may
/// be disconnected: a follower that finds unread rows deleted invalidates everything.
///
/// It deletes in short transactions of 2,000 rows. In PostgreSQL, it keeps the rows of all transactions that
/// began after the oldest one that is still running.
///
/// # Errors
///
/// [`Outbox`](crate::DbErrorKind::Outbox), with the error of sqlx as its source.
pub async fn trim<DB: OutboxDatabase>(pool: &Pool<DB>, older_than: Duration) -> Result<u64> {
    explained(pool, "trim", trim_rows(pool, older_than, true)).await
}

/// Deletes published rows that are older than `older_than`. Returns their number.
pub(super) async fn trim_published<DB: OutboxDatabase>(pool: &Pool<DB>, older_than: Duration) -> Result<u64> {
    explained(pool, "trim", trim_rows(pool, older_than, false)).await
}

async fn trim_rows<DB: OutboxDatabase>(
    pool: &Pool<DB>,
    age: Duration,
    even_unpublished: bool,
) -> ::sqlx::Result<u64> {
    DB::put_in_order(pool, 0).await?;
    let seconds = i64::try_from(age.as_secs()).unwrap_or(i64::MAX).min(i64::from(i32::MAX));
    let mut after = Place { position: 0, id: 0 };
    let mut deleted = 0;
    if DB::DIALECT == Dialect::Postgres {
        deleted += DB::execute(pool, vec![Statement::new(DELETE_RESTORED, [])]).await?;
    }
    loop {
        let oldest = DB::DIALECT.oldest(after, seconds, even_unpublished);
        let rows = DB::fetch_numbers(pool, oldest).await?;
        let trimmed: Vec<_> = rows.iter().filter(|(.., fate)| *fate == DELETE).collect();
        if let (Some((first, ..)), Some((last, ..))) = (trimmed.first(), trimmed.last()) {
            let ids = list(trimmed.iter().map(|(_, id, _)| *id));
            // Recorded first, so that followers which have not read the rows notice it. One transaction for
            // both would make others wait for this process, however long it is frozen.
            DB::execute(pool, vec![DB::DIALECT.record_trimmed(*last)]).await?;
            deleted += DB::execute(pool, vec![DB::DIALECT.delete(*first, *last, &ids)]).await?;
        }
        match rows.last() {
            Some(&(position, id, fate)) if fate != YOUNG && rows.len() == BATCH => {
                after = Place { position, id }
            }
            _ => return Ok(deleted),
        }
    }
}

/// Rows of future transactions were restored from a dump of another cluster. No reader would reach them for a
/// long time.
const DELETE_RESTORED: &str =
    "delete from hydracache_outbox where xid >= pg_snapshot_xmax(pg_current_snapshot())";

/// The row is not old enough. Neither are those after it.
const YOUNG: i64 = 0;

/// The row can be deleted. Other numbers mean that it is old, but must be kept.
const DELETE: i64 = 2;

/// The place of a row in the order of trimming.
#[derive(Clone, Copy)]
struct Place {
    position: i64,
    id: i64,
}

impl Dialect {
    /// Selects the oldest rows after a row: position, id and fate.
    fn oldest(self, after: Place, seconds: i64, even_unpublished: bool) -> Statement {
        let sql = match self {
            Self::Sqlite => format!(
                "select id, id, case when created_at > strftime('%Y-%m-%d %H:%M:%f', 'now', '-' || ?1 || ' seconds') then {YOUNG} \
                 when ?2 = 1 or id <= (select cast(relayed as integer) from hydracache_outbox_head) then {DELETE} \
                 else 1 end from hydracache_outbox where id > ?3 order by id limit {BATCH}"
            ),
            // Followers may not have read the rows of later transactions yet, however old these are.
            Self::Postgres => format!(
                "select xid::text::bigint, id, (case when created_at > clock_timestamp() - $1::bigint * interval '1 second' \
                 then {YOUNG} when xid < pg_snapshot_xmin(pg_current_snapshot()) and ($2::bigint = 1 or \
                 pg_visible_in_snapshot(xid, (select relayed::pg_snapshot from hydracache_outbox_head))) then {DELETE} \
                 else 1 end)::bigint from hydracache_outbox where (xid, id) > ($3::bigint::text::xid8, $4::bigint) \
                 order by xid, id limit {BATCH}"
            ),
            Self::MySql => format!(
                "select position, position, cast(case when created_at > timestampadd(second, -?, now(6)) then {YOUNG} \
                 when ? = 1 or position <= (select cast(relayed as signed) from hydracache_outbox_head) then {DELETE} \
                 else 1 end as signed) from hydracache_outbox_log where position > ? order by position limit {BATCH}"
            ),
        };
        let mut values = vec![seconds.into(), i64::from(even_unpublished).into(), after.position.into()];
        if self == Self::Postgres {
            values.push(after.id.into());
        }
        Statement::new(sql, values)
    }

    /// Records the last position that is deleted.
    fn record_trimmed(self, last: i64) -> Statement {
        let is_restored =
            if self == Self::Postgres { " or trimmed >= pg_current_xact_id()::text::bigint" } else { "" };
        Statement::once(format!(
            "update hydracache_outbox_head set trimmed = {last} where one = 1 and (trimmed < {last}{is_restored})"
        ))
    }

    /// Deletes rows by their ids, between two positions.
    fn delete(self, first: i64, last: i64, ids: &str) -> Statement {
        let delete = match self {
            Self::Sqlite => format!("delete from hydracache_outbox where id in ({ids})"),
            Self::Postgres => format!(
                "delete from hydracache_outbox where xid between '{first}' and '{last}' and id in ({ids})"
            ),
            Self::MySql => format!("delete from hydracache_outbox_log where position in ({ids})"),
        };
        Statement::once(delete)
    }
}
