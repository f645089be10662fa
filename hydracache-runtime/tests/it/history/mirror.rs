//! A model of the cache that is built only from its events.

use std::collections::{BTreeMap, BTreeSet};

use hydracache_runtime::CacheEventKind::{
    Evicted, Expired, Flushed, NamespaceInvalidated, PrefixInvalidated, Refreshed, Removed, Stored,
    TagInvalidated,
};
use hydracache_runtime::{CacheEvent, CacheEvents, HydraCache};

#[derive(Debug)]
pub(crate) struct Mirror {
    events: CacheEvents,
    /// The keys that should be cached, with their tags.
    there: BTreeMap<String, Vec<String>>,
    /// The keys whose state cannot be derived from the events.
    unsure: BTreeSet<String>,
    last: u64,
}

impl Mirror {
    pub(crate) fn of(cache: &HydraCache) -> Self {
        let events = cache.subscribe_mutations();
        Self { events, there: BTreeMap::new(), unsure: BTreeSet::new(), last: 0 }
    }

    /// Processes all new events.
    pub(crate) fn catch_up(&mut self) {
        for event in crate::support::read_all(&mut self.events) {
            assert!(event.sequence() > self.last, "{event:?} was received after {}", self.last);
            self.last = event.sequence();
            self.record(&event);
        }
    }

    fn record(&mut self, event: &CacheEvent) {
        if let Some(key) = event.key() {
            self.unsure.remove(key);
            match event.kind() {
                Stored | Refreshed => {
                    self.there.insert(key.to_owned(), event.tags().map(str::to_owned).collect());
                }
                Removed | Expired | Evicted => {
                    let tags = self.there.remove(key);
                    let received: Vec<_> = event.tags().collect();
                    assert!(
                        tags.is_none_or(|tags| tags == received),
                        "the tags of {event:?} differ from those when it was stored"
                    );
                }
                kind => panic!("unexpected event without a key: {kind:?}"),
            }
            return;
        }
        match event.kind() {
            TagInvalidated => {
                let tag = event.tag().unwrap();
                self.there.retain(|_, tags| !tags.iter().any(|carried| carried == tag));
            }
            // Events do not show whether an entry was stored by the typed cache or under its raw key.
            NamespaceInvalidated => {
                let begin = format!("{}:", event.namespace().unwrap());
                let reached = self.there.keys().filter(|key| key.starts_with(&begin)).cloned();
                self.unsure.extend(reached);
            }
            PrefixInvalidated => {
                let prefix = event.prefix().unwrap();
                self.there.retain(|key, _| !covers(prefix, key));
                self.unsure.retain(|key| !covers(prefix, key));
            }
            Flushed => {
                self.there.clear();
                self.unsure.clear();
            }
            kind => panic!("unexpected event with a key: {kind:?}"),
        }
    }

    /// Marks a key whose state is unknown until its next event.
    pub(crate) fn mark_unconfirmed(&mut self, key: &str) {
        self.unsure.insert(key.to_owned());
    }

    /// Checks that a cached key is known to be cached. If all expired entries were swept, also checks the
    /// reverse.
    #[track_caller]
    pub(crate) fn assert_agrees(&self, key: &str, is_there: bool, swept: bool) {
        let believed = self.there.contains_key(key);
        let agrees = believed == is_there || self.unsure.contains(key) || (believed && !swept);
        assert!(agrees, "`{key}` is cached: {is_there}, but according to the events: {believed}");
    }
}

/// Whether `key` equals `prefix` or has more segments.
pub(crate) fn covers(prefix: &str, key: &str) -> bool {
    key.strip_prefix(prefix).is_some_and(|rest| rest.is_empty() || rest.starts_with(':'))
}
