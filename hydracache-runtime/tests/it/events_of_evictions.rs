//! Evictions and the order of events: a store evicts one key while another is written, under the lock of that
//! other key.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, mpsc};
use std::thread;

use hydracache_runtime::CacheEventKind::{Evicted, Stored};
use hydracache_runtime::{
    CacheEventKind, CacheEvents, Displaced, Entry, HydraCache, KeyRef, Store, StoreKey,
};

use crate::custom_store::MapStore;
use crate::support::{plain, read_all, ready, seconds, tagged};

/// Storing this key evicts all others.
const SPACE: &str = "space";

/// A store that can pause after an insertion.
#[derive(Debug)]
struct PausingStore {
    kept: MapStore,
    pauses: Mutex<HashMap<&'static str, Pause>>,
}

/// Reports that an insertion was made, and then waits.
#[derive(Debug)]
struct Pause {
    made: mpsc::Sender<()>,
    goes_on: mpsc::Receiver<()>,
}

/// The test's side of a pause.
struct Held {
    is_made: mpsc::Receiver<()>,
    go_on: mpsc::Sender<()>,
}

impl Held {
    fn wait(&self) {
        self.is_made.recv_timeout(seconds(20)).expect("the insertion was made");
    }

    fn release(self) {
        self.go_on.send(()).unwrap();
    }
}

fn pause() -> (Pause, Held) {
    let (made, is_made) = mpsc::channel();
    let (go_on, goes_on) = mpsc::channel();
    (Pause { made, goes_on }, Held { is_made, go_on })
}

impl Store for PausingStore {
    fn get(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.kept.get(key)
    }

    fn peek(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.kept.peek(key)
    }

    fn insert(&self, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        let paused = self.pauses.lock().unwrap().remove(key.as_str());
        if key.as_str() == SPACE {
            let mut others = Vec::new();
            self.kept.visit(&mut |key, entry| others.push((key.to_owned(), Arc::clone(entry))));
            for (other, entry) in others {
                self.kept.remove(other.as_ref(), &mut Displaced::default());
                displaced.evict(other, entry);
            }
        }
        self.kept.insert(key, entry, displaced);
        if let Some(pause) = paused {
            pause.made.send(()).unwrap();
            pause.goes_on.recv().unwrap();
        }
    }

    fn remove(&self, key: KeyRef<'_>, displaced: &mut Displaced) {
        self.kept.remove(key, displaced);
    }

    fn len(&self) -> usize {
        self.kept.len()
    }

    fn weight(&self) -> u64 {
        self.kept.weight()
    }

    fn max_entry_weight(&self) -> u64 {
        self.kept.max_entry_weight()
    }

    fn visit(&self, each: &mut dyn FnMut(KeyRef<'_>, &Arc<Entry>)) {
        self.kept.visit(each);
    }
}

/// A cache in which the insertion of `key` pauses.
fn pausing_at(key: &'static str) -> (HydraCache, Held) {
    let (pause, held) = pause();
    let pauses = Mutex::new(HashMap::from([(key, pause)]));
    (HydraCache::local().store(PausingStore { kept: MapStore::default(), pauses }).build(), held)
}

/// The events of one key, with the tags of its entry.
fn of_key(events: &mut CacheEvents) -> Vec<(CacheEventKind, String)> {
    read_all(events).iter().map(|event| (event.kind(), event.tags().collect())).collect()
}

fn is_there(cache: &HydraCache, key: &str) -> bool {
    cache.peek::<u8>(key).unwrap().is_some()
}

/// Uses several keys: one that shares its lock with the other key could not be stored before the eviction has
/// finished.
#[test]
fn an_eviction_event_does_not_follow_the_put_of_a_new_value_in_its_place() {
    let (cache, held) = pausing_at(SPACE);
    let keys: Vec<String> = (0..8).map(|n| n.to_string()).collect();
    for key in &keys {
        cache.put(key, 1_u8, tagged("old")).local().unwrap();
    }
    let mut events: Vec<_> = keys.iter().map(|key| cache.subscribe_key(key)).collect();
    let (stored, is_stored) = mpsc::channel();
    thread::scope(|scope| {
        let cache = &cache;
        scope.spawn(|| cache.put(SPACE, 1_u8, plain()).fire());
        held.wait();
        for key in &keys {
            let stored = stored.clone();
            scope.spawn(move || {
                cache.put(key, 2_u8, tagged("new")).local().unwrap();
                stored.send(()).unwrap();
            });
        }
        is_stored.recv_timeout(seconds(20)).expect("not all keys share one lock");
        held.release();
    });
    let mut overtaken = 0;
    for (key, events) in keys.iter().zip(&mut events) {
        assert!(is_there(&cache, key));
        let received = of_key(events);
        let [before @ .., last] = &received[..] else { panic!("there is no event for `{key}`") };
        assert_eq!(*last, (Stored, "new".to_owned()), "`{key}`: {received:?}");
        match before {
            [] => overtaken += 1,
            [only] => assert_eq!(*only, (Evicted, "old".to_owned()), "`{key}`"),
            _ => panic!("`{key}`: {received:?}"),
        }
    }
    assert!(overtaken > 0, "at least one key was stored again before its eviction was reported");
    assert_eq!(cache.stats().evictions, 8, "all evictions are counted");
}

#[test]
fn an_eviction_event_does_not_precede_the_put_of_the_evicted_value() {
    let (cache, held) = pausing_at("k");
    let mut events = cache.subscribe_key("k");
    thread::scope(|scope| {
        scope.spawn(|| cache.put("k", 1_u8, tagged("t")).fire());
        held.wait();
        let evicting = scope.spawn(|| cache.put(SPACE, 1_u8, plain()).fire());
        // Evicts the key before its event is published. Without the lock, the eviction would be reported too
        // early.
        for _ in 0..100_000 {
            if evicting.is_finished() {
                break;
            }
            thread::yield_now();
        }
        held.release();
    });
    assert!(!is_there(&cache, "k"));
    assert_eq!(of_key(&mut events), [(Stored, "t".to_owned()), (Evicted, "t".to_owned())]);
}

/// If a cached error replaces the evicted value, the eviction must still be reported.
#[test]
fn an_eviction_is_reported_even_if_its_key_now_has_a_cached_error() {
    let (cache, held) = pausing_at(SPACE);
    let keys: Vec<String> = (0..8).map(|n| n.to_string()).collect();
    for key in &keys {
        cache.put(key, 1_u8, plain()).local().unwrap();
    }
    let mut events: Vec<_> = keys.iter().map(|key| cache.subscribe_key(key)).collect();
    let (failed, has_failed) = mpsc::channel();
    thread::scope(|scope| {
        let cache = &cache;
        scope.spawn(|| cache.put(SPACE, 1_u8, plain()).fire());
        held.wait();
        for key in &keys {
            let failed = failed.clone();
            scope.spawn(move || {
                let options = plain().cache_errors(seconds(60));
                let load = || async { Err::<u8, _>(std::io::Error::other("the load failed")) };
                ready(cache.get_or_load(key, options, load)).unwrap_err();
                failed.send(()).unwrap();
            });
        }
        has_failed.recv_timeout(seconds(20)).expect("not all keys share one lock");
        held.release();
    });
    for (key, events) in keys.iter().zip(&mut events) {
        let received: Vec<_> = of_key(events).into_iter().map(|(kind, _)| kind).collect();
        assert_eq!(received, [Evicted], "`{key}`");
    }
}
