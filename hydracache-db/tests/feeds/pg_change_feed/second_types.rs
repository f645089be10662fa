//! Narrowed lists of an entity's other types, whose collection the triggers may not report.

use hydracache::prelude::*;
use hydracache_db::{outbox, postgres};
use sqlx::PgPool;

use crate::pg_change_feed::{run, runtime_of, servers};

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "rower", collection = "rowers", table = "rowers")]
struct Rower {
    #[hydracache(id)]
    id: i32,
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "rower")]
struct Card(#[hydracache(id)] i32);

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "rower", collection = "rowers")]
struct CardInCollection(#[hydracache(id)] i32);

async fn select<T>(pool: &PgPool, boat: i32, row: fn(i32) -> T) -> Vec<T> {
    let ids = sqlx::query_scalar("select id from rowers where boat = $1").bind(boat);
    ids.fetch_all(pool).await.unwrap().into_iter().map(row).collect()
}

#[cached(skip(pool), only = ["boat:{boat}"])]
async fn crew(pool: &PgPool, boat: i32) -> Vec<Rower> {
    select(pool, boat, |id| Rower { id }).await
}

#[cached(skip(pool), only = ["boat:{boat}"])]
async fn cards(pool: &PgPool, boat: i32) -> Vec<Card> {
    select(pool, boat, Card).await
}

#[cached(skip(pool), only = ["boat:{boat}"])]
async fn cards_in_collection(pool: &PgPool, boat: i32) -> Vec<CardInCollection> {
    select(pool, boat, CardInCollection).await
}

/// Another program inserts a second row. Returns the lengths of the three lists, and the problems.
async fn after_an_insert(triggers: postgres::Triggers) -> Option<([usize; 3], Vec<String>)> {
    let pool = PgPool::connect(&servers::postgres().await?).await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    run(&pool, "create table rowers (id int, boat int); insert into rowers values (1, 1)").await;
    triggers.install(&pool).await.unwrap();
    let runtime = runtime_of(HydraCache::local());
    let feed = postgres::change_feed(pool.clone()).apply_to_cache(runtime.default_cache());
    let feed = runtime.scope(feed.start()).await.unwrap();
    let lengths = async || {
        [crew(&pool, 1).await.len(), cards(&pool, 1).await.len(), cards_in_collection(&pool, 1).await.len()]
    };
    assert_eq!(runtime.scope(lengths()).await, [1, 1, 1]);
    run(&pool, "insert into rowers values (2, 1)").await;
    feed.caught_up().await.unwrap();
    Some((runtime.scope(lengths()).await, runtime.problems()))
}

#[tokio::test]
async fn a_list_whose_type_lacks_the_collection_is_reported() {
    let triggers = postgres::triggers::<Rower>().unwrap();
    let Some((lengths, problems)) = after_an_insert(triggers).await else { return };
    // The second list is not cached, and the third has applied the first fix.
    assert_eq!(lengths, [2, 2, 2]);
    let [problem] = &problems[..] else { panic!("{problems:#?}") };
    for part in ["::cards` (", "a new row of `rowers`", r#"`collection = "rowers"`"#, "`with_tag`"] {
        assert!(problem.contains(part), "{problem}");
    }
}

#[tokio::test]
async fn its_tag_in_the_triggers_fixes_that_too() {
    let triggers = postgres::triggers::<Rower>().unwrap().with_tag("boat:{boat}").unwrap();
    let Some((lengths, problems)) = after_an_insert(triggers).await else { return };
    assert_eq!((lengths, problems), ([2, 2, 2], Vec::new()));
}
