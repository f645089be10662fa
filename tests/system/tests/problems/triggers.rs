//! The triggers of a change feed count as writers.

use hydracache::prelude::*;
use hydracache_db::outbox::{self, FollowerHandle};
use hydracache_db::postgres::{Triggers, change_feed, table_triggers, triggers};
use sqlx::postgres::PgConnectOptions;
use sqlx::{AssertSqlSafe, Connection as _, Executor as _, PgConnection, PgPool};
use test_fixtures::cures::{Cures, assert_cured, cures_after};

use crate::databases::postgres;
use crate::process::{builder, built, local};

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "game", collection = "games", table = "games", tags = ["league:{league}"])]
struct Game {
    #[hydracache(id)]
    id: i32,
    league: i32,
}

async fn with_feed<T>(
    url: &str,
    runtime: &Runtime,
    triggers: Triggers,
    test: impl AsyncFnOnce(&PgPool, &FollowerHandle) -> T,
) -> T {
    let name = format!("problems_{}", fastrand::u64(..));
    let options: PgConnectOptions = url.parse().unwrap();
    let mut admin = PgConnection::connect_with(&options).await.unwrap();
    admin.execute(AssertSqlSafe(format!("create database {name}"))).await.unwrap();
    let pool = PgPool::connect_with(options.database(&name)).await.unwrap();
    pool.execute("create table games (id serial, league int); create table gates (game int)").await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    triggers.install(&pool).await.unwrap();
    let feed = change_feed(pool.clone()).apply_to_cache(runtime.default_cache());
    let feed = runtime.scope(feed.start()).await.unwrap();
    let outcome = runtime.scope(test(&pool, &feed)).await;
    feed.stop().await;
    admin.execute(AssertSqlSafe(format!("drop database {name} with (force)"))).await.unwrap();
    outcome
}

/// Repeats the checks of the feed, because a pass on a busy server may give up reading the catalog.
async fn until(feed: &FollowerHandle, is_done: impl Fn() -> bool) {
    for _ in (0..100).take_while(|_| !is_done()) {
        feed.caught_up().await.unwrap();
    }
    assert!(is_done(), "{:#?}", Runtime::current().problems());
}

#[tokio::test]
async fn a_tag_that_a_trigger_or_manual_code_invalidates_is_not_misspelled() {
    #[cached(tags = ["gate:*", "gale:*", "gamme:*"])]
    fn planted_visitors() {}
    #[cached(only = ["lodgers", "gate:{game}"])]
    fn planted_stewards(game: i32) {}

    let Some(url) = postgres() else { return };
    let runtime = builder().expect_tag("gale:*").install().unwrap();
    let tags = ["`gate:*`", "`gale:*`", "`gamme:*`", "`gate:{game}`"];
    let reported = || tags.map(|tag| runtime.problems().concat().contains(tag));
    assert_eq!(reported(), [true, false, true, true]);
    with_feed(&url, &runtime, table_triggers("gates", "gate:{game}").unwrap(), async |pool, feed| {
        planted_visitors();
        planted_stewards(1);
        pool.execute("insert into gates values (1)").await.unwrap();
        feed.caught_up().await.unwrap();
        assert_eq!([planted_visitors::peek(), planted_stewards::peek(1)], [None; 2]);
        until(feed, || !reported()[0]).await;
        assert_eq!(reported(), [false, false, true, false]);
    })
    .await;
}

#[tokio::test]
async fn a_narrow_list_of_a_type_without_the_collection_needs_its_tag_from_the_triggers() {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "game")]
    struct Fixture(#[hydracache(id)] i32);
    #[cached(only = ["league:{league}"])]
    fn fixtures(league: i32) -> Vec<Fixture> {
        vec![Fixture(0)]
    }

    let Some(url) = postgres() else { return };
    let runtime = built(local());
    with_feed(&url, &runtime, triggers::<Game>().unwrap(), async |pool, feed| {
        fixtures(1);
        pool.execute("insert into games (league) values (1)").await.unwrap();
        until(feed, || runtime.problems().concat().contains("fixtures")).await;
    })
    .await;
}

/// The advice of the page while another program inserts games into one of 20 leagues.
async fn advice(url: &str, triggers: Triggers, read: fn(i32)) -> Cures {
    let runtime = built(local());
    with_feed(url, &runtime, triggers, async |pool, feed| {
        cures_after(&runtime, async {
            for _ in 0..10 {
                (0..20).for_each(read);
                pool.execute("insert into games (league) values (0)").await.unwrap();
                feed.caught_up().await.unwrap();
            }
        })
        .await
    })
    .await
}

#[tokio::test]
async fn the_page_reports_a_trigger_that_invalidates_too_much() {
    #[cached(tags = ["game:*"])]
    fn wide(league: i32) {}
    #[cached(only = ["league:{league}"])]
    fn narrow(league: i32) {}

    let Some(url) = postgres() else { return };
    let before = advice(&url, triggers::<Game>().unwrap(), wide).await;
    let after = advice(&url, triggers::<Game>().unwrap().with_tag("league:{league}").unwrap(), narrow).await;
    assert_cured(
        "invalidated_often",
        r#"`only = ["league:{league}"]`, and add it to the triggers"#,
        [&before, &after],
    );
}
