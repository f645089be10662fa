//! Writing, following and relaying the outbox on each database.
#![cfg(all(feature = "sqlx-sqlite", feature = "sqlx-postgres", feature = "sqlx-mysql"))]

mod bus;
mod follower;
mod format_1;
mod functions;
mod mysql;
mod pressure;
mod relay;
mod results;
use crate::servers;
mod upgrade;
mod writes;

use std::time::Duration;

use hydracache_db::outbox::{self, FollowerHandle, OutboxDatabase, OutboxFollower};
use hydracache_db::{DbCache, DbTransaction, Result};
use hydracache_runtime::{CacheInvalidation, HydraCache};
use sqlx::{AssertSqlSafe, Pool, Transaction};

/// An hour. The follower reads the outbox only when a test requests it.
const NEVER: Duration = Duration::from_secs(3600);

/// The operations of the tests on a database.
trait Statements: OutboxDatabase {
    fn run(pool: &Pool<Self>, sql: &str) -> impl Future<Output = ()> + Send;
    fn count(pool: &Pool<Self>, sql: &'static str) -> impl Future<Output = i64> + Send;
    fn begin(
        pool: &Pool<Self>,
        db: &DbCache,
    ) -> impl Future<Output = DbTransaction<Transaction<'static, Self>>> + Send;
    fn commit(tx: DbTransaction<Transaction<'static, Self>>) -> impl Future<Output = Result<()>> + Send;
    fn rollback(tx: DbTransaction<Transaction<'static, Self>>) -> impl Future<Output = ()> + Send;
    /// Adds one row, which invalidates the queries with this tag.
    fn invalidates(tx: &mut DbTransaction<Transaction<'static, Self>>, db: &DbCache, tag: &str);
}

macro_rules! statements {
    ($($database:ident),*) => {$(
        impl Statements for sqlx::$database {
            async fn run(pool: &Pool<Self>, sql: &str) {
                sqlx::raw_sql(AssertSqlSafe(sql)).execute(pool).await.unwrap();
            }

            async fn count(pool: &Pool<Self>, sql: &'static str) -> i64 {
                sqlx::query_scalar(sql).fetch_one(pool).await.unwrap()
            }

            async fn begin(pool: &Pool<Self>, db: &DbCache) -> DbTransaction<Transaction<'static, Self>> {
                db.begin(pool).await.unwrap()
            }

            async fn commit(tx: DbTransaction<Transaction<'static, Self>>) -> Result<()> {
                tx.commit().await
            }

            async fn rollback(tx: DbTransaction<Transaction<'static, Self>>) {
                tx.rollback().await.unwrap();
            }

            fn invalidates(tx: &mut DbTransaction<Transaction<'static, Self>>, db: &DbCache, tag: &str) {
                tx.invalidations().add(db.cache(), CacheInvalidation::Tag(format!("db:db:{tag}")));
            }
        }
    )*};
}
statements!(Sqlite, Postgres, MySql);

/// SQLite does not queue its writers, so on a busy machine one of many can wait longer than the default 5 s.
async fn patient_sqlite(url: &str) -> sqlx::Result<sqlx::SqlitePool> {
    let options: sqlx::sqlite::SqliteConnectOptions = url.parse()?;
    Pool::connect_with(options.busy_timeout(std::time::Duration::from_secs(60))).await
}

/// A new cache, as another process would have.
fn process() -> DbCache {
    DbCache::new(HydraCache::local().build(), "db").with_outbox()
}

async fn commit<DB: Statements>(pool: &Pool<DB>, db: &DbCache, tag: &str) {
    let mut tx = DB::begin(pool, db).await;
    DB::invalidates(&mut tx, db, tag);
    DB::commit(tx).await.unwrap();
}

/// Caches a value with a tag.
async fn cache(db: &DbCache, tag: &str) {
    let load = || async { Ok::<_, std::io::Error>(7) };
    db.cached::<usize>().key(tag).tag(tag).load(load).await.unwrap();
}

async fn is_cached(db: &DbCache, tag: &str) -> bool {
    db.cache().contains_key(format!("db:{tag}")).await
}

fn following<DB: OutboxDatabase>(pool: &Pool<DB>, db: &DbCache) -> OutboxFollower<DB> {
    // The tests simulate two processes in one.
    OutboxFollower::new(pool.clone()).apply_to(db).own_rows_too().poll_every(NEVER)
}

/// Starts a follower and waits until it has read the outbox.
async fn follow<DB: OutboxDatabase>(follower: OutboxFollower<DB>) -> FollowerHandle {
    let handle = follower.start().await.unwrap();
    handle.caught_up().await.unwrap();
    handle
}

/// Deletes all rows. PostgreSQL keeps those that are newer than the oldest running transaction of any test.
async fn trim<DB: Statements>(pool: &Pool<DB>) -> u64 {
    let mut trimmed = 0;
    loop {
        trimmed += outbox::trim(pool, Duration::ZERO).await.unwrap();
        if DB::count(pool, "select count(*) from hydracache_outbox").await == 0 {
            return trimmed;
        }
    }
}

/// Creates each test on each database. `$tables` is the function that prepares it, and the name of the
/// module.
macro_rules! on_each_database {
    ($($tables:ident),+ => $tests:tt) => {$(
        mod $tables {
            on_each_database!(sqlite: crate::outbox::patient_sqlite, Some(crate::outbox::servers::sqlite()), $tables, $tests);
            on_each_database!(postgres: sqlx::PgPool::connect, crate::outbox::servers::postgres().await.zip(Some(())), $tables, $tests);
            on_each_database!(mariadb: sqlx::MySqlPool::connect, crate::outbox::servers::mariadb().await.zip(Some(())), $tables, $tests);
            on_each_database!(mysql: sqlx::MySqlPool::connect, crate::outbox::servers::mysql().await.zip(Some(())), $tables, $tests);
        }
    )+};
    ($name:ident: $connect:path, $database:expr, $tables:ident, { $($module:ident: $($test:ident),+;)+ }) => {
        mod $name {
            $($(
                #[test]
                fn $test() {
                    crate::outbox::run(Box::pin(async {
                        let Some((url, _folder)) = $database else { return };
                        let pool = $connect(&url).await.unwrap();
                        crate::outbox::upgrade::$tables(&pool).await;
                        crate::outbox::$module::$test(pool).await;
                    }));
                }
            )+)+
        }
    };
}

/// Not generic, so that the runtime is compiled once for all tests.
fn run(test: std::pin::Pin<Box<dyn Future<Output = ()>>>) {
    tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .unwrap()
        .block_on(test);
}

#[test]
fn a_follower_works_over_the_socket_of_mysql_and_mariadb() {
    run(Box::pin(async {
        for url in [servers::mariadb().await, servers::mysql().await].into_iter().flatten() {
            let Some(url) = servers::over_socket(&url).await else { continue };
            let pool = sqlx::MySqlPool::connect(&url).await.unwrap();
            outbox::migrate(&pool).await.unwrap();
            follower::a_commit_invalidates_in_another_process(pool).await;
        }
    }));
}

on_each_database!(tables_of_format_1 => {
    upgrade:
        old_tables_give_one_error_that_names_migrate,
        no_row_is_lost_while_programs_migrate_and_old_ones_write,
        an_interrupted_upgrade_is_completed,
        the_statements_for_migration_tools_upgrade_too,
        a_trim_of_either_release_is_noticed_by_the_other;
});

on_each_database!(upgraded_tables, tables_of_format_2 => {
    writes:
        outbox_rows_exist_exactly_if_the_data_was_committed;
    follower:
        a_commit_invalidates_in_another_process,
        no_row_is_missed_in_any_commit_order,
        no_text_rolls_back_a_transaction,
        rows_that_are_trimmed_unread_invalidate_everything;
    relay:
        a_relay_publishes_each_row_once_and_deletes_old_ones;
});

on_each_database!(new_tables => {
    writes:
        outbox_rows_exist_exactly_if_the_data_was_committed,
        without_outbox_tables_nothing_is_committed;
    follower:
        a_commit_invalidates_in_another_process,
        an_invalidation_outside_of_a_transaction_reaches_another_process,
        a_stopped_follower_leaves_nothing_that_may_become_stale,
        invalidations_of_annotated_functions_reach_another_process,
        no_row_is_missed_in_any_commit_order,
        no_text_rolls_back_a_transaction,
        rows_that_are_trimmed_unread_invalidate_everything,
        a_row_of_an_unknown_kind_invalidates_everything,
        a_row_is_applied_to_the_cache_that_it_names,
        the_caches_are_invalidated_when_the_outbox_is_unreachable_for_too_long,
        starting_a_follower_invalidates_all_caches,
        a_follower_does_not_use_the_connections_of_the_program;
    pressure:
        caches_of_one_process_apply_the_rows_of_each_other,
        a_relay_publishes_many_rows_in_a_short_time,
        old_rows_are_deleted_in_small_transactions,
        programs_can_migrate_at_the_same_time;
    relay:
        a_relay_publishes_each_row_once_and_deletes_old_ones,
        an_outbox_row_with_a_too_long_tag_is_skipped;
});
