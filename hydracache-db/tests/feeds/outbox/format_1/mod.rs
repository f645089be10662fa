//! The statements of `f0551b1`, whose tables have format 1. `cargo xtask upgrade` runs the release itself.

use hydracache_db::outbox::Dialect;
use sqlx::Pool;

use crate::outbox::Statements;

pub(crate) async fn migrate<DB: Statements>(pool: &Pool<DB>) {
    let sql = match DB::DIALECT {
        Dialect::Sqlite => include_str!("sqlite.sql"),
        Dialect::Postgres => include_str!("postgres.sql"),
        _ => include_str!("mysql.sql"),
    };
    DB::run(pool, sql).await;
}

pub(crate) async fn commit<DB: Statements>(pool: &Pool<DB>, tag: &str) {
    let (columns, values) =
        ("kind, cache, name, collection, origin", format!("'tag', 'default', 'db:db:{tag}', null, 'old'"));
    let sql = match DB::DIALECT {
        Dialect::MySql => format!(
            "begin; update hydracache_outbox_head set last_id = last_id + 1 where one = 1; \
             insert into hydracache_outbox (id, {columns}) \
             values ((select last_id from hydracache_outbox_head where one = 1) - 0, {values}); commit"
        ),
        _ => format!("insert into hydracache_outbox ({columns}) values ({values})"),
    };
    DB::run(pool, &sql).await;
}

/// The effect of a trim of all rows.
pub(crate) async fn trim<DB: Statements>(pool: &Pool<DB>) {
    let position = if DB::DIALECT == Dialect::Postgres { "xid::text::bigint" } else { "id" };
    let last = format!("(select max({position}) from hydracache_outbox)");
    let note = format!("update hydracache_outbox_head set trimmed = {last}, trimmed_cache = {last}");
    DB::run(pool, &format!("begin; {note}; delete from hydracache_outbox; commit")).await;
}

/// A number whose change makes a follower, that has not read all rows, invalidate its whole caches.
pub(crate) async fn missed<DB: Statements>(pool: &Pool<DB>) -> i64 {
    DB::count(pool, "select late + trimmed_cache from hydracache_outbox_head").await
}
