//! Sources that lag. The table of promises combines `lag` with each entrance, outcome and place.

use std::collections::HashMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::time::{Duration, Instant};

use hydracache::audit::Audit;
#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::testing::ManualClock;
use hydracache::{
    CacheOptions, HydraCache, LocalBuilder, Runtime, cached, cached_impl, choose_source, invalidates,
};

const SECOND: Duration = Duration::from_secs(1);

#[derive(Default)]
struct Db {
    primary: AtomicU64,
    replica: AtomicU64,
}

impl Db {
    fn replicate(&self) {
        self.replica.store(self.primary.load(SeqCst), SeqCst);
    }
}

fn runtime_of(cache: LocalBuilder) -> Runtime {
    let (all, builder) = (Runtime::isolated(), Runtime::builder().cache(cache));
    all.cache_names()
        .fold(builder, |builder, name| builder.named(name, HydraCache::local().standalone()))
        .build()
        .unwrap()
}

/// Runs a test after the first lag of its cache.
fn settled(cache: LocalBuilder, test: impl FnOnce(&ManualClock, &Db)) {
    let clock = ManualClock::new();
    runtime_of(cache.clock(clock.clone())).sync_scope(|| {
        assert_eq!(side(u64::MAX), "primary", "a write may have come just before the start");
        clock.advance(2 * SECOND);
        test(&clock, &Db::default());
    });
}

#[cached(name = "lag.side", tags = ["lag:{id}"], lag = "2s", when = id != 0)]
fn side(id: u64) -> String {
    choose_source("primary", "replica").to_owned()
}

#[cached(skip(db), tags = ["lag:{id}"], lag = "2s", ttl = "1h", stale_on_error = "1h")]
fn version(db: &Db, id: u64) -> Result<u64, ()> {
    Some(db.replica.load(SeqCst)).filter(|version| *version != u64::MAX).ok_or(())
}

#[invalidates(tags = ["lag:{id}"])]
fn write(db: &Db, id: u64) {
    db.primary.fetch_add(1, SeqCst);
}

#[test]
fn each_kind_of_change_chooses_the_primary_for_its_lag() {
    let changes: [fn(); 6] = [
        || side::invalidate(1).fire(),
        || side::expire(1).fire(),
        || side::clear().fire(),
        || write(&Db::default(), 1),
        || Runtime::current().default_cache().invalidate_prefix("lag.side").fire(),
        || Runtime::current().default_cache().flush().fire(),
    ];
    for change in changes {
        for (later, expected) in [(SECOND, "primary"), (2 * SECOND, "replica")] {
            settled(HydraCache::local(), |clock, _| {
                change();
                clock.advance(later);
                assert_eq!(side(1), expected);
                clock.advance(100 * SECOND);
                assert_eq!((side(1), side::stats().hits), (expected.to_owned(), 1), "it is not provisional");
            });
        }
    }
}

#[cached(lag = "2s")]
fn sides_of_inner_calls() -> [String; 3] {
    let on_thread =
        std::thread::spawn(hydracache::nested::tracked_sync(|| choose_source("primary", "replica")));
    [on_thread.join().unwrap().to_owned(), side(0), without_lag()]
}

#[cached]
fn without_lag() -> String {
    choose_source("primary", "replica").to_owned()
}

#[invalidates(tags = ["unrelated"])]
fn side_in_write() -> String {
    side(2)
}

#[cached(bulk = ids, entries = side(*ids))]
fn sides(ids: &[u64]) -> HashMap<u64, String> {
    ids.iter().map(|id| (*id, side::uncached(*id))).collect()
}

#[test]
fn the_primary_is_chosen_where_the_cache_cannot_tell() {
    settled(HydraCache::local(), |_, db| {
        assert_eq!(sides_of_inner_calls(), ["replica", "primary", "primary"]);
        assert_eq!([side::uncached(1), side::refresh(1), side_in_write()], ["primary"; 3]);
        write(db, 3);
        assert_eq!([&sides(&[3, 4])[&4], &sides(&[5, 6])[&6]], ["primary", "replica"]);
    });
}

#[test]
fn most_unchanged_keys_go_to_the_replica() {
    settled(HydraCache::local(), |_, db| {
        (1..=1_000).for_each(|id| write(db, id));
        assert!((1..=1_000).all(|id| side(id) == "primary"));
        assert!((2_000..3_000).filter(|id| side(*id) == "replica").count() > 950);
        assert!(side::stats().primary_loads > 1_000);
    });
}

#[cached(skip(db, other), ttl = "1h", cache = other)]
fn in_other_cache(db: &Db, other: &HydraCache) -> Result<u64, ()> {
    version(db, 1)
}

#[test]
fn no_stale_window_and_no_other_cache_keeps_an_old_value() {
    settled(HydraCache::local(), |clock, db| {
        let other = HydraCache::local().build();
        write(db, 1);
        clock.advance(SECOND);
        assert_eq!(([version(db, 1), in_other_cache(db, &other)], version::stats().loads), ([Ok(0); 2], 1));
        db.replica.store(u64::MAX, SeqCst);
        clock.advance(SECOND);
        assert_eq!([version(db, 1), in_other_cache(db, &other)], [Err(()); 2]);
    });
}

#[cached(tags = ["lag:1"])]
fn part() -> u64 {
    0
}

#[cached(skip(db), lag = "2s")]
fn with_part(db: &Db) -> u64 {
    part() + db.replica.load(SeqCst)
}

#[test]
fn a_change_of_a_dependency_counts_and_a_put_is_not_provisional() {
    settled(HydraCache::local(), |clock, db| {
        write(db, 1);
        version::put(1, 7).fire();
        assert_eq!(with_part(db), 0);
        db.replicate();
        clock.advance(2 * SECOND);
        assert_eq!((with_part(db), version(db, 1)), (1, Ok(7)));
    });
}

mod with_defaults {
    hydracache::cached_defaults!(lag = "3s");

    #[hydracache::cached]
    pub(super) fn of_module() -> String {
        super::side::uncached(1)
    }
}

struct Repository;

#[cached_impl(receiver = skip, lag = "3s")]
impl Repository {
    #[cached]
    fn of_block(&self) -> String {
        side::uncached(1)
    }
}

#[test]
fn modules_and_blocks_have_a_default() {
    for (later, expected) in [(Duration::ZERO, "primary"), (SECOND, "replica")] {
        settled(HydraCache::local(), |clock, _| {
            clock.advance(later);
            assert_eq!([with_defaults::of_module(), Repository.of_block()], [expected; 2]);
        });
    }
    assert_eq!(
        [with_defaults::of_module::SITE.lag(), Repository::of_block_cache().site().lag()],
        [Some(3 * SECOND); 2]
    );
}

#[tokio::test]
async fn a_fill_is_provisional_and_a_senseless_lag_is_refused() {
    let clock = ManualClock::new();
    let cache = HydraCache::local().clock(clock.clone()).build();
    let token = cache.fill_token("row").unwrap();
    assert!(cache.fill(&token, 1_u8, CacheOptions::new().lag(SECOND)).unwrap());
    clock.advance(SECOND);
    assert_eq!(cache.peek::<u8>("row").unwrap(), None);
    let load = |lag| cache.get_or_insert_with("row", CacheOptions::new().lag(lag), || async { 1_u8 });
    let error = load(Duration::from_hours(25)).await.unwrap_err();
    assert!(error.to_string().contains("use a `ttl`"), "{error}");
    cache.invalidate_key("row").await.unwrap();
    load(Duration::ZERO).await.unwrap();
    clock.advance(SECOND);
    assert_eq!(cache.peek::<u8>("row").unwrap(), Some(1), "zero means that the source does not lag");
}

#[cfg(feature = "toml")]
#[test]
fn a_senseless_setting_is_refused() {
    let with_lag = |lag: &str| {
        let config = hydracache::settings::HydraCacheConfig::from_toml(&format!(
            "functions.\"lag.side\".lag = {lag:?}"
        ));
        Runtime::builder().named("side", HydraCache::local()).config(config).build()
    };
    assert!(with_lag("2d").unwrap_err().to_string().contains("use a `ttl`"));
    with_lag("0s").unwrap();
}

#[cached(skip(db), tags = |_| ["lag:1"], lag = "1s")]
fn tagged_by_value(db: &Db) -> u64 {
    db.replica.load(SeqCst)
}

#[cached(skip(db))]
fn made_of_it(db: &Db) -> u64 {
    tagged_by_value(db)
}

/// Markers have the time of the wall clock, so this test takes real time.
#[cfg(feature = "sharing")]
#[test]
fn markers_tell_of_a_write_that_the_tier_has_not_reported() {
    let (tier, db) = (InMemoryTier::new(), Db::default());
    let [reader, writer] =
        [(); 2].map(|()| runtime_of(HydraCache::local().tier(tier.clone()).tier_timeout(60 * SECOND)));
    reader.sync_scope(|| {
        // The markers of the functions and their keys exist, and get older than the lag.
        // The reader has not read the marker of the tag `lag:1`, so the tier reports nothing of it.
        let _ = (side(9), tagged_by_value::invalidate().wait_blocking());
        let began = Instant::now();
        while began.elapsed() < 2 * SECOND {
            std::thread::park_timeout(SECOND / 10);
        }
        assert_eq!(side(2), "replica", "a new marker is no change");
    });
    let written = Instant::now();
    writer.sync_scope(|| (write(&db, 1), write(&db, 3)));
    reader.sync_scope(|| {
        assert!(side(3) == "primary" || written.elapsed() >= 2 * SECOND);
        let (_, is_in_time) = (made_of_it(&db), written.elapsed() < SECOND / 2);
        db.replicate();
        while is_in_time && made_of_it(&db) == 0 {
            assert!(written.elapsed() < 30 * SECOND, "the old value stays");
            std::thread::park_timeout(SECOND / 10);
        }
    });
}

#[cached(skip(db), tags = ["lag:1"])]
fn lacks_lag(db: &Db) -> u64 {
    db.replica.load(SeqCst)
}

#[cfg(feature = "audit")]
#[test]
fn the_audit_suggests_a_lag_and_respects_one() {
    settled(HydraCache::local().audit(Audit::test()), |clock, db| {
        write(db, 1);
        clock.advance(SECOND / 10);
        let _ = (version(db, 1), lacks_lag(db), db.replicate());
        assert_eq!(version(db, 1), Ok(0));
        let message =
            catch_unwind(AssertUnwindSafe(|| lacks_lag(db))).unwrap_err().downcast::<String>().unwrap();
        assert!(
            message.contains("otherwise: it was loaded 100.0ms after")
                && message.ends_with("add `lag = \"2s\"`"),
            "{message}"
        );
    });
}

#[test]
fn a_later_change_does_not_prolong_an_old_value() {
    // Each case: the times of the writes, of the read, and of the end of its value, in milliseconds.
    for (writes, read, end) in
        [(&[0][..], 1_500, 2_000), (&[0, 1_900], 1_900, 2_000), (&[0, 1_000, 1_900], 1_900, 2_100)]
    {
        settled(HydraCache::local(), |clock, db| {
            let mut now = 0_u64;
            let mut go_to =
                |time: u64| clock.advance(Duration::from_millis(time - std::mem::replace(&mut now, time)));
            for &time in writes {
                go_to(time);
                write(db, 1);
            }
            go_to(read);
            let _ = (version(db, 1), db.replicate(), go_to(end - 1));
            assert_eq!(version(db, 1), Ok(0), "it is cached meanwhile");
            go_to(end);
            assert_eq!(version(db, 1), Ok(writes.len() as u64));
        });
    }
}

#[cached(bulk = ids, entries = side(*ids))]
fn sides_and_one_more(ids: &[u64]) -> HashMap<u64, String> {
    sides::uncached(&[ids, &[7]].concat())
}

#[test]
fn a_key_that_had_no_say_in_the_source_is_not_stored() {
    settled(HydraCache::local(), |_, db| {
        write(db, 7);
        assert_eq!([&sides_and_one_more(&[1])[&1], &side(7)], ["replica", "primary"]);
    });
}
