//! The event hub of a cache: its subscribers, and the order of events.

use std::mem;

use super::cache_event::{CacheEvent, Parts};
use super::filter::Filter;
use super::inbox::Inbox;
use super::kind::{CacheEventKind, CacheEventOrigin, Kinds};
use super::wakes::Wakes;
use super::watch::{Watch, Watched};
use crate::base::sync::{Arc, Mutex};

/// Default number of unread events per subscriber.
pub(crate) const DEFAULT_EVENT_CAPACITY: usize = 1_024;

/// The events of one cache. When it is dropped, subscribers can still read their unread events and then
/// receive `Closed`.
#[derive(Debug)]
pub(crate) struct EventHub {
    /// The kinds that this cache publishes.
    allowed: Kinds,
    capacity: usize,
    shared: Arc<Shared>,
}

/// The part that subscribers share. It does not keep the cache alive.
#[derive(Debug)]
pub(super) struct Shared {
    watch: Watch,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    inboxes: Vec<Arc<Inbox>>,
    /// See [`EventHub::sample_below`].
    threshold: u32,
    is_logged: bool,
    published: u64,
    missed: u64,
}

impl EventHub {
    /// A hub without subscribers. `capacity` is the number of unread events per subscriber, at least 1.
    pub(crate) fn new(capacity: usize, access_enabled: bool) -> Self {
        Self {
            allowed: if access_enabled { Kinds::ALL } else { Kinds::MUTATIONS },
            capacity: capacity.max(1),
            shared: Arc::new(Shared { watch: Watch::default(), state: Mutex::default() }),
        }
    }

    /// Whether a subscriber wants events of this kind. Always `false` for reads and loads if the cache does
    /// not publish them.
    #[inline]
    pub(crate) fn wants(&self, kind: CacheEventKind) -> bool {
        self.watched().wants(kind)
    }

    /// What is watched at the moment.
    #[inline]
    pub(crate) fn watched(&self) -> Watched {
        self.shared.watch.get()
    }

    /// Asks for records of the accesses to all keys whose hash has an upper half below `threshold`. 0 turns
    /// this off.
    pub(crate) fn sample_below(&self, threshold: u32) {
        let mut state = self.shared.state.lock();
        state.threshold = threshold;
        self.shared.record_watched(&state);
    }

    /// Says whether the log wants a line for each read.
    pub(crate) fn log_reads(&self, is_logged: bool) {
        let mut state = self.shared.state.lock();
        state.is_logged = is_logged;
        self.shared.record_watched(&state);
    }

    /// Publishes an event. `build` is called only if a subscriber wants this kind.
    ///
    /// May be called under a lock of the engine: it does not block, and it runs no user code. Drop `wakes`
    /// after releasing that lock. Update the counter of the event before this call, so that no subscriber
    /// receives an event that is not counted yet.
    #[inline]
    pub(crate) fn publish(
        &self,
        kind: CacheEventKind,
        origin: CacheEventOrigin,
        wakes: &mut Wakes,
        build: impl FnOnce() -> Parts,
    ) {
        if self.wants(kind) {
            self.shared.publish(CacheEvent::new(kind, origin, build()), wakes);
        }
    }

    /// Adds a subscriber. It receives the events that pass `filter` from now on.
    pub(super) fn register(&self, filter: Filter) -> Subscription {
        let inbox = Arc::new(Inbox::new(filter.limited_to(self.allowed), self.capacity));
        let mut state = self.shared.state.lock();
        state.inboxes.push(Arc::clone(&inbox));
        self.shared.record_watched(&state);
        drop(state);
        Subscription { shared: Arc::clone(&self.shared), inbox }
    }

    /// The number of events that were created because a subscriber wanted their kind.
    pub(crate) fn events_published(&self) -> u64 {
        self.shared.state.lock().published
    }

    /// The number of events that slow subscribers lost, over all subscribers.
    pub(crate) fn subscriber_lag(&self) -> u64 {
        self.shared.state.lock().missed
    }
}

impl Drop for EventHub {
    fn drop(&mut self) {
        let mut state = self.shared.state.lock();
        let inboxes = mem::take(&mut state.inboxes);
        self.shared.record_watched(&state);
        // Waking a subscriber runs code of its executor, which must not happen under the lock.
        drop(state);
        let mut wakes = Wakes::default();
        for inbox in inboxes {
            inbox.close(&mut wakes);
        }
    }
}

impl Shared {
    /// Copies what the subscribers and the sampling want into the [`Watch`], which calls read without a lock.
    /// Call it under the lock, after each change of `state`.
    fn record_watched(&self, state: &State) {
        let wanted =
            state.inboxes.iter().fold(Kinds::NONE, |wanted, inbox| wanted.or(inbox.filter().kinds()));
        self.watch.set(wanted, state.threshold, state.is_logged);
    }

    /// Numbers an event and delivers it to the subscribers whose filter accepts it.
    fn publish(&self, event: CacheEvent, wakes: &mut Wakes) {
        let mut state = self.state.lock();
        // The last subscriber for this kind may have left since the check. No other can leave under this
        // lock.
        if !self.watch.get().wants(event.kind()) {
            return;
        }
        state.published += 1;
        let event = event.numbered(state.published);
        let State { inboxes, missed, .. } = &mut *state;
        for inbox in inboxes.iter().filter(|inbox| inbox.filter().admits(&event)) {
            let has_lost_one = inbox.deliver(&event, wakes);
            *missed += u64::from(has_lost_one);
        }
    }

    /// Removes a subscriber. It can still read its unread events. A second call has no effect.
    fn end(&self, inbox: &Arc<Inbox>) {
        let mut state = self.state.lock();
        if let Some(at) = state.inboxes.iter().position(|known| Arc::ptr_eq(known, inbox)) {
            state.inboxes.swap_remove(at);
            self.record_watched(&state);
        }
        drop(state);
        // The lock is released, so the subscriber may be woken at once, by the drop of these `Wakes`.
        inbox.close(&mut Wakes::default());
    }
}

/// One subscription to a hub. Dropping it unsubscribes.
#[derive(Debug)]
#[must_use = "dropping it unsubscribes"]
pub(super) struct Subscription {
    shared: Arc<Shared>,
    inbox: Arc<Inbox>,
}

impl Subscription {
    pub(super) fn inbox(&self) -> &Inbox {
        &self.inbox
    }

    /// A second handle of the same subscription. Dropping either of them unsubscribes.
    pub(super) fn share(&self) -> Self {
        Self { shared: Arc::clone(&self.shared), inbox: Arc::clone(&self.inbox) }
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        self.shared.end(&self.inbox);
    }
}
