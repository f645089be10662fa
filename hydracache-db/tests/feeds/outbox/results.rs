//! Writes that take a target from their result, with each driver and a second process on the outbox.
#![cfg(all(feature = "sea-orm-sqlite", feature = "diesel-sqlite", feature = "diesel-async-postgres"))]

use diesel::Connection as _;
use diesel_async::AsyncConnection as _;
use futures_util::FutureExt as _;
use hydracache::prelude::*;
use hydracache_db::outbox::{self, FollowerHandle, OutboxDatabase};
use hydracache_db::{BeginTransaction, DbCache, DbError, DbTransaction, DriverTransaction};
use sqlx::{Executor as _, MySqlPool, PgPool, Pool, SqlitePool};

use crate::outbox::{follow, following, process, servers};

#[cached(tags = ["mooring:{id}"])]
fn mooring(id: u32) -> u32 {
    id
}

#[cached(tags = ["mooring:*"])]
fn moorings() -> u32 {
    1
}

const NEITHER: [bool; 2] = [false, false];
const ONLY_THE_ROW: [bool; 2] = [true, false];
const BOTH: [bool; 2] = [true, true];

struct Processes {
    db: DbCache,
    /// The writer and the reader.
    runtimes: [Runtime; 2],
    follower: FollowerHandle,
}

impl Processes {
    async fn on<DB: OutboxDatabase>(pool: &Pool<DB>) -> Self {
        outbox::migrate(pool).await.unwrap();
        let [db, reader] = [process(), process()];
        let runtimes = [&db, &reader].map(|db| Runtime::builder().cache(db.cache().clone()).build().unwrap());
        Self { db, runtimes, follower: follow(following(pool, &reader)).await }
    }

    /// For the writer and the reader: whether the row and the count are still cached after the write.
    async fn cached_after(&self, write: impl Future) -> [[bool; 2]; 2] {
        for runtime in &self.runtimes {
            runtime.sync_scope(|| (mooring(7), moorings()));
        }
        self.runtimes[0].scope(write).await;
        self.follower.caught_up().await.unwrap();
        let cached = || [mooring::peek(7).is_some(), moorings::peek().is_some()];
        self.runtimes.each_ref().map(|runtime| runtime.sync_scope(cached))
    }

    async fn check_writes_that_end_their_transaction(&self, pool: impl BeginTransaction + Copy) {
        let begin = async || self.db.begin(pool).await.unwrap();
        assert_eq!(self.cached_after(commits(begin().await, Ok(7))).await, [NEITHER; 2]);
        assert_eq!(self.cached_after(rolls_back(begin().await)).await, [BOTH; 2]);
        assert_eq!(self.cached_after(commits(begin().await, Err(()))).await, [ONLY_THE_ROW; 2]);
        assert_eq!(self.cached_after(commits_with_condition(begin().await)).await, [NEITHER; 2]);
        let tx = begin().await;
        let fails_late = async {
            fails(&tx).unwrap_err();
            tx.commit().await.unwrap();
        };
        assert_eq!(self.cached_after(fails_late).await, [ONLY_THE_ROW; 2]);
    }
}

#[invalidates(tags = ["mooring:{result}"], new_row, at = commit(tx))]
async fn commits<X: DriverTransaction>(tx: DbTransaction<X>, outcome: Result<u32, ()>) -> Result<u32, ()> {
    tx.commit().await.unwrap();
    outcome
}

#[invalidates(tags = ["mooring:{result}"], new_row, at = commit(tx))]
async fn rolls_back<X: DriverTransaction>(tx: DbTransaction<X>) -> u32 {
    tx.rollback().await.unwrap();
    7
}

#[invalidates(tags = ["mooring:7"], when = |is_committed| *is_committed, at = commit(tx))]
async fn commits_with_condition<X: DriverTransaction>(tx: DbTransaction<X>) -> bool {
    tx.commit().await.is_ok()
}

#[invalidates(tags = ["mooring:{result}"], new_row, at = commit(tx))]
fn fails(tx: &impl hydracache::writes::AtCommit) -> Result<u32, ()> {
    Err(())
}

#[tokio::test]
async fn on_sqlite_with_sqlx_sea_orm_and_diesel() {
    let (url, folder) = servers::sqlite();
    let pool = SqlitePool::connect(&url).await.unwrap();
    let both = Processes::on(&pool).await;
    both.check_writes_that_end_their_transaction(&pool).await;
    both.check_writes_that_end_their_transaction(&sea_orm::DatabaseConnection::from(pool)).await;

    // Diesel commits after its closure, so a write cannot do that itself.
    let file = folder.path().join("data.db");
    let mut conn = diesel::SqliteConnection::establish(file.to_str().unwrap()).unwrap();
    let write = async { both.db.transaction(&mut conn, |_, tx| Ok::<_, DbError>(fails(tx))).unwrap() };
    assert_eq!(both.cached_after(write).await, [ONLY_THE_ROW; 2]);
}

#[tokio::test]
async fn a_commit_on_a_borrowed_connection_carries_all_that_the_write_could_name() {
    #[invalidates(mooring(*result), new_row, at = commit(tx))]
    async fn by_key<X: DriverTransaction>(tx: DbTransaction<X>) -> u32 {
        tx.commit().await.unwrap();
        7
    }
    #[invalidates(mooring(*id), at = commit(tx))]
    async fn by_argument<X: DriverTransaction>(tx: DbTransaction<X>, id: &mut u32) {
        tx.commit().await.unwrap();
        *id = 7;
    }
    #[invalidates(tags = ["berth:{result}"], new_row, at = commit(tx))]
    async fn elsewhere<X: DriverTransaction>(tx: DbTransaction<X>) -> u32 {
        tx.commit().await.unwrap();
        7
    }
    #[invalidates(mooring(*result), new_row, at = commit(tx))]
    fn other_row(tx: &impl hydracache::writes::AtCommit) -> u32 {
        8
    }
    const ONLY_THE_COUNT: [bool; 2] = [false, true];

    let (url, _folder) = servers::sqlite();
    let pool = SqlitePool::connect(&url).await.unwrap();
    let both = Processes::on(&pool).await;
    let mut connection = pool.acquire().await.unwrap();
    let tx = both.db.begin(&mut *connection).await.unwrap();
    assert_eq!(both.cached_after(by_key(tx)).await, [ONLY_THE_COUNT; 2]);
    let tx = both.db.begin(&mut *connection).await.unwrap();
    assert_eq!(both.cached_after(by_argument(tx, &mut 0)).await, [ONLY_THE_COUNT; 2]);
    let tx = both.db.begin(&mut *connection).await.unwrap();
    assert_eq!(both.cached_after(commits(tx, Ok(7))).await, [NEITHER; 2]);
    let tx = both.db.begin(&mut *connection).await.unwrap();
    assert_eq!(both.cached_after(elsewhere(tx)).await, [BOTH; 2]);
    let tx = both.db.begin(&mut *connection).await.unwrap();
    assert_eq!(both.cached_after(rolls_back(tx)).await, [BOTH; 2]);

    // A write that ends before the commit has its exact targets.
    let tx = both.db.begin(&mut *connection).await.unwrap();
    let write = async {
        other_row(&tx);
        tx.commit().await.unwrap();
    };
    assert_eq!(both.cached_after(write).await, [BOTH; 2]);
}

/// The late target takes a second transaction, which needs the connection that the other write holds.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_method_that_commits_does_not_block_another_write_of_its_task() {
    struct UnitOfWork(Option<DbTransaction<sqlx::Transaction<'static, sqlx::Sqlite>>>);

    impl UnitOfWork {
        #[invalidates(tags = ["mooring:{result}"], new_row, at = commit(self.0.as_ref().unwrap()))]
        async fn insert(&mut self, id: u32) -> u32 {
            self.0.take().unwrap().commit().await.unwrap();
            id
        }
    }

    let (url, _folder) = servers::sqlite();
    let both = Processes::on(&SqlitePool::connect(&url).await.unwrap()).await;
    let single = sqlx::sqlite::SqlitePoolOptions::new().max_connections(1).connect(&url).await.unwrap();
    let insert = async |id| UnitOfWork(Some(both.db.begin(&single).await.unwrap())).insert(id).await;
    let writes = futures_util::future::join_all([7, 8, 9].map(insert));
    assert_eq!(both.cached_after(writes).await, [NEITHER; 2]);
}

#[tokio::test]
async fn on_postgres_with_sqlx_and_diesel_async() {
    let Some(url) = servers::postgres().await else { return };
    let pool = PgPool::connect(&url).await.unwrap();
    let both = Processes::on(&pool).await;
    both.check_writes_that_end_their_transaction(&pool).await;

    let mut conn = diesel_async::AsyncPgConnection::establish(&url).await.unwrap();
    let write = both.db.transaction_async(&mut conn, async |_, tx| Ok::<_, DbError>(fails(tx)));
    assert_eq!(both.cached_after(write.map(Result::unwrap)).await, [ONLY_THE_ROW; 2]);
}

#[tokio::test]
async fn on_mariadb_even_if_a_rollback_leaves_the_row() {
    let Some(url) = servers::mariadb().await else { return };
    let pool = MySqlPool::connect(&url).await.unwrap();
    let both = Processes::on(&pool).await;
    both.check_writes_that_end_their_transaction(&pool).await;

    pool.execute("create table moorings (id int) engine = MyISAM").await.unwrap();
    let mut tx = both.db.begin(&pool).await.unwrap();
    tx.execute("insert into moorings values (7)").await.unwrap();
    assert_eq!(both.cached_after(rolls_back(tx)).await, [NEITHER; 2]);
}

#[hydracache::test]
async fn the_audit_does_not_blame_a_value_between_the_commit_and_the_result() {
    #[cached(skip(pool), tags = ["buoy:*"])]
    async fn buoys(pool: &SqlitePool) -> i64 {
        sqlx::query_scalar("select count(*) from buoys").fetch_one(pool).await.unwrap()
    }
    #[invalidates(tags = ["buoy:{result}"], new_row, at = commit(tx))]
    async fn insert(mut tx: DbTransaction<sqlx::Transaction<'_, sqlx::Sqlite>>) -> i64 {
        let id = tx.execute("insert into buoys default values").await.unwrap().last_insert_rowid();
        tx.commit().await.unwrap();
        id
    }

    let (url, _folder) = servers::sqlite();
    let pool = SqlitePool::connect(&url).await.unwrap();
    pool.execute("create table buoys (id integer primary key)").await.unwrap();
    let db = DbCache::new(Runtime::current().default_cache().clone(), "db");
    assert_eq!(buoys(&pool).await, 0);
    insert(db.begin(&pool).await.unwrap()).await;
    assert_eq!(buoys(&pool).await, 1);
}
