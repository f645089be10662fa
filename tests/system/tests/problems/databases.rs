//! Mistakes with connections, queries and feeds.

use hydracache::prelude::*;
use hydracache_db::outbox::{self, OutboxFollower, OutboxRelay};
use hydracache_db::postgres::{Triggers, triggers};
use hydracache_db::sqlite::SqliteFeed;
use hydracache_db::{DbCache, DbTransaction};
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{Connection as _, Executor as _, SqliteConnection, SqliteExecutor, SqlitePool};
pub(crate) use test_tools::servers::postgres;

use crate::process::{installed, local};

const CREATE: &str = "create table items (id integer primary key); insert into items values (1)";

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "item", table = "items")]
struct Item {
    #[hydracache(id)]
    id: i64,
}

/// Each scenario has a working folder of its own.
fn file() -> SqliteConnectOptions {
    SqliteConnectOptions::new().filename("shop.db").create_if_missing(true)
}

pub(crate) async fn pool() -> SqlitePool {
    let pool = SqlitePool::connect_with(file()).await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    pool
}

async fn connection() -> SqliteConnection {
    SqliteConnection::connect("sqlite::memory:").await.unwrap()
}

#[cached(skip(db), tags = ["stock"])]
async fn stock(db: impl SqliteExecutor<'_>) -> i64 {
    sqlx::query_scalar("select 1").fetch_one(db).await.unwrap()
}

#[invalidates(tags = ["stock"])]
async fn restock(connection: &mut SqliteConnection) {
    connection.execute(CREATE).await.unwrap();
}

pub(crate) async fn write_in_a_transaction() {
    let mut connection = connection().await;
    let mut transaction = connection.begin().await.unwrap();
    restock(&mut transaction).await;
    transaction.commit().await.unwrap();
}

pub(crate) async fn open_transaction(cured: bool) -> Runtime {
    #[invalidates(tags = ["stock"])]
    async fn commits() {
        write_in_a_transaction().await;
    }

    let runtime = installed(local());
    if cured {
        commits().await;
    } else {
        write_in_a_transaction().await;
    }
    runtime
}

pub(crate) async fn missed_outbox(cured: bool) -> Runtime {
    #[cached]
    fn label(id: u64) -> u64 {
        id
    }
    #[invalidates(label(*result), new_row, at = commit(tx))]
    async fn insert(tx: DbTransaction<sqlx::Transaction<'_, sqlx::Sqlite>>) -> u64 {
        tx.commit().await.unwrap();
        7
    }

    let runtime = installed(local());
    let db = DbCache::new(runtime.default_cache().clone(), "db").with_outbox();
    let pool = pool().await;
    let mut connection = pool.acquire().await.unwrap();
    label(7);
    if cured {
        insert(db.begin(&pool).await.unwrap()).await;
    } else {
        insert(db.begin(&mut *connection).await.unwrap()).await;
    }
    runtime
}

pub(crate) async fn undecided_write(cured: bool) -> Runtime {
    #[invalidates(tags = ["stock"])]
    async fn write(db: impl SqliteExecutor<'_>) {
        db.execute(CREATE).await.unwrap();
    }

    let runtime = installed(local());
    if cured {
        write(&pool().await).await;
    } else {
        write(&mut connection().await).await;
    }
    runtime
}

pub(crate) async fn undecided_read(cured: bool) -> Runtime {
    let runtime = installed(local());
    if cured {
        stock(&pool().await).await;
    } else {
        stock(&mut connection().await).await;
    }
    runtime
}

#[cached(skip(db))]
async fn level(db: &SqlitePool, tenant: usize) -> i64 {
    sqlx::query_scalar("select 1").fetch_one(db).await.unwrap()
}

async fn two_databases() -> [SqlitePool; 2] {
    [pool().await, SqlitePool::connect("sqlite::memory:").await.unwrap()]
}

pub(crate) async fn database_of_each_tenant(cured: bool) -> Runtime {
    let runtime = installed(local());
    for (tenant, db) in two_databases().await.iter().enumerate() {
        level(db, if cured { tenant } else { 0 }).await;
    }
    runtime
}

pub(crate) async fn replica_of_a_function(cured: bool) -> Runtime {
    #[cached(skip(db), one_database)]
    async fn level_of_any(db: &SqlitePool) -> i64 {
        level::uncached(db, 0).await
    }

    let runtime = installed(local());
    for db in &two_databases().await {
        if cured {
            level_of_any(db).await
        } else {
            level(db, 0).await
        };
    }
    runtime
}

pub(crate) async fn replica_of_a_cache(cured: bool) -> Runtime {
    let runtime = installed(local().one_database(cured));
    for db in &two_databases().await {
        level(db, 0).await;
    }
    runtime
}

pub(crate) async fn unknown_connection(cured: bool) -> Runtime {
    struct Wrapped<C>(C);
    #[invalidates(tags = ["stock"])]
    async fn write_wrapped(connection: &mut Wrapped<SqliteConnection>) {
        connection.0.execute(CREATE).await.unwrap();
    }

    let (runtime, mut wrapped) = (installed(local()), Wrapped(connection().await));
    if cured {
        restock(&mut wrapped.0).await;
    } else {
        write_wrapped(&mut wrapped).await;
    }
    runtime
}

pub(crate) async fn attached_early(cured: bool) -> Runtime {
    let (runtime, mut connection) =
        (installed(local()), SqliteConnection::connect_with(&file()).await.unwrap());
    let db = DbCache::new(runtime.default_cache().clone(), "shop");
    let feed = SqliteFeed::builder().rows_of::<Item>(&db).unwrap().start(&file()).await.unwrap();
    feed.attach(&mut connection).await.unwrap();
    connection.execute(CREATE).await.unwrap();
    if cured {
        feed.attach(&mut connection).await.unwrap();
    }
    connection.execute("update items set id = 2").await.unwrap();
    runtime
}

/// Runs `scenario` on a new database with an outbox and the table `items`.
async fn on_postgres(scenario: impl AsyncFnOnce(&Runtime, sqlx::PgPool)) -> Runtime {
    let runtime = installed(local());
    let name = format!("problems_{}", fastrand::u64(..));
    let options: sqlx::postgres::PgConnectOptions = postgres().unwrap().parse().unwrap();
    let mut admin = sqlx::PgConnection::connect_with(&options).await.unwrap();
    admin.execute(sqlx::AssertSqlSafe(format!("create database {name}"))).await.unwrap();
    let pool = sqlx::PgPool::connect_with(options.database(&name)).await.unwrap();
    pool.execute(CREATE).await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    scenario(&runtime, pool).await;
    admin.execute(sqlx::AssertSqlSafe(format!("drop database {name} with (force)"))).await.unwrap();
    runtime
}

async fn follow(runtime: &Runtime, pool: &sqlx::PgPool) -> outbox::FollowerHandle {
    OutboxFollower::new(pool.clone()).apply_to_cache(runtime.default_cache()).start().await.unwrap()
}

/// This fix needs no restart.
pub(crate) async fn missing_triggers(cured: bool) -> Runtime {
    on_postgres(async |runtime, pool| {
        hydracache_db::postgres::install_triggers::<Item>(&pool).await.unwrap();
        pool.execute("alter table items disable trigger user").await.unwrap();
        let follower = follow(runtime, &pool).await;
        follower.caught_up().await.unwrap();
        assert!(runtime.problems().concat().contains("lacks its triggers"));
        if cured {
            pool.execute("alter table items enable trigger user").await.unwrap();
            follower.caught_up().await.unwrap();
        }
        follower.stop().await;
    })
    .await
}

pub(crate) async fn hidden_outbox(cured: bool) -> Runtime {
    on_postgres(async |runtime, pool| {
        // A predefined role, because a new one would outlive the database.
        pool.execute("grant all on all tables in schema public to pg_monitor").await.unwrap();
        pool.execute("alter table hydracache_outbox enable row level security").await.unwrap();
        if cured {
            let policy = "create policy app on hydracache_outbox to pg_monitor using (true)";
            pool.execute(policy).await.unwrap();
        }
        let options = (*pool.connect_options()).clone().options([("role", "pg_monitor")]);
        let relay = OutboxRelay::new(sqlx::PgPool::connect_lazy_with(options));
        relay.publish_for_cache(runtime.default_cache()).run_once().await.unwrap();
    })
    .await
}

pub(crate) async fn feed_flushes(cured: bool) -> Runtime {
    on_postgres(async |runtime, pool| {
        let limit = if cured { 10 } else { 2 };
        pool.execute("insert into items values (2), (3)").await.unwrap();
        triggers::<Item>().unwrap().row_limit(limit).install(&pool).await.unwrap();
        let follower = follow(runtime, &pool).await;
        for _ in 0..10 {
            pool.execute("update items set id = id").await.unwrap();
            follower.caught_up().await.unwrap();
        }
        follower.stop().await;
    })
    .await
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "verse", table = "verses", tags = ["poem:{poem_id}"])]
struct Verse {
    #[hydracache(id)]
    id: i64,
    poem_id: i64,
}

/// Runs `read` beside a follower of these triggers.
async fn followed(triggers: Triggers, read: fn() -> u8) -> Runtime {
    on_postgres(async |runtime, pool| {
        pool.execute("create table verses (id bigint, poem_id bigint)").await.unwrap();
        triggers.install(&pool).await.unwrap();
        let follower = follow(runtime, &pool).await;
        read();
        follower.caught_up().await.unwrap();
        follower.stop().await;
    })
    .await
}

pub(crate) async fn feed_misses_tag(cured: bool) -> Runtime {
    #[cached(tags = ["poem:{poem}"])]
    fn poem_length(poem: i64) -> u8 {
        1
    }

    let verses = triggers::<Verse>().unwrap();
    followed(if cured { verses.with_tag("poem:{poem_id}").unwrap() } else { verses }, || poem_length(1)).await
}

pub(crate) async fn feed_misses_function(cured: bool) -> Runtime {
    #[cached]
    fn verses_before() -> u8 {
        1
    }

    #[cached(tags = ["verse:*"])]
    fn verses_after() -> u8 {
        1
    }

    #[invalidates(tags = ["verse:{id}"], all(verses_before), all(verses_after))]
    fn add_verse(id: i64) {}

    let runtime =
        followed(triggers::<Verse>().unwrap(), if cured { verses_after } else { verses_before }).await;
    add_verse(1);
    runtime
}
