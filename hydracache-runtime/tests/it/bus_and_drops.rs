//! Values that are dropped on the thread of the bus, because another cache invalidated them or because the
//! last handle of their cache was dropped. A panic in such a drop does not stop the thread.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex, mpsc};

use hydracache_runtime::CacheEventKind::{PrefixInvalidated, Removed, TagInvalidated};

use crate::bus_support::{Node, assert_linked, faulty_in_memory, in_memory, two};
use crate::support::{seconds, soon};

/// Panics when it is dropped, if it is armed.
#[derive(Debug)]
struct Bomb {
    armed: Arc<AtomicBool>,
    panics: Arc<AtomicU32>,
}

impl Drop for Bomb {
    fn drop(&mut self) {
        if self.armed.swap(false, Ordering::SeqCst) {
            self.panics.fetch_add(1, Ordering::SeqCst);
            panic!("dropping this value panics");
        }
    }
}

/// The values of a cache. Armed ones panic when they are dropped.
#[derive(Debug, Default)]
struct Bombs {
    armed: Arc<AtomicBool>,
    panics: Arc<AtomicU32>,
}

impl Bombs {
    fn bomb(&self) -> Bomb {
        Bomb { armed: Arc::clone(&self.armed), panics: Arc::clone(&self.panics) }
    }

    fn put(&self, node: &Node, key: &str) {
        let bomb = Arc::new(self.bomb());
        crate::bus_support::store_in(&node.cache.typed_memory_only::<Arc<Bomb>>("bombs"), key, bomb);
    }

    fn arm(&self) {
        self.armed.store(true, Ordering::SeqCst);
    }

    fn panics(&self) -> u32 {
        self.panics.load(Ordering::SeqCst)
    }
}

/// Checks both directions, because one thread publishes and receives.
async fn assert_both_linked(a: &mut Node, b: &mut Node) {
    assert_linked(a, b).await;
    assert_linked(b, a).await;
}

#[tokio::test]
async fn a_panicking_drop_does_not_stop_the_thread_that_removes_a_key() {
    let (mut a, mut b) = two(&in_memory(64));
    let bombs = Bombs::default();
    for round in 1..=3 {
        bombs.put(&b, "1");
        bombs.arm();
        a.cache.remove("bombs:1").await.unwrap();
        b.remote_by_itself(Removed).await;
        assert_both_linked(&mut a, &mut b).await;
        assert_eq!(bombs.panics(), round);
    }
}

#[tokio::test]
async fn a_panicking_drop_does_not_stop_the_thread_that_removes_a_prefix() {
    let (mut a, mut b) = two(&in_memory(64));
    let bombs = Bombs::default();
    b.hold(&["bombs:1:a", "bombs:1:b", "bombs:2"]);
    bombs.put(&b, "1");
    bombs.arm();
    a.cache.invalidate_prefix("bombs:1").await.unwrap();
    b.remote_by_itself(PrefixInvalidated).await;
    assert_eq!(b.held(&["bombs:1:a", "bombs:1:b", "bombs:2"]), ["bombs:2"]);
    assert_both_linked(&mut a, &mut b).await;
    assert_eq!(bombs.panics(), 1);
}

#[tokio::test]
async fn a_panicking_drop_does_not_stop_a_replay() {
    let bus = faulty_in_memory(64);
    let (mut a, mut b) = two(&bus);
    a.cache.invalidate_tag("before").await.unwrap();
    b.remote_by_itself(TagInvalidated).await;
    let bombs = Bombs::default();
    bombs.put(&b, "1");
    b.hold(&["later"]);
    bombs.arm();
    bus.drop_next(2);
    a.cache.remove("bombs:1").await.unwrap();
    a.cache.remove("later").await.unwrap();
    a.cache.invalidate_tag("next").await.unwrap();
    b.remote_by_itself(Removed).await;
    assert_eq!(b.remote_by_itself(Removed).await.key(), Some("later"), "the rest of the replay is applied");
    assert_eq!((b.stats().distributed_invalidations_repaired, bombs.panics()), (2, 1));
    assert_both_linked(&mut a, &mut b).await;
}

/// Reports that it is being dropped, and waits for permission to finish.
#[derive(Debug)]
struct Slow {
    begun: mpsc::Sender<()>,
    go: Mutex<mpsc::Receiver<()>>,
    /// Dropped at the end.
    _last: Bomb,
}

impl Drop for Slow {
    fn drop(&mut self) {
        self.begun.send(()).unwrap();
        let _ = self.go.lock().unwrap().recv();
    }
}

/// The last handle is dropped while the thread of the bus works in the cache. So the cache is dropped on that
/// thread.
async fn dropped_on_the_thread_of_the_bus(removed: Bombs) {
    let panics_before_the_end = u32::from(removed.armed.load(Ordering::SeqCst));
    let (mut a, b) = two(&in_memory(64));
    let bombs = Bombs::default();
    bombs.put(&b, "1");
    let (begun, begins) = mpsc::channel();
    let (go, going) = mpsc::channel();
    let slow = Arc::new(Slow { begun, go: Mutex::new(going), _last: removed.bomb() });
    crate::bus_support::store_in(&b.cache.typed_memory_only("slow"), "1", slow);
    a.cache.remove("slow:1").await.unwrap();
    begins.recv_timeout(seconds(20)).expect("the thread of the bus drops the value");
    a.hold(&["k"]);
    b.cache.remove("k").fire();
    bombs.arm();
    drop(b);
    assert_eq!(bombs.panics(), 0, "the thread of the bus still holds the cache");
    go.send(()).unwrap();
    assert_eq!(soon(a.events.recv()).await.unwrap().key(), Some("k"));
    assert_eq!((removed.panics(), bombs.panics()), (panics_before_the_end, 1));
}

#[tokio::test]
async fn a_cache_dropped_on_the_thread_of_its_bus_still_publishes_its_queue() {
    dropped_on_the_thread_of_the_bus(Bombs::default()).await;
}

/// A second panic during the first one would abort the process.
#[tokio::test]
async fn two_panicking_drops_do_not_abort_the_process() {
    let removed = Bombs::default();
    removed.arm();
    dropped_on_the_thread_of_the_bus(removed).await;
}

#[tokio::test]
async fn a_panicking_drop_neither_reaches_a_write_nor_keeps_it_from_the_others() {
    let (a, mut b) = two(&in_memory(64));
    let bombs = Bombs::default();
    bombs.put(&a, "1");
    bombs.put(&b, "1");
    bombs.arm();
    a.cache.remove("bombs:1").await.unwrap();
    b.remote_by_itself(Removed).await;
    assert_eq!(bombs.panics(), 1);
}
