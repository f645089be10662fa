//! The policy of the reader decides on a value of the tier, by its age.

use std::collections::HashMap;
use std::time::Duration;

use hydracache::testing::ManualClock;
use hydracache::{Cached, HydraCache, Source, cached};

use crate::support::{cache, load, on, on_both, until};

type Row = Result<u64, &'static str>;

#[cached(skip(seconds), ttl = Duration::from_secs(seconds))]
async fn by_flag(seconds: u64) -> Row {
    load()
}

#[test]
fn the_age_and_the_ttl_of_the_reader_count_from_the_load() {
    on_both(async |shared| {
        shared.run(by_flag(3_600)).await.unwrap();
        shared.advance(600);
        shared.set(2);
        let by_hand =
            shared.run(async { cache().fetch::<u64>(by_flag::key()).await.unwrap().unwrap() }).await;
        for Cached { value, source, age, .. } in
            [shared.run(async { by_flag::fetch(3_600).await }).await.unwrap(), by_hand]
        {
            assert_eq!((value, source, age.as_secs() / 60), (1, Source::Tier, 10));
        }
        let process = shared.process();
        assert_eq!(on(&process, by_flag(700)).await, Ok(1));
        shared.advance(101);
        assert_eq!(on(&process, by_flag(700)).await, Ok(2), "its copy ends 700 s after the load");
        shared.advance(10);
        shared.set(3);
        assert_eq!(shared.run(by_flag(5)).await, Ok(3));
    });
}

#[test]
fn the_clocks_of_the_processes_may_differ() {
    on_both(async |shared| {
        let [early, late] = [0, 90].map(|seconds| {
            let clock = ManualClock::new();
            clock.advance(Duration::from_secs(seconds));
            shared.process_with(HydraCache::local().clock(clock))
        });
        for (writer, reader) in [(&early, &late), (&late, &early)] {
            on(writer, by_flag::refresh(60)).await.unwrap();
            reader.default_cache().catch_up().await.unwrap();
            let found = on(reader, async { by_flag::fetch(60).await }).await.unwrap();
            assert!(found.source == Source::Tier && found.age < Duration::from_secs(30), "{found:?}");
        }
    });
}

#[cached(ttl = "1m", stale_on_error = "1h", tags = ["offline"])]
fn offline() -> Row {
    load()
}

#[cached(bulk = ids, ttl = "1m", stale_on_error = "1h", tags = ["offline"])]
async fn offline_rows(ids: &[u8]) -> Result<HashMap<u8, u64>, &'static str> {
    load().map(|version| ids.iter().map(|id| (*id, version)).collect())
}

#[test]
fn a_new_process_has_the_stale_value_unless_it_is_invalidated_or_too_old() {
    let both = async || [offline(), offline_rows(&[1, 2]).await.map(|rows| rows[&2])];
    on_both(async |shared| {
        for is_invalidated in [true, false] {
            shared.set(1);
            assert_eq!(shared.run(both()).await, [Ok(1); 2]);
            shared.advance(120);
            shared.set(0);
            assert_eq!(shared.run(both()).await, [Ok(1); 2]);
            assert_eq!(shared.run(both()).await, [Ok(1); 2], "a failed load leaves it in the tier");
            if is_invalidated {
                shared.run(async { cache().invalidate_tag("offline").await }).await.unwrap();
            } else {
                shared.advance(3_600);
            }
            assert_eq!(shared.run(both()).await, [Err("the source is down"); 2]);
        }
    });
}

#[cached(ttl = "1m", stale_while_revalidate = "1h")]
async fn revalidated(id: u8) -> Row {
    load()
}

#[cached(ttl = "1m", stale_while_revalidate = "1h")]
async fn borrows(name: &str) -> Row {
    load()
}

#[cached(ttl = "1m", stale_while_revalidate = "1h")]
fn blocks(name: String) -> Row {
    load()
}

#[cached(ttl = "200s", refresh_ahead = "100s")]
async fn ahead() -> Row {
    load()
}

#[test]
fn a_new_process_returns_a_due_value_and_refreshes_it_for_all() {
    let all = async || [revalidated(1).await, borrows("a").await, blocks("a".into()), ahead().await];
    let stored = async || {
        [revalidated::find(1).await, borrows::find("a").await, blocks::find("a".into()), ahead::find().await]
    };
    on_both(async |shared| {
        assert_eq!(shared.run(all()).await, [Ok(1); 4]);
        shared.advance(120);
        shared.set(2);
        let process = shared.process();
        assert_eq!(on(&process, all()).await, [Ok(1); 4]);
        until(async || shared.run(stored()).await == [Some(2); 4]).await;
        assert_eq!(shared.loads(), 8);
    });
}

#[cached(bulk = ids, ttl = "1m", stale_while_revalidate = "1h")]
async fn revalidated_rows(ids: &[u8]) -> Result<HashMap<u8, u64>, &'static str> {
    load().map(|version| ids.iter().map(|id| (*id, version)).collect())
}

#[test]
fn a_bulk_call_returns_stale_values_too_and_refreshes_them_with_one_load() {
    on_both(async |shared| {
        shared.run(revalidated_rows(&[1, 2])).await.unwrap();
        shared.advance(120);
        shared.set(2);
        let process = shared.process();
        assert_eq!(on(&process, revalidated_rows(&[1, 2, 3])).await, Ok([(1, 1), (2, 1), (3, 2)].into()));
        until(async || process.sync_scope(|| [1, 2].map(|id| revalidated_rows::peek(&id))) == [Some(2); 2])
            .await;
        assert_eq!(shared.loads(), 3);
    });
}

#[cached(skip(hangs), ttl = "1m", stale_while_revalidate = "1h")]
async fn exported(id: u8, hangs: bool) -> u8 {
    if hangs { std::future::pending().await } else { id }
}

#[test]
fn stale_values_of_the_tier_are_refreshed_within_the_budget() {
    let export = async |hangs| {
        for id in 0..10 {
            assert_eq!(exported(id, hangs).await, id);
        }
        exported::stats().refreshes
    };
    on_both(async |shared| {
        shared.run(export(false)).await;
        shared.advance(120);
        assert_eq!(shared.process().scope(export(true)).await, 4);
    });
}

#[cached(lag = "50ms")]
fn lags() -> Row {
    load()
}

#[test]
fn short_processes_store_a_value_once_its_markers_are_older_than_the_lag() {
    on_both(async |shared| {
        until(async || {
            let before = shared.loads();
            shared.run(async { lags() }).await.unwrap();
            shared.loads() == before
        })
        .await;
    });
}

#[cached(name = "quote", ttl = "12h")]
async fn quote() -> Row {
    load()
}

#[test]
fn find_and_get_do_not_let_a_value_outlive_a_lowered_ttl() {
    on_both(async |shared| {
        shared.run(async { (quote().await, by_flag(3_600).await) }).await.0.unwrap();
        let [early, late] = [(); 2].map(|()| shared.configured("functions.quote.ttl = '10m'"));
        assert_eq!(on(&early, async { (quote::find().await, quote::peek()) }).await, (Some(1), Some(1)));
        shared.advance(601);
        shared.set(2);
        for process in [&early, &late] {
            assert_eq!(on(process, async { quote::find().await }).await, None);
        }
        on(&late, async { (cache().get::<u64>(quote::key()).await.unwrap(), by_flag::find().await) }).await;
        assert_eq!(on(&late, async { [quote().await, by_flag(600).await] }).await, [Ok(2); 2]);
    });
}

#[cached(skip(now), ttl = |_| Duration::from_secs(1_000_u64.saturating_sub(now)), stale_on_error = "1h")]
async fn until_deadline(now: u64) -> Row {
    load()
}

#[test]
fn a_ttl_until_a_deadline_ends_there_in_each_process() {
    on_both(async |shared| {
        shared.run(until_deadline(0)).await.unwrap();
        shared.advance(700);
        assert_eq!((shared.run(until_deadline(700)).await, shared.loads()), (Ok(1), 1));
        shared.advance(400);
        shared.set(0);
        assert_eq!((shared.run(until_deadline(1_100)).await, shared.loads()), (Ok(1), 2), "it is stale");
    });
}

#[test]
fn a_closure_that_returns_less_than_the_rest_of_the_life_counts_from_the_load() {
    on_both(async |shared| {
        shared.run(until_deadline(0)).await.unwrap();
        shared.advance(200);
        shared.set(2);
        assert_eq!(shared.run(until_deadline(900)).await, Ok(2));
    });
}

#[cached(ttl = "1m", stale_on_error = "1h")]
fn of_type<T: 'static>() -> Result<u64, &'static str> {
    load()
}

#[test]
fn an_expired_key_with_a_type_argument_keeps_its_stale_window() {
    on_both(async |shared| {
        shared.run(async { of_type::<String>() }).await.unwrap();
        shared.run(async { of_type::expire::<String>().await }).await.unwrap();
        shared.set(0);
        assert_eq!((shared.run(async { of_type::<String>() }).await, shared.loads()), (Ok(1), 2));
    });
}

#[cached(ttl = |_| Duration::from_secs(100))]
async fn session() -> Row {
    load()
}

#[cached(ttl = "1m")]
async fn permissions() -> Row {
    session().await
}

#[cached(ttl = "1h", memory_only)]
async fn menu(asks_session: bool) -> Row {
    if asks_session { session().await } else { permissions().await }
}

#[test]
fn a_deadline_is_inherited_through_the_tier() {
    on_both(async |shared| {
        shared.run(permissions()).await.unwrap();
        shared.advance(30);
        shared.set(2);
        let process = shared.process();
        let menus = async || on(&process, async { [menu(true).await, menu(false).await] }).await;
        assert_eq!(menus().await, [Ok(1); 2]);
        shared.advance(50);
        assert_eq!(menus().await, [Ok(1); 2]);
        assert_eq!(on(&process, async { menu::stats().loads }).await, 2, "a plain `ttl` is no deadline");
        shared.advance(21);
        assert_eq!(menus().await, [Ok(2); 2]);
    });
}

struct Shop;

#[hydracache::cached_impl(receiver = skip)]
impl Shop {
    #[cached(ttl = "1m", stale_while_revalidate = "1h")]
    async fn price(self: std::sync::Arc<Self>) -> Row {
        load()
    }
}

#[test]
fn a_method_that_consumes_its_instance_revalidates_without_adopt() {
    on_both(async |shared| {
        let price = || std::sync::Arc::new(Shop).price();
        shared.run(price()).await.unwrap();
        shared.advance(90);
        shared.set(2);
        let process = shared.process();
        assert_eq!(on(&process, price()).await, Ok(1));
        until(async || on(&process, price()).await == Ok(2)).await;
    });
}
