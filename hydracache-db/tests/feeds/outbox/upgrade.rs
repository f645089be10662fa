//! Tables of earlier releases. The folders `format_1` and `format_2` have the migrations of `f0551b1` and
//! `f41efbd`.

use std::cell::Cell;
use std::time::Duration;

use hydracache_db::DbErrorKind;
use hydracache_db::outbox::{self, Dialect, OutboxBus, OutboxRelay};
use sqlx::Pool;

pub(crate) use crate::outbox::format_1::migrate as tables_of_format_1;
use crate::outbox::{Statements, cache, commit, follow, following, format_1, is_cached, process, trim};

pub(crate) async fn new_tables<DB: Statements>(pool: &Pool<DB>) {
    outbox::migrate(pool).await.unwrap();
}

pub(crate) async fn upgraded_tables<DB: Statements>(pool: &Pool<DB>) {
    format_1::migrate(pool).await;
    outbox::migrate(pool).await.unwrap();
}

pub(crate) async fn tables_of_format_2<DB: Statements>(pool: &Pool<DB>) {
    let sql = match DB::DIALECT {
        Dialect::Sqlite => include_str!("format_2/sqlite.sql"),
        Dialect::Postgres => include_str!("format_2/postgres.sql"),
        _ => include_str!("format_2/mysql.sql"),
    };
    DB::run(pool, sql).await;
}

/// The number of rows that a relay publishes.
async fn relay<DB: Statements>(pool: &Pool<DB>) -> u64 {
    let relayed = OutboxRelay::new(pool.clone()).publish_for(&process()).run_once().await.unwrap();
    assert_eq!(relayed.skipped, 0);
    relayed.published
}

pub(crate) async fn old_tables_give_one_error_that_names_migrate<DB: Statements>(pool: Pool<DB>) {
    for error in [
        following(&pool, &process()).start().await.unwrap_err(),
        OutboxRelay::new(pool.clone()).publish_for(&process()).run_once().await.unwrap_err(),
        OutboxBus::start(pool.clone()).await.unwrap_err(),
        outbox::trim(&pool, Duration::ZERO).await.unwrap_err(),
    ] {
        assert_eq!(error.kind(), DbErrorKind::Outbox);
        let text = error.to_string();
        assert!(text.contains("have format 1") && text.contains("outbox::migrate(&pool)"), "{text}");
    }
}

pub(crate) async fn no_row_is_lost_while_programs_migrate_and_old_ones_write<DB: Statements>(pool: Pool<DB>) {
    format_1::commit(&pool, "before").await;
    let (migrated, written) = (Cell::new(0), Cell::new(1));
    let migrate = async || {
        outbox::migrate(&pool).await.unwrap();
        migrated.set(migrated.get() + 1);
    };
    // SQLite's lock is not fair, so writers that never pause would keep the others out.
    let write = async || {
        while migrated.get() < 3 && (DB::DIALECT != Dialect::Sqlite || written.get() < 20) {
            format_1::commit(&pool, "meanwhile").await;
            written.set(written.get() + 1);
        }
    };
    tokio::join!(write(), migrate(), migrate(), write(), migrate());
    assert_eq!(relay(&pool).await, written.get());
}

pub(crate) async fn an_interrupted_upgrade_is_completed<DB: Statements>(pool: Pool<DB>) {
    let steps = DB::DIALECT.upgrade_from(1);
    // This test takes the tables back to format 1. A connection to SQLite checks `add column` against the
    // schema that it last read, and reads it again only when a statement runs.
    let read_schema = "select count(*) from hydracache_outbox_head";
    for done in 1..=steps.len() {
        // MySQL commits each change of a table.
        DB::run(&pool, &format!("{read_schema};\nbegin;\n{};\nrollback", steps[..done].join(";\n"))).await;
        format_1::commit(&pool, "old").await;
        outbox::migrate(&pool).await.unwrap();
        commit(&pool, &process(), "new").await;
        assert_eq!(relay(&pool).await, 2, "after {done} steps");
        for table in ["", "_head", "_log"] {
            DB::run(&pool, &format!("drop table if exists hydracache_outbox{table}")).await;
        }
        format_1::migrate(&pool).await;
    }
}

pub(crate) async fn the_statements_for_migration_tools_upgrade_too<DB: Statements>(pool: Pool<DB>) {
    format_1::commit(&pool, "old").await;
    for statement in DB::DIALECT.upgrade_from(1) {
        DB::run(&pool, statement).await;
    }
    commit(&pool, &process(), "new").await;
    assert_eq!((relay(&pool).await, relay(&pool).await, trim(&pool).await), (2, 0, 2));
}

pub(crate) async fn a_trim_of_either_release_is_noticed_by_the_other<DB: Statements>(pool: Pool<DB>) {
    outbox::migrate(&pool).await.unwrap();
    let missed = format_1::missed(&pool).await;
    commit(&pool, &process(), "a").await;
    trim(&pool).await;
    assert_ne!(format_1::missed(&pool).await, missed);

    let reader = process();
    let follower = follow(following(&pool, &reader)).await;
    cache(&reader, "a").await;
    format_1::commit(&pool, "a").await;
    format_1::trim(&pool).await;
    follower.caught_up().await.unwrap();
    assert!(!is_cached(&reader, "a").await);
    // In PostgreSQL, running transactions of other tests can delay the recovery.
    let recover = async {
        while !is_cached(&reader, "a").await {
            cache(&reader, "a").await;
            follower.caught_up().await.unwrap();
        }
    };
    tokio::time::timeout(Duration::from_secs(120), recover)
        .await
        .expect("the follower trusts its cache again");
}
