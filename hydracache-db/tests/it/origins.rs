//! Different statements and databases under one key.
#![cfg(feature = "sqlx-sqlite")]

use std::time::Duration;

use hydracache_db::{DbCache, HydraCacheEntity, PreparedQueryPolicy};
use hydracache_runtime::testing::InMemoryTier;
use hydracache_runtime::{CacheInvalidation, CacheInvalidationBus, CacheInvalidationMessage};
use hydracache_runtime::{CacheOptions, HydraCache, InMemoryInvalidationBus, Runtime};
use sqlx::sqlite::{SqlitePoolOptions, SqliteRow};
use sqlx::{FromRow, Row, SqlitePool};
use test_tools::wait::until;

const PATIENT: Duration = Duration::from_secs(60);
const ALL: &str = "select id from crew order by id";
const FIRST: &str = "select id from crew order by id limit 1";
const BY_ID: &str = "select id from crew where id = 1";

#[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize, HydraCacheEntity)]
#[hydracache(entity = "sailor", collection = "crew")]
struct Sailor(#[hydracache(id)] i64);

impl FromRow<'_, SqliteRow> for Sailor {
    fn from_row(row: &SqliteRow) -> sqlx::Result<Self> {
        row.try_get(0).map(Self)
    }
}

/// A database whose crew has these ids.
async fn ship(ids: &[i64]) -> SqlitePool {
    let pool = SqlitePoolOptions::new().max_connections(1).connect("sqlite::memory:").await.unwrap();
    sqlx::query("create table crew (id int)").execute(&pool).await.unwrap();
    for id in ids {
        sqlx::query("insert into crew values ($1)").bind(id).execute(&pool).await.unwrap();
    }
    pool
}

fn in_memory() -> DbCache {
    DbCache::new(HydraCache::local().build(), "db")
}

fn on(tier: &InMemoryTier) -> DbCache {
    DbCache::new(
        HydraCache::local().tier(tier.clone()).tier_timeout(PATIENT).near_lease(PATIENT).build(),
        "db",
    )
}

fn loads(db: &DbCache) -> u64 {
    db.cache().stats().loads
}

async fn ids(db: &DbCache, key: &str, pool: &SqlitePool, sql: &'static str) -> Vec<i64> {
    db.cached().key(key).tag("roster").sqlx_all(pool, sqlx::query_scalar(sql)).await.unwrap()
}

#[tokio::test]
async fn each_statement_and_database_has_its_own_entry_and_each_invalidation_reaches_all() {
    let (one, other) = (ship(&[1, 2]).await, ship(&[9]).await);
    // The mark makes the second key too long to be stored as it is.
    for key in ["crew".to_owned(), "k".repeat(1_015), "k".repeat(2_000)] {
        for db in [in_memory(), on(&InMemoryTier::new())] {
            let read = async || {
                let before = loads(&db);
                assert_eq!(ids(&db, &key, &one, ALL).await, [1, 2]);
                assert_eq!(ids(&db, &key, &one, FIRST).await, [1]);
                assert_eq!(ids(&db, &key, &other, ALL).await, [9]);
                loads(&db) - before
            };
            assert_eq!([read().await, read().await], [3, 0]);
            for way in 0..4 {
                match way {
                    0 => assert!(db.invalidate_key(&key).await.unwrap()),
                    1 => _ = db.cache().invalidate_prefix(format!("db:{key}")).await.unwrap(),
                    2 => db.invalidate_tag("roster").await.unwrap(),
                    _ => db.clear().await.unwrap(),
                }
                assert_eq!([read().await, read().await], [3, 0], "way {way}, {} bytes", key.len());
            }
        }
    }
}

#[tokio::test]
async fn a_process_without_these_queries_invalidates_them_by_their_key() {
    let (pool, tier) = (ship(&[1, 2]).await, InMemoryTier::new());
    let bus = std::sync::Arc::new(InMemoryInvalidationBus::default());
    let on_bus = || DbCache::new(HydraCache::local().shared_invalidation_bus(bus.clone()).build(), "db");
    for (reader, writer) in [(on_bus(), on_bus()), (on(&tier), on(&tier))] {
        let read =
            async || (ids(&reader, "crew", &pool, ALL).await, ids(&reader, "crew", &pool, FIRST).await);
        read().await;
        writer.cache().invalidate_key("db:crew").await.unwrap();
        until("both are loaded again", async || {
            read().await;
            loads(&reader) == 4
        })
        .await;
    }
}

#[tokio::test]
async fn processes_share_an_entry_only_for_the_same_query_whichever_they_run_first() {
    let (one, other, tier) = (ship(&[1, 2]).await, ship(&[9]).await, InMemoryTier::new());
    let reads = [(&one, ALL, &[1, 2][..]), (&one, FIRST, &[1]), (&other, ALL, &[9])];
    for (expected_loads, (pool, sql, rows)) in
        [1, 0].into_iter().flat_map(|loads| reads.map(|read| (loads, read)))
    {
        let db = on(&tier);
        assert_eq!((ids(&db, "crew", pool, sql).await, loads(&db)), (rows.to_vec(), expected_loads));
        db.cache().drain(PATIENT).await.unwrap();
    }
}

#[tokio::test]
async fn two_handles_of_one_namespace_keep_their_databases_apart_unless_they_are_replicas() {
    let (one, other, db) = (ship(&[1]).await, ship(&[9]).await, in_memory());
    let again = DbCache::new(db.cache().clone(), "db");
    assert_eq!([ids(&db, "crew", &one, ALL).await, ids(&again, "crew", &other, ALL).await], [[1], [9]]);
    assert_eq!(ids(&again.with_replicas(), "crew", &other, ALL).await, [1]);
}

#[tokio::test]
async fn a_bulk_read_and_a_lookup_by_id_share_their_entries() {
    let (pool, other) = (ship(&[1, 2, 3]).await, ship(&[]).await);
    for db in [in_memory(), on(&InMemoryTier::new())] {
        let lookup = async |pool: &SqlitePool, id: i64| {
            let query = sqlx::query_as("select id from crew where id = $1").bind(id);
            db.for_entity::<Sailor>(id).sqlx_optional(pool, query).await.unwrap()
        };
        let many = async |pool: &SqlitePool, ids: [i64; 2]| {
            let query =
                |missing: Vec<i64>| sqlx::query_as("select id from crew where id = $1").bind(missing[0]);
            db.for_entities::<Sailor>(ids).sqlx_many(pool, query).await.unwrap().len()
        };
        // A read that bypasses the cache does not count as the first statement.
        let mut transaction = pool.begin().await.unwrap();
        db.for_entity::<Sailor>(1).sqlx_one(&mut transaction, sqlx::query_as(BY_ID)).await.unwrap();
        transaction.commit().await.unwrap();
        lookup(&pool, 1).await;
        assert_eq!(many(&pool, [1, 2]).await, 2);
        let closure = async |ids: Vec<i64>| Ok::<_, sqlx::Error>(ids.into_iter().map(Sailor).collect());
        db.for_entities::<Sailor>([1, 2, 3]).load_many(closure).await.unwrap();
        let prepared = db.prepare::<Sailor>(PreparedQueryPolicy::new().cache_entity::<Sailor>());
        for id in 1..=3 {
            assert_eq!(lookup(&pool, id).await, Some(Sailor(id)));
            assert_eq!(prepared.load_id(id, || async { Err("it is cached") }).await.unwrap(), Sailor(id));
        }
        assert_eq!(loads(&db), 3);

        assert_eq!((many(&other, [1, 2]).await, lookup(&other, 3).await), (0, None));
        let filtered = sqlx::query_as("select id from crew where id = 1 and false");
        assert_eq!(db.for_entity::<Sailor>(1).sqlx_optional(&pool, filtered).await.unwrap(), None);

        // The entries of the bulk read have marks too.
        sqlx::query("insert into crew values (1)").execute(&other).await.unwrap();
        db.invalidate_key("sailor:1").await.unwrap();
        assert_eq!(many(&other, [1, 2]).await, 1);
        sqlx::query("delete from crew").execute(&other).await.unwrap();
    }
}

#[tokio::test]
async fn a_collection_with_bound_values_and_no_key_is_not_cached() {
    let (pool, db) = (ship(&[1, 2]).await, in_memory());
    let query = |id: i64| sqlx::query_as("select id from crew where id = $1").bind(id);
    for id in [1, 2] {
        let list = || db.for_collection::<Sailor>();
        assert_eq!(list().sqlx_all(&pool, query(id)).await.unwrap(), [Sailor(id)]);
        let mut transaction = db.begin(&pool).await.unwrap();
        assert_eq!(
            list().cached_in_transaction().sqlx_all(&mut transaction, query(id)).await.unwrap(),
            [Sailor(id)]
        );
        transaction.commit().await.unwrap();
        assert_eq!(
            list().sqlx_all(&mut pool.acquire().await.unwrap(), query(id)).await.unwrap(),
            [Sailor(id)]
        );
    }
    assert_eq!(loads(&db), 0);
    let problems = Runtime::builder().cache(db.cache().clone()).build().unwrap().problems().concat();
    assert!(problems.contains("bound values, but has no key") && problems.contains(file!()), "{problems}");
    for _ in 0..2 {
        db.for_collection::<Sailor>().key("crew:of:1").sqlx_all(&pool, query(1)).await.unwrap();
        db.collection::<Sailor>("crew:2").sqlx_all(&pool, query(2)).await.unwrap();
    }
    assert_eq!(loads(&db), 2);
}

#[tokio::test]
async fn a_collection_with_a_mapped_query_and_no_key_is_not_cached() {
    let (pool, db) = (ship(&[1, 2]).await, in_memory());
    let query = |id: i64| {
        sqlx::query("select id from crew where id = $1").bind(id).try_map(|row| Sailor::from_row(&row))
    };
    let list = || db.for_collection::<Sailor>();
    for id in [1, 2] {
        assert_eq!(list().sqlx_all(&pool, query(id)).await.unwrap(), [Sailor(id)]);
        assert_eq!(list().sqlx_one(&pool, query(id)).await.unwrap(), Sailor(id));
        let mut transaction = db.begin(&pool).await.unwrap();
        let row = list().cached_in_transaction().sqlx_optional(&mut transaction, query(id)).await;
        assert_eq!(row.unwrap(), Some(Sailor(id)));
        transaction.commit().await.unwrap();
        let mut connection = pool.acquire().await.unwrap();
        assert_eq!(list().sqlx_all(&mut connection, query(id)).await.unwrap(), [Sailor(id)]);
    }
    assert_eq!(loads(&db), 0);
    let problems = Runtime::builder().cache(db.cache().clone()).build().unwrap().problems().concat();
    assert!(problems.contains("give it a `key`") && problems.contains(file!()), "{problems}");
    for id in [1, 2, 1, 2] {
        let with_key = list().key(format!("crew:of:{id}")).sqlx_all(&pool, query(id)).await;
        assert_eq!(with_key.unwrap(), [Sailor(id)]);
        assert_eq!(db.for_entity::<Sailor>(id).sqlx_one(&pool, query(id)).await.unwrap(), Sailor(id));
    }
    assert_eq!(loads(&db), 4);
}

#[tokio::test]
async fn a_mapped_query_counts_as_the_function_that_contains_it() {
    async fn all(db: &DbCache, pool: &SqlitePool) -> Vec<i64> {
        db.collection("crew")
            .key("crew")
            .sqlx_all(pool, sqlx::query(ALL).map(|row: SqliteRow| row.get(0)))
            .await
            .unwrap()
    }
    async fn first(db: &DbCache, pool: &SqlitePool) -> Vec<i64> {
        db.collection("crew")
            .key("crew")
            .sqlx_all(pool, sqlx::query(FIRST).map(|row: SqliteRow| row.get(0)))
            .await
            .unwrap()
    }

    let (pool, db) = (ship(&[1, 2]).await, in_memory());
    for _ in 0..2 {
        assert_eq!((all(&db, &pool).await, first(&db, &pool).await, loads(&db)), (vec![1, 2], vec![1], 2));
    }
}

#[tokio::test]
async fn a_row_of_a_transaction_misses_no_invalidation_from_before_the_first_mark() {
    let (pool, db) = (ship(&[1, 2]).await, in_memory());
    ids(&db, "crew", &pool, ALL).await;
    let mut transaction = db.begin(&pool).await.unwrap();
    let read = db.cached::<i64>().key("crew").cached_in_transaction();
    read.sqlx_all(&mut transaction, sqlx::query_scalar(FIRST)).await.unwrap();
    db.invalidate_key("crew").await.unwrap();
    transaction.commit().await.unwrap();
    sqlx::query("delete from crew where id = 1").execute(&pool).await.unwrap();
    assert_eq!(ids(&db, "crew", &pool, FIRST).await, [2]);
}

#[tokio::test]
async fn a_key_that_imitates_a_mark_reads_no_other_entry_and_is_invalidated() {
    let (pool, db) = (ship(&[1, 2]).await, in_memory());
    let mut events = db.cache().subscribe();
    ids(&db, "crew", &pool, BY_ID).await;
    ids(&db, "crew", &pool, ALL).await;
    events.recv().await.unwrap();
    let stored = events.recv().await.unwrap();
    let imitation = stored.key().unwrap().to_string();
    assert!(imitation.starts_with("db:crew%query("), "{imitation}");
    assert_eq!(ids(&db, &imitation["db:".len()..], &pool, BY_ID).await, [1]);

    let manual = imitation.replace("db:", "manual:");
    db.cache().put(&manual, 1, CacheOptions::new()).await.unwrap();
    assert!(db.cache().contains_key(&manual).await);
    db.cache().invalidate_key(&manual).await.unwrap();
    assert!(!db.cache().contains_key(&manual).await);
}

#[tokio::test]
async fn a_connection_is_not_cached_once_its_namespace_has_seen_two_databases() {
    let (one, other) = (ship(&[1]).await, ship(&[9]).await);
    for db in [in_memory(), on(&InMemoryTier::new())] {
        let on_connection = async |db: &DbCache, pool: &SqlitePool| -> Vec<i64> {
            let mut connection = pool.acquire().await.unwrap();
            db.cached().key("crew").sqlx_all(&mut connection, sqlx::query_scalar(ALL)).await.unwrap()
        };
        ids(&db, "crew", &one, ALL).await;
        assert_eq!((on_connection(&db, &one).await, db.cache().stats().hits), (vec![1], 1));
        ids(&db, "crew", &other, ALL).await;
        assert_eq!([on_connection(&db, &other).await, on_connection(&db, &one).await], [[9], [1]]);
        assert_eq!(on_connection(&db.clone().with_replicas(), &other).await, [1]);
        let problems = Runtime::builder().cache(db.cache().clone()).build().unwrap().problems().concat();
        assert!(problems.contains("give each database its own `DbCache`"), "{problems}");
    }
}

#[tokio::test]
async fn the_row_of_a_writer_without_its_type_invalidates_the_lists_of_its_namespace() {
    let (pool, bus) = (ship(&[1]).await, std::sync::Arc::new(InMemoryInvalidationBus::default()));
    let db = DbCache::new(HydraCache::local().shared_invalidation_bus(bus.clone()).build(), "db");
    let list = async || db.for_collection::<Sailor>().sqlx_all(&pool, sqlx::query_as(ALL)).await.unwrap();
    let rows = [("db:other:sailor:2", 1), ("db:db:sailor:2", 2), ("db:%*:sailor:2", 3)];
    for (tag, expected) in rows {
        list().await;
        db.cache().put("last", 0, CacheOptions::new().tag("last")).await.unwrap();
        for tag in [tag, "last"] {
            let what = CacheInvalidation::Tag(tag.to_owned());
            bus.publish(CacheInvalidationMessage::unsequenced("worker", what)).await.unwrap();
        }
        until("both have arrived", async || !db.cache().contains_key("last").await).await;
        list().await;
        assert_eq!(loads(&db), expected, "{tag}");
    }
}

#[tokio::test]
async fn the_invalidation_of_a_key_with_a_mark_leaves_cached_errors_alone() {
    #[hydracache::cached(errors = "1h", tags = |id: &u64| [format!("captain:{id}")])]
    fn captain() -> Result<u64, String> {
        Err("ashore".to_owned())
    }

    let (pool, db) = (ship(&[1, 2]).await, in_memory());
    let runtime = Runtime::builder().cache(db.cache().clone()).build().unwrap();
    let failures = || runtime.sync_scope(|| (captain().unwrap_err(), db.cache().stats().load_failures).1);
    ids(&db, "crew", &pool, ALL).await;
    ids(&db, "crew", &pool, FIRST).await;
    assert_eq!(failures(), 1);
    db.invalidate_key("crew").await.unwrap();
    assert_eq!(failures(), 1);
    db.invalidate_tag("any").await.unwrap();
    assert_eq!(failures(), 2);
}
