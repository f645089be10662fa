//! Event listeners: each receives its events on its own thread, until it is unsubscribed.

use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex};
use std::thread;

use hydracache_runtime::CacheEventKind::{
    Flushed, Hit, LoadStarted, LoadSucceeded, Miss, Removed, Stored, TagInvalidated,
};
use hydracache_runtime::{CacheEvent, CacheEventKind, EventListener, Eviction, HydraCache, ListenerHandle};

use crate::support::{cache, plain, seconds, tagged};

over_all_stores! {
    soak:
    a_listener_to_mutations_receives_them_in_order,
    a_listener_to_accesses_receives_them_if_they_are_enabled,
    a_stateful_listener_receives_all_events,
    a_listener_of_a_typed_cache_receives_only_its_own_events,
    a_listener_runs_on_its_own_thread,
    a_listener_that_panics_receives_the_next_event,
    a_blocked_listener_does_not_block_others,
    an_unsubscribed_listener_still_receives_earlier_events,
    dropping_the_handle_unsubscribes_the_listener,
    dropping_the_cache_ends_its_listeners,
    a_listener_may_use_the_cache,
    a_listener_that_holds_the_cache_keeps_it_until_it_is_unsubscribed,
    listeners_can_be_added_and_removed_during_writes,
}

/// The kind of an event, and its key.
type Received = (CacheEventKind, Option<String>);

/// A channel between a listener and the test. It closes when the listener is dropped.
fn listener_channel() -> (Sender<Received>, Receiver<Received>) {
    mpsc::channel()
}

fn passing_on(sender: Sender<Received>) -> impl FnMut(&CacheEvent) + Send + 'static {
    move |event| {
        let _ = sender.send((event.kind(), event.key().map(str::to_owned)));
    }
}

/// All events that the listener receives until it is dropped.
fn until_the_end(receiver: &Receiver<Received>) -> Vec<CacheEventKind> {
    let mut kinds = Vec::new();
    loop {
        match receiver.recv_timeout(seconds(60)) {
            Ok((kind, _)) => kinds.push(kind),
            Err(RecvTimeoutError::Disconnected) => return kinds,
            Err(RecvTimeoutError::Timeout) => panic!("the listener was not dropped"),
        }
    }
}

fn next(receiver: &Receiver<Received>) -> Received {
    receiver.recv_timeout(seconds(60)).expect("the listener receives the event")
}

async fn a_listener_to_mutations_receives_them_in_order(eviction: Eviction) {
    let cache = HydraCache::local().eviction(eviction).enable_access_events(true).build();
    let (sender, receiver) = listener_channel();
    let listener = cache.on_mutation(passing_on(sender));
    cache.get_or_insert_with("k", plain(), || async { 1_u8 }).await.unwrap();
    cache.get::<u8>("k").await.unwrap();
    cache.remove("k").await.unwrap();
    cache.flush().await.unwrap();
    assert_eq!(next(&receiver), (Stored, Some("k".to_owned())));
    assert_eq!(next(&receiver), (Removed, Some("k".to_owned())));
    assert_eq!(next(&receiver), (Flushed, None));
    listener.unsubscribe();
    assert_eq!(until_the_end(&receiver), []);
}

async fn a_listener_to_accesses_receives_them_if_they_are_enabled(eviction: Eviction) {
    for enabled in [true, false] {
        let builder = HydraCache::local().eviction(eviction).enable_access_events(enabled);
        let cache = builder.build();
        let (sender, receiver) = listener_channel();
        let listener = cache.on_access(passing_on(sender));
        cache.get_or_insert_with("k", plain(), || async { 1_u8 }).await.unwrap();
        cache.get::<u8>("k").await.unwrap();
        cache.remove("k").await.unwrap();
        listener.unsubscribe();
        let expected = [Miss, LoadStarted, LoadSucceeded, Hit];
        assert_eq!(until_the_end(&receiver), if enabled { &expected[..] } else { &[] });
    }
}

#[derive(Debug, Default)]
struct Tally(Arc<Mutex<HashMap<CacheEventKind, u64>>>);

impl EventListener for Tally {
    fn on_event(&mut self, event: &CacheEvent) {
        *self.0.lock().unwrap().entry(event.kind()).or_default() += 1;
    }
}

async fn a_stateful_listener_receives_all_events(eviction: Eviction) {
    let cache = HydraCache::local().eviction(eviction).enable_access_events(true).build();
    let tally = Tally::default();
    let counts = Arc::clone(&tally.0);
    let listener = cache.add_listener(tally);
    for n in 0..5_u8 {
        cache.put("k", n, plain()).await.unwrap();
        cache.get::<u8>("k").await.unwrap();
    }
    cache.invalidate_tag("t").await.unwrap();
    listener.unsubscribe();
    // The listener is dropped after its last event, together with its reference to the counts.
    while Arc::strong_count(&counts) > 1 {
        thread::yield_now();
    }
    assert_eq!(*counts.lock().unwrap(), HashMap::from([(Stored, 5), (Hit, 5), (TagInvalidated, 1)]));
}

async fn a_listener_of_a_typed_cache_receives_only_its_own_events(eviction: Eviction) {
    let cache = HydraCache::local().eviction(eviction).enable_access_events(true).build();
    let view = cache.typed::<u8>("v");
    let (channels, listeners): (Vec<_>, Vec<ListenerHandle>) = {
        let ((a, of_a), (b, of_b), (c, of_c)) = (listener_channel(), listener_channel(), listener_channel());
        let handles = vec![
            view.add_listener(passing_on(a)),
            view.on_mutation(passing_on(b)),
            view.on_access(passing_on(c)),
        ];
        (vec![of_a, of_b, of_c], handles)
    };
    cache.put("w:k", 1_u8, plain()).await.unwrap();
    cache.get::<u8>("k").await.unwrap();
    view.put("k", 1, plain()).await.unwrap();
    view.get("k").await.unwrap();
    drop(listeners);
    let receiver: Vec<_> = channels.iter().map(until_the_end).collect();
    assert_eq!(receiver, [vec![Stored, Hit], vec![Stored], vec![Hit]]);
}

async fn a_listener_runs_on_its_own_thread(eviction: Eviction) {
    let cache = cache(eviction);
    let (sender, receiver) = mpsc::channel();
    let _first = cache.on_mutation({
        let sender = sender.clone();
        move |_| sender.send(thread::current().id()).unwrap()
    });
    let _second = cache.on_mutation(move |_| sender.send(thread::current().id()).unwrap());
    cache.put("k", 1_u8, plain()).await.unwrap();
    let one = receiver.recv_timeout(seconds(60)).unwrap();
    let other = receiver.recv_timeout(seconds(60)).unwrap();
    assert!(one != other && one != thread::current().id() && other != thread::current().id());
}

async fn a_listener_that_panics_receives_the_next_event(eviction: Eviction) {
    let cache = cache(eviction);
    let (sender, receiver) = mpsc::channel();
    let listener = cache.on_mutation(move |event| {
        let key = event.key().unwrap().to_owned();
        assert_ne!(key, "bad", "this listener panics for the test");
        sender.send(key).unwrap();
    });
    for key in ["a", "bad", "b", "bad", "bad", "c"] {
        cache.put(key, 1_u8, plain()).await.unwrap();
    }
    listener.unsubscribe();
    assert_eq!(receiver.iter().collect::<Vec<_>>(), ["a", "b", "c"]);
    assert_eq!(cache.get::<u8>("bad").await.unwrap(), Some(1));
}

async fn a_blocked_listener_does_not_block_others(eviction: Eviction) {
    let cache = HydraCache::local().eviction(eviction).event_buffer_capacity(16).build();
    let (enter, entered) = mpsc::channel();
    let (leave, may_leave) = mpsc::channel::<()>();
    let listener = cache.on_mutation(move |event| {
        enter.send(event.key().unwrap().to_owned()).unwrap();
        let _ = may_leave.recv();
    });
    let (sender, receiver) = listener_channel();
    let other = cache.on_mutation(passing_on(sender));
    cache.put("first", 0_u32, plain()).await.unwrap();
    assert_eq!(entered.recv_timeout(seconds(60)).unwrap(), "first");
    assert_eq!(next(&receiver).1.as_deref(), Some("first"));
    for n in 0..100_u32 {
        cache.put(n.to_string(), n, tagged("t")).await.unwrap();
        assert_eq!(next(&receiver).1, Some(n.to_string()), "the other listener receives events at once");
    }
    cache.invalidate_tag("t").await.unwrap();
    assert_eq!(cache.get::<u32>("1").await.unwrap(), None);
    drop(leave);
    listener.unsubscribe();
    other.unsubscribe();
}

async fn an_unsubscribed_listener_still_receives_earlier_events(eviction: Eviction) {
    let cache = cache(eviction);
    let (sender, receiver) = listener_channel();
    let (leave, may_leave) = mpsc::channel::<()>();
    let mut pass = passing_on(sender);
    let listener = cache.on_mutation(move |event| {
        let _ = may_leave.recv();
        pass(event);
    });
    for n in 0..50_u8 {
        cache.put(n.to_string(), n, plain()).await.unwrap();
    }
    // The listener is still handling the first event. Unsubscribing does not wait for it.
    listener.unsubscribe();
    cache.put("after", 1_u8, plain()).await.unwrap();
    drop(leave);
    let keys: Vec<_> = receiver.iter().map(|(_, key)| key.unwrap()).collect();
    assert_eq!(keys, (0..50).map(|n| n.to_string()).collect::<Vec<_>>());
}

async fn dropping_the_handle_unsubscribes_the_listener(eviction: Eviction) {
    let cache = cache(eviction);
    let (sender, receiver) = listener_channel();
    drop(cache.on_mutation(passing_on(sender)));
    cache.put("k", 1_u8, plain()).await.unwrap();
    assert_eq!(until_the_end(&receiver), []);
    assert_eq!(cache.stats().events_published, 0, "there is no subscriber any more");
}

async fn dropping_the_cache_ends_its_listeners(eviction: Eviction) {
    let cache = cache(eviction);
    let (sender, receiver) = listener_channel();
    let listener = cache.on_mutation(passing_on(sender));
    cache.put("k", 1_u8, plain()).await.unwrap();
    drop(cache);
    assert_eq!(until_the_end(&receiver), [Stored]);
    drop(listener);
}

async fn a_listener_may_use_the_cache(eviction: Eviction) {
    let cache = cache(eviction);
    let (sender, receiver) = listener_channel();
    let mut pass = passing_on(sender);
    let listener = cache.on_mutation({
        let cache = cache.clone();
        move |event| {
            if let (Stored, Some("source")) = (event.kind(), event.key()) {
                let value = cache.peek::<u8>("source").unwrap().unwrap();
                cache.put("copy", value + 1, plain()).fire();
                cache.remove("other").fire();
            }
            pass(event);
        }
    });
    cache.put("other", 9_u8, plain()).await.unwrap();
    cache.put("source", 1_u8, plain()).await.unwrap();
    assert_eq!(next(&receiver), (Stored, Some("other".to_owned())));
    assert_eq!(next(&receiver), (Stored, Some("source".to_owned())));
    assert_eq!(
        next(&receiver),
        (Stored, Some("copy".to_owned())),
        "the listener receives the events of its own writes"
    );
    assert_eq!(next(&receiver), (Removed, Some("other".to_owned())));
    assert_eq!(cache.get::<u8>("copy").await.unwrap(), Some(2));
    listener.unsubscribe();
}

async fn a_listener_that_holds_the_cache_keeps_it_until_it_is_unsubscribed(eviction: Eviction) {
    let cache = cache(eviction);
    let mut events = cache.subscribe();
    let listener = cache.on_mutation({
        let cache = cache.clone();
        move |_| assert_eq!(cache.stats().flushes, 0)
    });
    drop(cache);
    assert!(events.try_recv().unwrap().is_none(), "the cache still exists");
    listener.unsubscribe();
    assert!(crate::support::soon(events.next_event()).await.is_none());
}

async fn listeners_can_be_added_and_removed_during_writes(eviction: Eviction) {
    let cache = cache(eviction);
    let heard = Arc::new(AtomicUsize::new(0));
    thread::scope(|scope| {
        scope.spawn(|| {
            for n in 0..5_000_u32 {
                cache.put((n % 10).to_string(), n, plain()).fire();
            }
        });
        for _ in 0..100 {
            let heard = Arc::clone(&heard);
            let (sender, receiver) = mpsc::channel();
            let listener = cache.on_mutation(move |event| {
                heard.fetch_add(1, Ordering::Relaxed);
                let _ = sender.send(event.sequence());
            });
            cache.put("seen", 1_u8, plain()).fire();
            listener.unsubscribe();
            let sequences: Vec<u64> = receiver.iter().collect();
            assert!(!sequences.is_empty() && sequences.is_sorted_by(|one, other| one < other));
        }
    });
    assert!(heard.load(Ordering::Relaxed) >= 100);
}
