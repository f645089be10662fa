//! Random foreign writes. After each, every cached read must equal its query.

use std::time::Duration;

use hydracache::bus::InMemoryInvalidationBus;
use hydracache::prelude::*;
use hydracache_db::outbox::{self, FollowerHandle, OutboxRelay};
use hydracache_db::postgres;
use hydracache_runtime::testing::InMemoryTier;
use serde::{Deserialize, Serialize};
use sqlx::postgres::PgRow;
use sqlx::{AssertSqlSafe, PgPool, Row as _};

use crate::pg_change_feed::{run, servers, until};

const BOOKS: i32 = 3;
const CHAPTERS: i32 = 6;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "chapter", collection = "chapters", table = "chapters", tags = ["book:{book_id}"])]
struct Chapter {
    #[hydracache(id)]
    id: i32,
    book_id: Option<i32>,
    words: i32,
}

impl sqlx::FromRow<'_, PgRow> for Chapter {
    fn from_row(row: &PgRow) -> sqlx::Result<Self> {
        Ok(Self { id: row.try_get("id")?, book_id: row.try_get("book_id")?, words: row.try_get("words")? })
    }
}

/// Defines each read with its attribute, and in `uncached` without.
macro_rules! reads {
    ($(#[$cached:meta] fn $name:ident($key:ident: $type:ty) -> $value:ty = $query:ident($sql:literal).$fetch:ident;)*) => {
        $(#[$cached]
        async fn $name(pool: &PgPool, $key: $type) -> $value {
            uncached::$name(pool, $key).await
        })*

        mod uncached {
            use super::*;

            $(pub(super) async fn $name(pool: &PgPool, $key: $type) -> $value {
                sqlx::$query($sql).bind($key).$fetch(pool).await.unwrap()
            })*
        }
    };
}

reads! {
    #[cached(skip(pool), tags = ["chapter:{id}"])]
    fn chapter(id: i32) -> Option<Chapter> = query_as("select * from chapters where id = $1").fetch_optional;

    #[cached(skip(pool), tags = ["book:{book}"])]
    fn contents(book: i32) -> Vec<Chapter> = query_as("select * from chapters where book_id = $1 order by id").fetch_all;

    #[cached(skip(pool), tags = ["book:{book}"])]
    fn last(book: i32) -> Option<Chapter> = query_as("select * from chapters where book_id = $1 order by id desc").fetch_optional;

    #[cached(skip(pool), tags = ["book:{book}"])]
    fn length(book: Option<i32>) -> Option<i64> =
        query_scalar("select sum(words) from chapters where book_id is not distinct from $1").fetch_one;

    #[cached(skip(pool), tags = ["chapter:*"])]
    fn longer_than(words: i32) -> i64 = query_scalar("select count(*) from chapters where words > $1").fetch_one;

    #[cached(skip(pool), tags = ["book:{book}"])]
    fn shelves(book: i32) -> Vec<String> = query_scalar("select shelf from shelved where book_id = $1 order by 1").fetch_all;

    #[cached(skip(pool), tags = ["shelf:{shelf}", "chapter:*"])]
    fn on_shelf(shelf: &str) -> i64 =
        query_scalar("select count(*) from shelved join chapters using (book_id) where shelf = $1").fetch_one;
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "book", collection = "books")]
struct Book {
    #[hydracache(id)]
    id: i32,
    chapters: Vec<Chapter>,
}

#[cached(skip(pool))]
async fn whole_book(pool: &PgPool, id: i32) -> Book {
    Book { id, chapters: uncached::contents(pool, id).await }
}

const SHELVES: [&str; 2] = ["new", "50%:off"];

macro_rules! compare {
    ($pool:ident, $history:ident, $($name:ident($key:expr)),*) => {$(
        assert_eq!($name($pool, $key).await, uncached::$name($pool, $key).await, "{}: {:#?}", stringify!($name), $history);
    )*};
}

async fn compare_all(pool: &PgPool, history: &[String]) {
    for id in 0..CHAPTERS {
        compare!(pool, history, chapter(id));
    }
    for book in 0..BOOKS {
        compare!(pool, history, contents(book), last(book), length(Some(book)), shelves(book));
        assert_eq!(
            whole_book(pool, book).await.chapters,
            uncached::contents(pool, book).await,
            "{history:#?}"
        );
    }
    compare!(pool, history, length(None), longer_than(4), on_shelf(SHELVES[0]), on_shelf(SHELVES[1]));
}

/// A statement, and whether it changes only ignored columns.
fn random_write(random: &mut fastrand::Rng) -> (String, bool) {
    let id = random.i32(0..CHAPTERS);
    let words = random.i32(0..10);
    let book = random.i32(0..BOOKS);
    let parent = if random.u8(..5) == 0 { "null".to_owned() } else { book.to_string() };
    let shelf = SHELVES[random.usize(..SHELVES.len())];
    let sql = match random.u8(..20) {
        0..4 => format!(
            "insert into chapters values ({id}, {parent}, {words}) on conflict (id) do update set reads = 0"
        ),
        4..7 => format!("update chapters set book_id = {parent} where id = {id}"),
        7..9 => format!(
            "update chapters set reads = reads + 1, words = case id when {id} then {words} else words end"
        ),
        9 => format!("delete from chapters where id = {id}"),
        10 => format!("update chapters set words = (words + 1) % 10, book_id = (book_id + 1) % {BOOKS}"),
        11..13 => format!("insert into shelved values ({book}, '{shelf}')"),
        13 => format!("update shelved set shelf = '{shelf}' where book_id = {book}"),
        14 => format!("update shelved set book_id = {book} where shelf = '{shelf}'"),
        15 => {
            format!("delete from shelved where book_id = {book}; delete from chapters where book_id = {book}")
        }
        16 => "truncate shelved".to_owned(),
        _ => return ("update chapters set reads = reads + 1".to_owned(), true),
    };
    (sql, false)
}

#[derive(Clone, Copy, PartialEq)]
enum Sharing {
    Nothing,
    Tier,
    RelayAndBus,
}

/// Two processes, and what brings the outbox to them.
struct Processes {
    runtimes: [Runtime; 2],
    feeds: Vec<FollowerHandle>,
    relay: Option<OutboxRelay<sqlx::Postgres>>,
}

impl Processes {
    async fn start(pool: &PgPool, sharing: Sharing) -> Self {
        let tier = InMemoryTier::new();
        let bus = std::sync::Arc::new(InMemoryInvalidationBus::default());
        let runtimes = [(); 2].map(|()| {
            let cache = match sharing {
                Sharing::Nothing => HydraCache::local(),
                Sharing::Tier => HydraCache::local().tier(tier.clone()).tier_timeout(Duration::from_secs(60)),
                Sharing::RelayAndBus => HydraCache::local().shared_invalidation_bus(bus.clone()),
            };
            Runtime::builder().cache(cache).build().unwrap()
        });
        if sharing == Sharing::RelayAndBus {
            let relay = OutboxRelay::new(pool.clone()).publish_for_cache(runtimes[0].default_cache());
            return Self { runtimes, feeds: Vec::new(), relay: Some(relay) };
        }
        let mut feeds = Vec::new();
        for runtime in &runtimes {
            let feed = postgres::change_feed(pool.clone()).max_lag(Duration::from_secs(600));
            feeds.push(runtime.scope(feed.apply_to_cache(runtime.default_cache()).start()).await.unwrap());
        }
        Self { runtimes, feeds, relay: None }
    }

    async fn catch_up(&self) {
        for feed in &self.feeds {
            feed.caught_up().await.unwrap();
        }
        let [first, second] = self.runtimes.each_ref().map(Runtime::default_cache);
        let Some(relay) = &self.relay else { return };
        relay.run_once().await.unwrap();
        // A bus cannot catch up, but it keeps the order of its messages.
        second.get_or_insert_with("marker", CacheOptions::new(), || async { 1_u8 }).await.unwrap();
        first.invalidate_key("marker").await.unwrap();
        until("the bus has delivered", async || !second.contains_key("marker").await).await;
    }

    fn loads(&self) -> u64 {
        self.runtimes.iter().map(|runtime| runtime.default_cache().stats().loads).sum()
    }
}

async fn play(sharing: Sharing, seed: u64) {
    let Some(url) = servers::postgres().await else { return };
    let pool = PgPool::connect(&url).await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    let tables = "create table chapters (id int primary key, book_id int, words int, reads int default 0);
        create table shelved (book_id int, shelf text)";
    run(&pool, tables).await;
    let chapters = postgres::triggers::<Chapter>().unwrap().with_tag("book:{book_id}").unwrap();
    chapters.ignore_columns(["reads"]).unwrap().row_limit(3).install(&pool).await.unwrap();
    let shelved = postgres::table_triggers("shelved", "book:{book_id}").unwrap();
    shelved.with_tag("shelf:{shelf}").unwrap().install(&pool).await.unwrap();

    let processes = Processes::start(&pool, sharing).await;
    let seed = std::env::var("HYDRACACHE_SEED").map_or(seed, |text| text.parse().unwrap());
    let mut random = fastrand::Rng::with_seed(seed);
    let mut history = vec![format!("seed {seed}")];
    for step in 0..60 {
        let (sql, is_ignored) = random_write(&mut random);
        sqlx::raw_sql(AssertSqlSafe(sql.as_str())).execute(&pool).await.unwrap();
        history.push(sql);
        processes.catch_up().await;
        let loads = processes.loads();
        for runtime in &processes.runtimes {
            runtime.scope(compare_all(&pool, &history)).await;
        }
        // With other processes, a late message may cost a load.
        if is_ignored && step > 0 && sharing == Sharing::Nothing {
            assert_eq!(processes.loads(), loads, "{history:#?}");
        }
    }
    for runtime in &processes.runtimes {
        assert!(runtime.default_cache().stats().hits > 100, "the cache was hardly used");
        let problems = runtime.problems().concat();
        assert!(!problems.contains("stale values"), "{problems}");
    }
}

#[tokio::test]
async fn with_a_feed_in_each_process() {
    play(Sharing::Nothing, 1).await;
}

#[tokio::test]
async fn with_feeds_and_a_second_tier() {
    play(Sharing::Tier, 2).await;
}

#[tokio::test]
async fn with_a_relay_and_a_bus() {
    play(Sharing::RelayAndBus, 3).await;
}
