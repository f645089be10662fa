//! Models of thread-local caches: a write reaches them as soon as anybody can read the new value.

use std::sync::Arc;

use hydracache_runtime::Eviction;
use shuttle::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use crate::world::{Entrance, Upset, World, join};

/// A function whose row is cached.
fn world() -> Arc<World> {
    let world = World::new(Entrance::Blocking, Eviction::Clock);
    world.load();
    world
}

/// Two readers with thread-local caches, and a writer. After the write no reader may get the old row.
fn write(upset: Upset) -> impl Fn() + Send + Sync + 'static {
    move || {
        let world = world();
        let read = |world: &Arc<World>| {
            // The first call fills the thread-local cache. The others find the row there, until it is
            // written.
            for _ in 0..3 {
                world.ask(World::get);
            }
        };
        let tasks = [world.spawn(read), world.spawn(read), world.spawn(move |world| world.change(upset))];
        join(tasks);
        world.ask(World::get);
        world.ask(|_| world.load());
    }
}

/// A reader that gets the new row tells another one of it, before the write has returned. The other one must
/// not get the old row any more.
fn tell() {
    let world = world();
    let told = Arc::new(AtomicU64::new(0));
    let read = |times: u32| {
        let told = Arc::clone(&told);
        move |world: &Arc<World>| {
            for _ in 0..times {
                let known = told.load(Ordering::SeqCst);
                let Some(row) = world.get() else { continue };
                assert!(row.version >= known, "got version {}, but {known} was known", row.version);
                told.fetch_max(row.version, Ordering::SeqCst);
            }
        }
    };
    let tasks = [world.spawn(read(3)), world.spawn(read(1)), world.spawn(|world| world.change(Upset::Put))];
    join(tasks);
}

/// A thread reads while another one subscribes to the hits. The subscriber learns of each hit that begins
/// after it has subscribed.
fn watch() {
    let world = world();
    let (is_watched, seen) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
    let reader = world.spawn({
        let (is_watched, seen) = (Arc::clone(&is_watched), Arc::clone(&seen));
        move |world| {
            for _ in 0..4 {
                let must_be_seen = is_watched.load(Ordering::SeqCst);
                if world.get().is_some() && must_be_seen {
                    seen.fetch_add(1, Ordering::SeqCst);
                }
            }
        }
    });
    let mut events = world.cache.subscribe();
    is_watched.store(true, Ordering::SeqCst);
    join([reader]);
    let published = std::iter::from_fn(|| events.try_recv().unwrap()).count() as u64;
    let hits = seen.load(Ordering::SeqCst);
    assert!(published >= hits, "{hits} hits, but {published} events");
}

hold! {
    a_subscriber_learns_of_each_hit: watch;
    a_remove_reaches_hot_caches: write(Upset::Remove);
    an_expiry_reaches_hot_caches: write(Upset::Expire);
    a_put_reaches_hot_caches: write(Upset::Put);
    a_prefix_reaches_hot_caches: write(Upset::Prefix);
    a_tag_reaches_hot_caches: write(Upset::Tag);
    a_clear_reaches_hot_caches: write(Upset::Clear);
    a_flush_reaches_hot_caches: write(Upset::Flush);
    a_put_reaches_hot_caches_before_it_can_be_read: tell;
}

notice! {
    a_hot_cache_that_ignores_a_subscriber_is_noticed: HotCacheIgnoresSubscribers, watch;
    a_put_without_a_mark_is_noticed: ReplacedEntryIsNotMarked, tell;
    a_remove_without_a_mark_is_noticed: RemovedEntryIsNotMarked, write(Upset::Remove);
    a_hot_cache_without_the_comparison_of_stamps_is_noticed: NoStampCheck, write(Upset::Tag);
    a_hot_cache_that_checks_too_early_is_noticed: MarkedBeforeVersion, write(Upset::Tag);
}
