//! Records the tags of each kind of entry, the targets of each kind of write, and which write invalidates
//! which entry.
//!
//! Second tiers and other releases depend on these spellings, so `recorded.txt` must not change by accident.
//! `HYDRACACHE_GOLDEN=overwrite` writes it again. This is a program of its own, because the entities of a
//! program change the targets of all its writes.
#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod markers;
mod programs;

use std::fmt::Write as _;
use std::sync::Arc;

use futures_util::FutureExt;
use hydracache::bus::{
    CacheInvalidation, CacheInvalidationBus, CacheInvalidationReceive, CacheInvalidationReceiver,
    InMemoryInvalidationBus,
};
use hydracache::{HydraCache, IgnoreCase, LocalBuilder, Runtime, cached};
use hydracache_db::DbCache;

use self::markers::Markers;
use self::programs::{FUNCTIONS, LOADS, Program, QUERIES, Read, WRITES};

#[tokio::test]
async fn tags_and_targets_are_as_recorded() {
    let mut text = String::new();
    record::<programs::plain::Rows>(&mut text).await;
    record::<programs::non_ascii::Rows>(&mut text).await;
    record::<programs::percent::Rows>(&mut text).await;
    record::<programs::colon_in_entity::Rows>(&mut text).await;
    record::<programs::colon_in_collection::Rows>(&mut text).await;
    record_case_variants(&mut text);

    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stored_tags/recorded.txt");
    if std::env::var("HYDRACACHE_GOLDEN").as_deref() == Ok("overwrite") {
        std::fs::write(path, &text).unwrap();
    }
    let recorded = std::fs::read_to_string(path).unwrap();
    for (at, (now, before)) in text.lines().zip(recorded.lines()).enumerate() {
        assert_eq!(now, before, "line {} of recorded.txt", at + 1);
    }
    assert_eq!(text.lines().count(), recorded.lines().count());
}

async fn record<P: Program>(text: &mut String) {
    writeln!(text, "# {}\n\n## the markers of an entry in a second tier", P::title()).unwrap();
    record_markers::<P>(text).await;
    writeln!(text, "\n## the result of `entity_tags`").unwrap();
    for (value, tags) in P::entity_tags() {
        let tags: Vec<_> = tags.into_iter().map(|tag| tag.to_string()).collect();
        writeln!(text, "{value}: {}", tags.join(" ")).unwrap();
    }
    writeln!(text, "\n## what a write sends to other processes").unwrap();
    record_messages::<P>(text).await;
    // The first writes meet a cache without a `DbCache`, which leaves out some forms of their tags.
    writeln!(text, "\n## the functions that a write invalidates").unwrap();
    record_invalidated::<P>(text, FUNCTIONS).await;
    writeln!(text, "\n## the queries that a write invalidates").unwrap();
    record_invalidated::<P>(text, QUERIES).await;
    text.push('\n');
}

fn runtime_with(cache: LocalBuilder) -> Runtime {
    Runtime::builder().cache(cache).build().unwrap()
}

async fn record_markers<P: Program>(text: &mut String) {
    let markers = Markers::default();
    let runtime = runtime_with(HydraCache::local().tier(markers.clone()));
    for &read in FUNCTIONS.iter().chain(QUERIES) {
        runtime.scope(P::read(read, runtime.default_cache())).await;
        writeln!(text, "{read:?}: {}", markers.take_tags()).unwrap();
    }
}

async fn record_messages<P: Program>(text: &mut String) {
    let bus = Arc::new(InMemoryInvalidationBus::default());
    let mut receiver = bus.subscribe();
    let runtime = runtime_with(HydraCache::local().shared_invalidation_bus(bus));
    let _db = DbCache::new(runtime.default_cache().clone(), "main");
    for &write in WRITES {
        runtime.scope(P::write(write, runtime.default_cache())).await;
        writeln!(text, "{write:?}:{}", sent_tags(&mut *receiver)).unwrap();
    }
}

/// The tags in the messages that have arrived, each after a space.
fn sent_tags(receiver: &mut dyn CacheInvalidationReceiver) -> String {
    let mut text = String::new();
    while let Some(CacheInvalidationReceive::Message(message)) = receiver.recv().now_or_never() {
        add_tags(&mut text, message.invalidation());
    }
    text
}

fn add_tags(text: &mut String, what: &CacheInvalidation) {
    match what {
        CacheInvalidation::Tag(tag) => write!(text, " {tag}").unwrap(),
        CacheInvalidation::Batch(all) => all.iter().for_each(|one| add_tags(text, one)),
        CacheInvalidation::Position => {}
        other => panic!("a write of tags has sent {other:?}"),
    }
}

async fn record_invalidated<P: Program>(text: &mut String, reads: &[Read]) {
    let runtime = runtime_with(HydraCache::local());
    let cache = runtime.default_cache();
    for &write in WRITES {
        for &read in reads {
            runtime.scope(P::read(read, cache)).await;
        }
        runtime.scope(P::write(write, cache)).await;
        write!(text, "{write:?}:").unwrap();
        for &read in reads {
            let before = LOADS.get();
            runtime.scope(P::read(read, cache)).await;
            if LOADS.get() > before {
                write!(text, " {read:?}").unwrap();
            }
        }
        text.push('\n');
    }
}

/// That is all that a `DbCache` of an earlier release, or of a program without the entity, sends to
/// functions.
#[tokio::test]
async fn the_plain_tag_of_a_collection_with_a_colon_invalidates_single_rows_of_a_shared_cache() {
    #[derive(Clone, hydracache::HydraCacheEntity)]
    #[hydracache(entity = "plane", collection = "planes:all")]
    struct Plane(#[hydracache(id)] u64);

    #[cached(tags = ["plane:{id}"])]
    fn plane(id: u64) -> Plane {
        Plane(id)
    }

    #[cached(bulk = ids, by = |plane| plane.0, tags = ["plane:{ids}"])]
    fn planes(ids: &[u64]) -> Vec<Plane> {
        ids.iter().copied().map(Plane).collect()
    }

    #[derive(Clone, hydracache::HydraCacheEntity)]
    #[hydracache(entity = "flight")]
    struct Flight(#[hydracache(id)] u64, Plane);

    #[cached(tags = ["flight:{id}"])]
    fn flight(id: u64) -> Flight {
        Flight(id, Plane(8))
    }

    fn collection_of_plane() -> hydracache::Tag {
        let mut all = hydracache::entity_tags(&Flight(1, Plane(8))).into_iter();
        all.find(|tag| tag.as_str().contains("%members")).unwrap()
    }

    #[cached(tags = [collection_of_plane()], when = is_cached)]
    fn inspection(is_cached: bool) -> Result<u8, String> {
        Err("overdue".to_owned())
    }

    #[cached]
    fn may_fly(is_cached: bool) -> bool {
        inspection(is_cached).is_ok()
    }

    let bus = Arc::new(InMemoryInvalidationBus::default());
    for (cache, is_shared) in
        [(HydraCache::local().shared_invalidation_bus(bus), true), (HydraCache::local(), false)]
    {
        let runtime = runtime_with(cache);
        runtime.sync_scope(|| (plane(8), planes(&[8]), flight(1), may_fly(true), may_fly(false)));
        // For a row, a `DbCache` sends the plain tag, and not that of the members.
        let db = DbCache::new(runtime.default_cache().clone(), "main");
        db.invalidate_entity::<Plane>(7).await.unwrap();
        assert_eq!(runtime.sync_scope(|| plane::peek(8)).is_none(), is_shared);
        assert_eq!(runtime.sync_scope(|| planes::peek(&8)).is_none(), is_shared, "a row of a bulk load");
        assert_eq!(runtime.sync_scope(|| flight::peek(1)).is_none(), is_shared, "a row inside an entity");
        let around_errors = [true, false].map(|is_cached| runtime.sync_scope(|| may_fly::peek(is_cached)));
        assert_eq!(around_errors.map(|value| value.is_none()), [is_shared; 2]);
    }
}

#[tokio::test]
async fn a_record_without_the_tag_of_a_collection_with_a_colon_reloads_once() {
    let server = hydracache_runtime::testing::InMemoryTier::new();
    let mut loads = Vec::new();
    for left_out in [Some("default:t:pilots%3Aall"), None, None] {
        let runtime = runtime_with(HydraCache::local().tier(Markers::leaving_out(left_out, &server)));
        let read = programs::colon_in_collection::Rows::read(programs::Read::Row, runtime.default_cache());
        runtime.scope(read).await;
        loads.push(LOADS.take());
    }
    assert_eq!(loads, [1, 1, 0]);
}

#[tokio::test]
async fn a_record_without_the_marker_of_a_start_lasts_until_a_write_changes_that() {
    #[cached(tags = ["gate:1"])]
    fn declared() {
        LOADS.set(LOADS.get() + 1);
    }
    #[cached(tags = |()| ["gate:1"])]
    fn from_the_value() {
        LOADS.set(LOADS.get() + 1);
    }
    #[hydracache::invalidates(tags = ["gate:{result}"], new_row = false)]
    fn fail() -> Result<u8, &'static str> {
        Err("no such gate")
    }

    let cases = [declared, from_the_value].map(|read| [(read, None), (read, Some("default:a:start"))]);
    for (read, evicted) in cases.concat() {
        let server = hydracache_runtime::testing::InMemoryTier::new();
        let tier = |left_out| Markers::leaving_out(left_out, &server).evicting(evicted);
        let process = |left_out| runtime_with(HydraCache::local().tier(tier(left_out)));
        let loads = |left_out| {
            process(left_out).sync_scope(read);
            LOADS.take()
        };
        assert_eq!([loads(Some("default:t:%start:gate:")), loads(None)], [1, 0]);
        process(None).sync_scope(fail).unwrap_err();
        assert_eq!([loads(None), loads(None)], [1, 0]);
    }
}

#[tokio::test]
async fn a_writer_without_types_reaches_the_lists_of_each_entity_of_a_collection() {
    use hydracache::tier::Tier as _;

    #[derive(Clone, hydracache::HydraCacheEntity)]
    #[hydracache(entity = "steward", collection = "cabin_crew")]
    struct Steward(#[hydracache(id)] u64);

    #[derive(Clone, hydracache::HydraCacheEntity)]
    #[hydracache(entity = "purser", collection = "cabin_crew")]
    struct Purser(#[hydracache(id)] u64);

    std::hint::black_box((Steward(1), Purser(1)));
    let server = hydracache_runtime::testing::InMemoryTier::new();
    let read = async |source: u64| {
        let runtime = runtime_with(HydraCache::local().tier(Markers::leaving_out(None, &server)));
        let db = DbCache::new(runtime.default_cache().clone(), "main");
        let list = db.cached::<u64>().key("ids").tag("cabin_crew");
        list.load_all(move || async move { Ok::<_, &str>(vec![source]) }).await.unwrap()[0]
    };
    assert_eq!([read(1).await, read(2).await], [1, 1]);
    for (entity, source) in [("steward", 2), ("purser", 3)] {
        // Such a writer changes this marker for the tag of a row.
        let marker = format!("default:t:db:%*:%lists:{entity}");
        server.change(&[marker], std::time::Duration::from_hours(1)).await.unwrap();
        assert_eq!(read(source).await, source, "{entity}");
    }
}

#[cached(name = "login", version = 1)]
fn login(name: IgnoreCase<String>) -> usize {
    name.0.len()
}

fn record_case_variants(text: &mut String) {
    let markers = Markers::default();
    runtime_with(HydraCache::local().tier(markers.clone())).sync_scope(|| login(IgnoreCase("Bob".into())));
    writeln!(text, "# a key that ignores case\n\n{}", markers.take_tags()).unwrap();
}
