//! The SQL statement that reads a page of the outbox.
//!
//! It returns the state of the outbox in each row, and one row without content if there is nothing to read.
//! So most passes need a single statement, and everything in it belongs to one moment.

use super::hidden::restricted_role;
use super::page::Cursor;
use crate::outbox::Dialect;
use crate::outbox::statement::Statement;

/// The maximum number of rows that one statement returns.
pub(super) const PAGE: usize = 1000;

impl Dialect {
    /// Selects the rows after a cursor. With `server`, also asks which server it is.
    pub(super) fn page(self, cursor: &Cursor<'_>, server: bool) -> Statement {
        match self {
            Self::Sqlite => sqlite(cursor),
            Self::Postgres => postgres(cursor, server),
            Self::MySql => mysql(cursor, server),
        }
    }
}

fn limit() -> i64 {
    i64::try_from(PAGE).unwrap_or(i64::MAX)
}

fn sqlite(cursor: &Cursor<'_>) -> Statement {
    let sql = "with state as (select coalesce(?2, (select seq from sqlite_sequence where name = 'hydracache_outbox'), 0) \
         as position, trimmed, epoch from hydracache_outbox_head where one = 1) \
         select cast(position as text), trimmed, epoch, null, 0, \
         (select created_at from hydracache_outbox where id = ?3), null, \
         o.id, kind, cache, name, collection, origin, o.id, created_at \
         from state left join hydracache_outbox o on o.id > max(cast(?1 as integer), ?4) and \
         o.id <= cast(position as integer) order by o.id limit ?5";
    let Cursor { from, to, last, after, .. } = *cursor;
    Statement::new(sql, [from.into(), to.into(), last.0.into(), after.0.into(), limit().into()])
}

/// The rows of the transactions that had not ended in the snapshot `$1`, but have in the snapshot `position`.
///
/// These are single transactions that were running then, and the range of those that began later. Each is a
/// range of the index on (xid, id), so rows that were read before cost nothing, even during a transaction
/// that runs for hours.
///
/// A `trimmed` in the future is ignored. It was restored from a dump of another cluster, whose transactions
/// had other ids.
fn postgres(cursor: &Cursor<'_>, server: bool) -> Statement {
    let server = if server {
        "(select concat_ws(':', system_identifier, (select oid from pg_database where datname = current_database()), \
         'hydracache_outbox'::regclass::oid, case when pg_is_in_recovery() then 'standby' else \
         left(pg_walfile_name(pg_current_wal_lsn()), 8) end) from pg_control_system())"
    } else {
        "null::text"
    };
    let restricted_role = restricted_role(cursor.reads_policies);
    let sql = format!(
        "with state as (select coalesce($2, pg_current_snapshot()::text) as position, epoch, \
         case when trimmed < pg_snapshot_xmax(pg_current_snapshot())::text::bigint then trimmed else 0 end as trimmed \
         from hydracache_outbox_head where one = 1) \
         select position, trimmed, epoch::text, {server}, pg_is_in_recovery()::int::bigint, \
         (select created_at::text from hydracache_outbox where xid = $3::bigint::text::xid8 and id = $4), {restricted_role}, \
         unread.id, kind, cache, name, collection, origin, unread.xid::text::bigint, created_at::text \
         from state left join lateral (select found.* from (\
         select xid as first, xid as last from pg_snapshot_xip($1::pg_snapshot) xid \
         where pg_visible_in_snapshot(xid, position::pg_snapshot) \
         union all select pg_snapshot_xmax($1::pg_snapshot), pg_snapshot_xmax(position::pg_snapshot)) span, \
         lateral (select * from hydracache_outbox o where (o.xid, o.id) > (greatest(first, $5::bigint::text::xid8), \
         case when first > $5::bigint::text::xid8 then 0 else $6::bigint end) and o.xid <= last and \
         pg_visible_in_snapshot(o.xid, position::pg_snapshot) order by o.xid, o.id limit $7) found \
         where $1 is not null order by found.xid, found.id limit $7) unread on true order by unread.xid, unread.id"
    );
    let Cursor { from, to, last, after, .. } = *cursor;
    let [last, after] = [last, after].map(|(position, id)| [position.into(), id.into()]);
    let values = [from.into(), to.into()].into_iter().chain(last).chain(after).chain([limit().into()]);
    Statement::new(sql, values.collect::<Vec<_>>())
}

/// The limit is inside the join. Outside of it, the server would read and sort all unread rows for each page.
fn mysql(cursor: &Cursor<'_>, server: bool) -> Statement {
    let server = if server { "concat_ws(':', @@hostname, @@port, @@server_id)" } else { "null" };
    let sql = format!(
        "select coalesce(?, cast(head.position as char)), trimmed, epoch, {server}, \
         (trimmed > head.position or exists (select 1 from hydracache_outbox where id > ?)), \
         (select cast(created_at as char) from hydracache_outbox_log where position = ?), null, \
         log.position, kind, cache, name, collection, origin, log.position, cast(created_at as char) \
         from hydracache_outbox_head head left join (\
         select position, kind, cache, name, collection, origin, created_at from hydracache_outbox_log \
         where position > greatest(cast(? as signed), ?) order by position limit ?) log \
         on log.position <= coalesce(cast(? as signed), head.position) where one = 1 order by log.position"
    );
    let Cursor { from, to, last, after, floor, .. } = *cursor;
    let values =
        [to.into(), floor.into(), last.0.into(), from.into(), after.0.into(), limit().into(), to.into()];
    Statement::new(sql, values)
}
