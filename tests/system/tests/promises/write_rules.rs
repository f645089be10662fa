//! What single kinds of write promise, in each place.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::writes::CommitList;
use hydracache::{CacheOptions, HydraCache, IgnoreCase, cache_put, cached, invalidates};
use hydracache_db::DbCache;
use hydracache_db::outbox::{self, OutboxFollower, OutboxRelay};

use crate::places::{Place, TOKIO};
use crate::support::{HUNG, block_on, cache};
use crate::writers::{nodes, places, version};

fn tiers() -> impl Iterator<Item = Place> {
    places().filter(|place| matches!(place, Place::Tier | Place::Disk | Place::Redis))
}

#[cached(name = "price", tags = ["product:{id}"])]
fn price(id: u64) -> u64 {
    version()
}

#[cached(independent, tags = ["total:{level}"])]
fn total(level: u64) -> u64 {
    if level == 0 { price(999) } else { total(level - 1) }
}

/// The upper total comes first, and the row last, each in another message.
fn all_prices() -> Vec<String> {
    let mut tags: Vec<_> = (0..1_000).map(|id| format!("product:{id}")).collect();
    (tags[0], tags[500]) = ("total:1".to_owned(), "total:0".to_owned());
    tags
}

fn raise_prices() {
    block_on(cache().invalidate_tags(all_prices())).unwrap();
}

#[test]
fn a_write_of_any_size_acts_as_one() {
    for place in places() {
        let (nodes, source) = nodes(place, true);
        assert_eq!(nodes.far.sync_scope(|| total(1)), 1);
        nodes.deliver();
        source.0.store(2, SeqCst);
        nodes.between_messages(|| _ = total(1), || nodes.near.sync_scope(raise_prices));
        assert_eq!(nodes.far.sync_scope(|| total(1)), 2, "{place:?}");
        source.0.store(3, SeqCst);
        nodes.deliver();
        let hits = nodes.far.sync_scope(|| (total(1), total::peek(1)));
        assert_eq!(hits, (2, Some(2)), "it is cached again in {place:?}");
    }
}

#[test]
fn a_refresh_during_a_large_write_stores_nothing_old() {
    static HAS_REFRESHED: AtomicBool = AtomicBool::new(false);

    #[cached(independent, tags = ["total:0"])]
    async fn sum() -> u64 {
        price(999)
    }
    let (nodes, source) = nodes(Place::Bus, true);
    assert_eq!(block_on(nodes.far.scope(sum())), 1);
    source.0.store(2, SeqCst);
    let warm = || {
        if sum::peek().is_none() && price::peek(999).is_some() && !HAS_REFRESHED.swap(true, SeqCst) {
            // After its load it waits for the thread of the bus, which waits for this call.
            sum::refresh().now_or_never();
        }
    };
    nodes.between_messages(warm, || nodes.near.sync_scope(raise_prices));
    assert_eq!((HAS_REFRESHED.load(SeqCst), block_on(nodes.far.scope(sum()))), (true, 2));
}

/// The transaction has more rows than a page of the outbox.
#[test]
fn a_transaction_acts_as_one_behind_a_relay_and_behind_a_follower() {
    for place in [Place::Bus, Place::Tier] {
        let ((nodes, source), folder) = (nodes(place, true), tempfile::tempdir().unwrap());
        let file = sqlx::sqlite::SqliteConnectOptions::new().filename(folder.path().join("db"));
        let pool = TOKIO.block_on(sqlx::SqlitePool::connect_with(file.create_if_missing(true))).unwrap();
        TOKIO.block_on(outbox::migrate(&pool)).unwrap();
        let near = nodes.near.default_cache();
        let follower = OutboxFollower::new(pool.clone()).apply_to_cache(near).max_lag(HUNG);
        let follower = (place == Place::Tier).then(|| TOKIO.block_on(follower.start()).unwrap());
        nodes.deliver();
        assert_eq!(nodes.far.sync_scope(|| total(1)), 1);
        nodes.deliver();
        source.0.store(2, SeqCst);
        let write = async {
            let db = DbCache::new(HydraCache::local().build(), "shop").with_outbox();
            let mut transaction = db.begin(&pool).await.unwrap();
            for tag in all_prices() {
                transaction.invalidates_tag(tag);
            }
            transaction.commit().await.unwrap();
            match &follower {
                Some(follower) => follower.caught_up().await.unwrap(),
                None => _ = OutboxRelay::new(pool.clone()).publish_for_cache(near).run_once().await.unwrap(),
            }
        };
        nodes.between_messages(|| _ = total(1), || TOKIO.block_on(write));
        assert_eq!(nodes.far.sync_scope(|| total(1)), 2, "{place:?}");
    }
}

#[cached(key = IgnoreCase(name))]
fn account(name: &str) -> u64 {
    version()
}

#[test]
fn a_refresh_reaches_the_case_variants_of_its_key() {
    for (place, caches) in places().flat_map(|place| [(place, true), (place, false)]) {
        let (nodes, source) = nodes(place, caches);
        assert_eq!(nodes.far.sync_scope(|| account("Émile")), 1);
        nodes.deliver();
        source.0.store(2, SeqCst);
        nodes.near.sync_scope(|| account::refresh("émile"));
        nodes.deliver();
        assert_eq!(nodes.far.sync_scope(|| account("Émile")), 2, "{place:?}");
    }
}

fn fallible() -> Result<u64, &'static str> {
    match version() {
        0 => Err("down"),
        version => Ok(version),
    }
}

#[cached(ttl = "1m", stale_on_error = "1h")]
fn rate() -> Result<u64, &'static str> {
    fallible()
}

#[cached(bulk = ids, ttl = "1m", stale_on_error = "1h")]
fn rates(ids: &[u64]) -> Result<HashMap<u64, u64>, &'static str> {
    Ok([(ids[0], fallible()?)].into())
}

#[cached(ttl = "1h")]
fn quote(_customer: u8) -> Result<u64, &'static str> {
    rate()
}

#[test]
fn a_refresh_that_fails_returns_its_error_and_keeps_the_value() {
    for place in places() {
        let (nodes, source) = nodes(place, true);
        nodes.far.sync_scope(|| {
            assert!(rate().is_ok() && rates(&[1]).is_ok());
            source.0.store(0, SeqCst);
            assert_eq!(
                (rate::refresh(), rates::refresh(&[1]), rate()),
                (Err("down"), Err("down"), Ok(1)),
                "{place:?}"
            );
        });
    }
}

#[cached(skip(meanwhile))]
fn slow(meanwhile: &(dyn Fn() + Sync)) -> u64 {
    let read = version();
    std::thread::scope(|scope| scope.spawn(meanwhile).join().unwrap());
    read
}

#[test]
fn a_refresh_ends_an_older_value_that_arrives_during_its_load() {
    for place in tiers() {
        let (nodes, source) = nodes(place, true);
        source.0.store(3, SeqCst);
        let older_write_ends = || {
            block_on(nodes.far.sync_scope(|| slow::put(2))).unwrap();
            nodes.deliver();
            assert_eq!(nodes.near.sync_scope(|| slow(&|| ())), 2);
        };
        assert_eq!(
            nodes.near.sync_scope(|| [slow::refresh(&older_write_ends), slow(&|| ())]),
            [3, 3],
            "{place:?}"
        );
    }
}

/// A write can store its value without a load, because it has no dependencies.
#[cached(ttl = "1m", stale_on_error = "1h", independent)]
fn written_rate() -> Result<u64, &'static str> {
    fallible()
}

#[cache_put(written_rate())]
fn save() -> u64 {
    1
}

#[test]
fn the_value_of_a_process_that_only_writes_has_a_stale_window() {
    for place in tiers() {
        let (nodes, source) = nodes(place, true);
        nodes.near.sync_scope(save);
        source.0.store(0, SeqCst);
        nodes.advance(Duration::from_mins(2));
        assert_eq!(nodes.far.sync_scope(written_rate), Ok(1), "{place:?}");
    }
}

#[test]
fn an_expired_value_stays_for_its_stale_window() {
    for place in places() {
        let (nodes, source) = nodes(place, true);
        assert_eq!(nodes.far.sync_scope(|| quote(1)), Ok(1));
        nodes.deliver();
        block_on(nodes.near.sync_scope(rate::expire)).unwrap();
        source.0.store(0, SeqCst);
        nodes.deliver();
        assert_eq!(nodes.far.sync_scope(|| quote(1)), Ok(1), "{place:?}");
        source.0.store(2, SeqCst);
        nodes.advance(Duration::from_secs(40));
        assert_eq!(nodes.far.sync_scope(|| quote(1)), Ok(2), "what was made of it ends soon in {place:?}");
    }
}

#[test]
fn expire_does_not_bring_an_invalidated_value_back() {
    for (place, expires_first) in tiers().flat_map(|place| [(place, true), (place, false)]) {
        let (nodes, source) = nodes(place, true);
        assert_eq!(nodes.far.sync_scope(rate), Ok(1));
        nodes.deliver();
        for expires in [expires_first, !expires_first] {
            nodes.near.sync_scope(if expires { rate::expire } else { rate::invalidate }).fire();
        }
        source.0.store(0, SeqCst);
        nodes.deliver();
        assert_eq!(nodes.far.sync_scope(rate), Err("down"), "{place:?}");
    }
}

#[test]
fn refresh_all_replaces_only_what_it_has_loaded_and_what_has_changed() {
    for place in tiers() {
        for (new, answer, other) in [(0, Err("down"), Some(1)), (1, Ok(1), Some(1)), (2, Ok(2), None)] {
            let (mut nodes, source) = nodes(place, true);
            assert_eq!(nodes.far.sync_scope(|| [quote(1), quote(2)]), [Ok(1); 2]);
            source.0.store(new, SeqCst);
            nodes.restart_near(HydraCache::local().refresh_all(true).tier_timeout(HUNG));
            assert_eq!(nodes.near.sync_scope(|| quote(1)), answer, "{place:?}");
            nodes.restart_near(HydraCache::local().tier_timeout(HUNG));
            assert_eq!(
                nodes.near.sync_scope(|| [1, 2].map(quote::find)),
                [Some(new.max(1)), other],
                "{place:?}"
            );
        }
    }
}

/// From the second version on, it reads a price. The value is the same at first.
#[cached]
fn plan() -> u64 {
    if version() == 1 { 2 } else { price(1) }
}

#[cached]
fn offer() -> u64 {
    plan()
}

#[test]
fn refresh_all_ends_the_callers_of_an_equal_value_that_has_a_new_dependency() {
    for place in tiers() {
        let (mut nodes, source) = nodes(place, true);
        assert_eq!(nodes.far.sync_scope(offer), 2);
        source.0.store(2, SeqCst);
        nodes.restart_near(HydraCache::local().refresh_all(true).tier_timeout(HUNG));
        assert_eq!(nodes.near.sync_scope(plan), 2);
        source.0.store(3, SeqCst);
        nodes.restart_near(HydraCache::local().tier_timeout(HUNG));
        block_on(nodes.near.sync_scope(|| price::invalidate(1))).unwrap();
        assert_eq!(nodes.near.sync_scope(offer), 3, "{place:?}");
    }
}

#[test]
fn clearing_a_function_searches_other_processes_only_if_they_use_its_keys_by_hand() {
    for place in tiers() {
        let (nodes, _) = nodes(place, true);
        let (far, clear) = (nodes.far.default_cache(), || {
            nodes.deliver();
            block_on(nodes.near.sync_scope(price::clear)).unwrap();
            nodes.deliver();
        });
        nodes.far.sync_scope(|| price(1));
        block_on(far.put("other:1", 1_u64, CacheOptions::new())).unwrap();
        let searches = far.stats().prefix_invalidations;
        clear();
        assert_eq!(
            (nodes.far.sync_scope(|| price::peek(1)), far.stats().prefix_invalidations),
            (None, searches)
        );
        block_on(far.put("price:1", 1_u64, CacheOptions::new())).unwrap();
        clear();
        assert!(!block_on(far.contains_key("price:1")), "{place:?}");
    }
}

#[test]
fn the_tag_of_a_db_cache_stays_in_its_namespace() {
    for place in places() {
        let (nodes, source) = nodes(place, true);
        let read = async |tenant| {
            DbCache::new(cache(), tenant)
                .entity("plan", 1)
                .load(|| async { Ok::<_, std::io::Error>(version()) })
                .await
                .unwrap()
        };
        let both = || TOKIO.block_on(nodes.far.scope(async { [read("a").await, read("b").await] }));
        assert_eq!(both(), [1, 1]);
        source.0.store(2, SeqCst);
        block_on(DbCache::new(nodes.near.default_cache().clone(), "a").invalidate_tag("plan:1")).unwrap();
        nodes.deliver();
        assert_eq!(both(), [2, 1], "{place:?}");
    }
}

#[cached(cache = own, skip(own), tags = ["stock"])]
fn stock(own: &HydraCache) -> u64 {
    version()
}

#[invalidates(tags = ["stock"])]
fn restock(meanwhile: impl FnOnce()) {
    meanwhile();
}

#[test]
fn a_tag_reaches_the_cache_of_an_expression_even_at_its_first_use() {
    let ((nodes, source), own) = (nodes(Place::Memory, true), HydraCache::local().build());
    let read =
        || std::thread::scope(|scope| scope.spawn(|| nodes.far.sync_scope(|| stock(&own))).join().unwrap());
    for old in [1, 2] {
        nodes.far.sync_scope(|| {
            restock(|| assert_eq!((read(), source.0.fetch_add(1, SeqCst), read()), (old, old, old + 1)));
        });
        assert_eq!(read(), old + 1);
    }
}

#[invalidates(tags = ["stock"], at = commit(list))]
fn restock_at_commit(list: &CommitList) {}

#[test]
fn a_commit_reaches_the_cache_of_an_expression_that_was_first_used_in_its_transaction() {
    let ((nodes, source), own) = (nodes(Place::Memory, true), HydraCache::local().build());
    nodes.far.sync_scope(|| {
        let list = CommitList::new();
        restock_at_commit(&list);
        assert_eq!(stock(&own), 1);
        source.0.store(2, SeqCst);
        list.commit().fire();
        assert_eq!(stock(&own), 2);
    });
}

#[cached(ttl = "1m", stale_on_error = "1h", soft_timeout = "1s")]
async fn slow_rate() -> Result<u64, &'static str> {
    crate::support::pause(3).await;
    fallible()
}

#[test]
fn a_refresh_waits_beyond_the_soft_timeout() {
    let (nodes, source) = nodes(Place::Memory, true);
    TOKIO.block_on(nodes.far.scope(async {
        assert_eq!(slow_rate().await, Ok(1));
        source.0.store(2, SeqCst);
        let time_passes = async { nodes.advance(Duration::from_mins(2)) };
        assert_eq!(futures_util::future::join(slow_rate::refresh(), time_passes).await.0, Ok(2));
    }));
}
