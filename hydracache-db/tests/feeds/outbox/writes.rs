//! Transactions that write the outbox.

use hydracache_db::outbox::FollowerHandle;
use hydracache_db::{DbCache, DbErrorKind};
use hydracache_runtime::HydraCache;
use sqlx::Pool;

use crate::outbox::{Statements, cache, commit, following, is_cached, process};

pub(crate) async fn outbox_rows_exist_exactly_if_the_data_was_committed<DB: Statements>(pool: Pool<DB>) {
    let db = process();
    let count = || DB::count(&pool, "select count(*) from hydracache_outbox");
    let mut tx = DB::begin(&pool, &db).await;
    DB::invalidates(&mut tx, &db, "a");
    DB::rollback(tx).await;
    assert_eq!(count().await, 0);
    let mut tx = DB::begin(&pool, &db).await;
    (0..250).for_each(|at| DB::invalidates(&mut tx, &db, &format!("tag {at}")));
    DB::commit(tx).await.unwrap();
    assert_eq!(count().await, 250);
    commit(&pool, &db, "one more").await;
    let ids = DB::count(&pool, "select count(distinct id) from hydracache_outbox").await;
    assert_eq!(ids, 251);
    // Without an outbox, no rows are written.
    commit(&pool, &DbCache::new(HydraCache::local().build(), "db"), "a").await;
    assert_eq!(count().await, 251);
}

pub(crate) async fn without_outbox_tables_nothing_is_committed<DB: Statements>(pool: Pool<DB>) {
    let db = process();
    cache(&db, "a").await;
    DB::run(&pool, "drop table hydracache_outbox").await;
    let mut tx = DB::begin(&pool, &db).await;
    DB::invalidates(&mut tx, &db, "a");
    let error = DB::commit(tx).await.unwrap_err();
    assert_eq!((error.kind(), error.operation()), (DbErrorKind::Outbox, "write_outbox"));
    assert!(error.to_string().contains("outbox::migrate(&pool)"), "{error}");
    assert!(is_cached(&db, "a").await, "nothing was committed");
    DB::run(&pool, "delete from hydracache_outbox_head").await;
    let error = following(&pool, &db).start().await.map(FollowerHandle::stop).err().unwrap();
    assert_eq!(error.kind(), DbErrorKind::Outbox);
}
