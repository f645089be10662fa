//! The journal: the latest invalidations and failed loads of all caches that are observed.
//!
//! There is one journal for the process, so that its readers wait for one list. Each event names its cache.

use std::collections::VecDeque;
use std::panic::Location;
use std::time::SystemTime;

use event_listener::{Event, EventListener};
use smol_str::SmolStr;

use crate::base::platform::wall_clock;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::Tick;
use crate::engine::Scope;
use crate::entry::EntryFacts;
use crate::key::{StoreKey, covers};

/// How many events are kept.
const LIMIT: usize = 1_000;

/// What happened in a cache.
#[derive(Debug)]
pub(crate) struct JournalEvent {
    /// Unique in this process. Later events have higher numbers.
    pub(crate) id: u64,
    pub(crate) at: SystemTime,
    /// The time of the event on the clock of the cache.
    pub(crate) tick: Tick,
    /// The id of the cache.
    pub(crate) cache: u64,
    pub(crate) what: Happened,
}

impl JournalEvent {
    /// Whether the event has invalidated the key, a tag or the namespace of an entry.
    pub(crate) fn reaches(&self, key: &StoreKey, entry: &EntryFacts) -> bool {
        match &self.what {
            Happened::Invalidated { scope: Scope::Tag, target, .. } => {
                let implied = crate::key::tag::implied::by(target);
                entry.tags.names().any(|tag| tag == target || implied.contains(&tag))
            }
            Happened::Invalidated { scope: Scope::Key, target, .. } => key.as_str() == target,
            Happened::Invalidated { scope: Scope::Everything, .. } => true,
            Happened::Invalidated { target, .. } => covers(target, key.as_str()),
            Happened::LoadFailed { .. } => false,
        }
    }
}

#[derive(Debug)]
pub(crate) enum Happened {
    Invalidated {
        scope: Scope,
        /// The key, tag, namespace or prefix. Empty for a flush.
        target: SmolStr,
        /// How many entries this removed. `None` if the cache does not count them.
        entries: Option<u64>,
        by: Author,
    },
    LoadFailed {
        key: SmolStr,
        /// The text of the error. `None` if its type cannot be printed.
        error: Option<String>,
    },
}

/// Who invalidated.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Author {
    /// Code of this process: an attribute, or a call of the cache.
    Code(&'static Location<'static>),
    /// A person, by name, through the actuator.
    Person(SmolStr),
    /// Another node, by name.
    Node(SmolStr),
    /// The bus, because messages were lost.
    Bus,
}

struct Events {
    latest: VecDeque<Arc<JournalEvent>>,
    next: u64,
}

static EVENTS: PlainMutex<Events> = PlainMutex::new(Events { latest: VecDeque::new(), next: 1 });

/// Notified after each event.
static CHANGED: Event = Event::new();

/// Adds an event.
pub(crate) fn add(cache: u64, tick: Tick, what: Happened) {
    let at = wall_clock();
    // Freeing the oldest event and waking the readers happen after the lock, which all caches share.
    let oldest;
    {
        let mut events = EVENTS.lock();
        if events.latest.is_empty() {
            // The first id is the time. So it is above the ids of earlier processes, with which readers come
            // back after a restart.
            let micros = at.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_micros();
            events.next += u64::try_from(micros).unwrap_or_default();
        }
        let event = Arc::new(JournalEvent { id: events.next, at, tick, cache, what });
        events.next += 1;
        oldest = if events.latest.len() == LIMIT { events.latest.pop_front() } else { None };
        events.latest.push_back(event);
    }
    drop(oldest);
    CHANGED.notify(usize::MAX);
}

/// The events with an id above `id`, the oldest first.
pub(crate) fn after(id: u64) -> Vec<Arc<JournalEvent>> {
    let events = EVENTS.lock();
    let first = events.latest.partition_point(|event| event.id <= id);
    events.latest.range(first..).cloned().collect()
}

/// A listener that wakes after the next event. Create it before [`after`], so that no event is missed.
pub(crate) fn listen() -> EventListener {
    CHANGED.listen()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn readers_get_each_event_once_and_wake_for_the_next() {
        let failed = || Happened::LoadFailed { key: "user:42".into(), error: None };
        let of_test = u64::MAX;
        add(of_test, Tick::from_raw(0), failed());
        let last = |after: &[Arc<JournalEvent>]| {
            after.iter().filter(|event| event.cache == of_test).map(|event| event.id).max()
        };
        let first = last(&after(0)).expect("just added");
        assert_eq!(last(&after(first)), None);
        let next = listen();
        add(of_test, Tick::from_raw(0), failed());
        event_listener::Listener::wait(next);
        assert!(last(&after(first)) > Some(first));
    }
}
