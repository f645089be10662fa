//! Processes that are killed after a commit, before they can publish its invalidations.
#![cfg(all(feature = "sqlx-sqlite", feature = "sqlx-postgres", feature = "sqlx-mysql"))]

use crate::servers;

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use hydracache_db::outbox::{self, OutboxDatabase, OutboxFollower, OutboxRelay};
use hydracache_db::{CacheEntity, DbCache};
use hydracache_runtime::HydraCache;
use sqlx::{AssertSqlSafe, Pool};

/// The environment variable with the database URL for the writer process.
const WRITES_TO: &str = "HYDRACACHE_TEST_WRITES_TO";

/// The number of rows.
const ROWS: i64 = 8;

struct Account;

impl CacheEntity for Account {
    type Id = i64;
    const ENTITY: &'static str = "account";
}

fn accounts() -> DbCache {
    DbCache::new(HydraCache::local().build(), "bank").with_outbox()
}

/// How often a writer is killed on each database.
fn kills() -> u32 {
    std::env::var("HYDRACACHE_OUTBOX_KILLS").map_or(20, |count| count.parse().unwrap())
}

trait Bank: OutboxDatabase {
    async fn connect(url: &str) -> Pool<Self>;
    async fn prepare(pool: &Pool<Self>);
    /// Increments the rows in an endless loop, and prints a line after each commit.
    async fn write(pool: Pool<Self>);
    async fn cached(pool: &Pool<Self>, accounts: &DbCache, id: i64) -> i64;
    async fn there(pool: &Pool<Self>) -> BTreeMap<i64, i64>;
}

macro_rules! bank {
    ($($database:ident),*) => {$(
        impl Bank for sqlx::$database {
            async fn connect(url: &str) -> Pool<Self> {
                Pool::connect(url).await.unwrap()
            }

            async fn prepare(pool: &Pool<Self>) {
                outbox::migrate(pool).await.unwrap();
                let table = "create table accounts (id bigint primary key, balance bigint not null)";
                sqlx::raw_sql(table).execute(pool).await.unwrap();
                for id in 0..ROWS {
                    let row = format!("insert into accounts values ({id}, 0)");
                    sqlx::raw_sql(AssertSqlSafe(row)).execute(pool).await.unwrap();
                }
            }

            async fn write(pool: Pool<Self>) {
                let accounts = accounts();
                for id in (0..ROWS).cycle() {
                    let mut tx = accounts.begin(&pool).await.unwrap();
                    let sql = format!("update accounts set balance = balance + 1 where id = {id}");
                    sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut *tx).await.unwrap();
                    tx.invalidates_entity::<Account>(id);
                    tx.commit().await.unwrap();
                    println!("committed");
                }
            }

            async fn cached(pool: &Pool<Self>, accounts: &DbCache, id: i64) -> i64 {
                let sql = format!("select balance from accounts where id = {id}");
                let query = sqlx::query_scalar(AssertSqlSafe(sql));
                accounts.entity::<i64>("account", id).sqlx_one(pool, query).await.unwrap()
            }

            async fn there(pool: &Pool<Self>) -> BTreeMap<i64, i64> {
                let rows: Vec<(i64, i64)> =
                    sqlx::query_as("select id, balance from accounts").fetch_all(pool).await.unwrap();
                rows.into_iter().collect()
            }
        }
    )*};
}
bank!(Sqlite, Postgres, MySql);

/// Not a test, but the process that the tests start and kill.
#[tokio::test]
async fn writer_process() {
    let Ok(url) = std::env::var(WRITES_TO) else { return };
    match url.split(':').next() {
        Some("sqlite") => write_to::<sqlx::Sqlite>(&url).await,
        Some("postgres") => write_to::<sqlx::Postgres>(&url).await,
        _ => write_to::<sqlx::MySql>(&url).await,
    }
}

async fn write_to<DB: Bank>(url: &str) {
    DB::write(DB::connect(url).await).await;
}

/// Starts the writer process, and waits for this number of commits.
fn writer(url: &str, commits: u32) -> Child {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", "killed::writer_process", "--nocapture"]).env(WRITES_TO, url);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::inherit()).spawn().unwrap();
    let said = BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok);
    let commits = said.filter(|line| line.contains("committed")).take(commits as usize).count();
    assert!(commits > 0, "the writer has failed");
    child
}

async fn every_commit_of_a_killed_process_reaches_this_one<DB: Bank>(url: String) {
    let pool = DB::connect(&url).await;
    DB::prepare(&pool).await;
    let accounts = accounts();
    let follower = OutboxFollower::new(pool.clone()).apply_to(&accounts).start().await.unwrap();
    for round in 0..kills() {
        for id in 0..ROWS {
            DB::cached(&pool, &accounts, id).await;
        }
        let (url, commits) = (url.clone(), round % 5 + 1);
        // A killed process cannot publish anything anymore.
        let killed = move || {
            let mut child = writer(&url, commits);
            child.kill().unwrap();
            child.wait().unwrap();
        };
        tokio::task::spawn_blocking(killed).await.unwrap();
        follower.caught_up().await.unwrap();
        for (id, balance) in DB::there(&pool).await {
            assert_eq!(DB::cached(&pool, &accounts, id).await, balance, "row {id} in round {round}");
        }
    }
    let there = DB::there(&pool).await;
    assert!(there.values().sum::<i64>() >= i64::from(kills()), "{there:?}");
    let status = follower.status();
    assert_eq!((status.failures, status.trimmed), (0, 0), "{status:?}");
    the_next_relay_continues(&pool, &accounts).await;
}

/// No row was published yet, because the writers were killed.
async fn the_next_relay_continues<DB: Bank>(pool: &Pool<DB>, accounts: &DbCache) {
    let relay = || OutboxRelay::new(pool.clone()).publish_for(accounts);
    // This relay is cancelled while it runs.
    let _ = tokio::time::timeout(std::time::Duration::from_millis(1), relay().run_once()).await;
    let rest = relay().run_once().await.unwrap();
    let committed = u64::try_from(DB::there(pool).await.values().sum::<i64>()).unwrap();
    assert!(
        rest.published <= 2 * committed,
        "an entity has one tag for queries and one for annotated functions"
    );
    assert_eq!(relay().run_once().await.unwrap().published, 0, "all rows were published before");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sqlite() {
    let (url, _folder) = servers::sqlite();
    every_commit_of_a_killed_process_reaches_this_one::<sqlx::Sqlite>(url).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn postgres() {
    let Some(url) = servers::postgres().await else { return };
    every_commit_of_a_killed_process_reaches_this_one::<sqlx::Postgres>(url).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mariadb() {
    let Some(url) = servers::mariadb().await else { return };
    every_commit_of_a_killed_process_reaches_this_one::<sqlx::MySql>(url).await;
}
