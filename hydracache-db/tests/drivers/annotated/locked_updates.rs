//! Transactions lock a row with `select .. for update`, read it through the cache, and add one.
#![cfg(all(feature = "sqlx-postgres", feature = "sqlx-mysql"))]

const WRITERS: i64 = 3;
const UPDATES: i64 = 40;

macro_rules! locked_updates {
    ($server:ident, $database:ty) => {
        mod $server {
            use hydracache::prelude::*;
            use hydracache_db::DbCache;
            use hydracache_db::sqlx::SqlxTransaction;
            use sqlx::AssertSqlSafe;

            use super::{UPDATES, WRITERS};

            type Pool = sqlx::Pool<$database>;

            #[cached(skip(pool), tags = ["balance"])]
            async fn balance(pool: &Pool) -> i64 {
                sqlx::query_scalar("select n from account").fetch_one(pool).await.unwrap()
            }

            async fn lock(tx: &mut SqlxTransaction<'_, $database>) {
                sqlx::query("select n from account for update").execute(&mut **tx).await.unwrap();
            }

            #[invalidates(tags = ["balance"], at = commit(tx))]
            async fn save(tx: &mut SqlxTransaction<'_, $database>, n: i64) {
                let update = AssertSqlSafe(format!("update account set n = {n}"));
                sqlx::raw_sql(update).execute(&mut **tx).await.unwrap();
            }

            #[invalidates(tags = ["balance"], at = commit(tx))]
            async fn add_one(tx: &mut SqlxTransaction<'_, $database>, pool: &Pool) {
                lock(tx).await;
                save(tx, balance(pool).await + 1).await;
            }

            async fn write(pool: Pool, reads_in_write: bool) {
                let db = DbCache::new(Runtime::current().default_cache().clone(), "bank");
                for _ in 0..UPDATES {
                    // So the next read would be a hit.
                    balance(&pool).await;
                    let mut tx = db.begin(&pool).await.unwrap();
                    if reads_in_write {
                        add_one(&mut tx, &pool).await;
                    } else {
                        lock(&mut tx).await;
                        save(&mut tx, balance(&pool).await + 1).await;
                    }
                    tx.commit().await.unwrap();
                }
            }

            async fn assert_none_is_lost(process: impl Fn() -> Runtime, reads_in_write: bool) {
                let Some(url) = crate::servers::$server().await else { return };
                let pool = Pool::connect(&url).await.unwrap();
                let table = "create table account (n bigint not null); insert into account values (0)";
                sqlx::raw_sql(table).execute(&pool).await.unwrap();
                let writers = (0..WRITERS).map(|_| process().scope(write(pool.clone(), reads_in_write)));
                writers.collect::<tokio::task::JoinSet<_>>().join_all().await;
                assert_eq!(balance::uncached(&pool).await, WRITERS * UPDATES);
            }

            fn process() -> Runtime {
                Runtime::builder().cache(HydraCache::local()).build().unwrap()
            }

            #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            async fn one_process_loses_no_update() {
                let only = process();
                assert_none_is_lost(|| only.clone(), false).await;
            }

            /// These processes hear none of each other's invalidations.
            #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            async fn several_processes_lose_none_if_the_write_reads() {
                assert_none_is_lost(process, true).await;
            }
        }
    };
}

locked_updates!(postgres, sqlx::Postgres);
locked_updates!(mysql, sqlx::MySql);
