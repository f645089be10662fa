//! [`RecentChanges`]: when the keys and tags of a cache were last changed, for sources that lag.
//!
//! Versions cannot tell that, because they exist only while something holds them. Here each name has a slot
//! by its hash. Two names in one slot cost a load or a read of the primary, but never keep an old value.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::version_table::{Kind, Written, name_prefix};
use crate::key::{stored, without_version};
use crate::time::clock::Tick;

/// With 1,000 changes in one lag, 1.5 % of the other names share a slot with one of them.
const NAMES: usize = 65_536;

/// Groups have their own slots, because a busy key in that of a function would reach all its keys.
const GROUPS: usize = 4_096;

#[derive(Debug)]
pub(crate) struct RecentChanges {
    slots: Box<[AtomicU64]>,
    /// Since when changes are recorded. Anything may have changed just before.
    since: OnceLock<Tick>,
}

impl RecentChanges {
    pub(super) fn new() -> Self {
        Self { slots: (0..NAMES + GROUPS).map(|_| AtomicU64::new(0)).collect(), since: OnceLock::new() }
    }

    /// Call it when writers can find this table, and before it is read.
    pub(super) fn begin(&self, now: impl FnOnce() -> Tick) {
        if self.since.get().is_none() {
            let _ = self.since.set(now());
        }
    }

    /// Call it before the change takes effect. A load reads its stamp first and the times second, so it
    /// either sees the time, or is discarded.
    pub(super) fn record(&self, written: Written<'_>, now: Tick) {
        let set = |kind, text: &str| _ = self.slot(kind, text).fetch_max(now.raw(), Ordering::SeqCst);
        match written {
            Written::Key(key) | Written::Value(key) | Written::Rewritten(key) => {
                let key = without_version(key);
                set(Kind::Key, &key);
                set(Kind::KeyPrefix, name_prefix(&key));
            }
            // A prefix counts as its first segment, as in the second tier.
            Written::Prefix(prefix) | Written::Namespace(prefix) => {
                let prefix = without_version(prefix);
                set(Kind::Namespace, first_segment(&prefix));
                set(Kind::KeyPrefix, name_prefix(&prefix));
                stored::cut_first_segment(&prefix).inspect(|cut| set(Kind::Namespace, first_segment(cut)));
            }
            Written::Tag(tag) => {
                set(Kind::Tag, tag);
                set(Kind::TagPrefix, name_prefix(tag));
                set(Kind::AnyTag, "");
            }
            Written::Flush => set(Kind::Flush, ""),
        }
        set(Kind::Anything, "");
    }

    /// The latest time at which a name may have changed, by itself or with its function or cache.
    pub(crate) fn latest(&self, kind: Kind, text: &str) -> Tick {
        let get = |kind, text: &str| Tick::from_raw(self.slot(kind, text).load(Ordering::SeqCst));
        let own = match kind {
            Kind::Key | Kind::RewrittenKey => {
                let key = without_version(text);
                get(Kind::Key, &key).max(get(Kind::Namespace, first_segment(&key)))
            }
            Kind::Namespace => get(kind, first_segment(&without_version(text))),
            Kind::KeyPrefix => get(kind, text).max(get(Kind::Namespace, text)),
            Kind::Tag | Kind::TagPrefix => get(kind, text),
            Kind::Flush | Kind::AnyTag | Kind::Anything => get(kind, ""),
        };
        own.max(get(Kind::Flush, "")).max(self.since.get().copied().unwrap_or(Tick::ALWAYS))
    }

    fn slot(&self, kind: Kind, text: &str) -> &AtomicU64 {
        let hash = (xxh3_64_with_seed(text.as_bytes(), kind as u64) >> 32) as usize;
        &self.slots[if matches!(kind, Kind::Key | Kind::Tag) { hash % NAMES } else { NAMES + hash % GROUPS }]
    }
}

fn first_segment(key: &str) -> &str {
    key.split(':').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_reaches_what_it_invalidates_and_little_else() {
        let names = [
            (Kind::Key, "user:1"),
            (Kind::Key, "order:1"),
            (Kind::Tag, "user:1"),
            (Kind::KeyPrefix, "user"),
            (Kind::AnyTag, ""),
        ];
        for (written, expected) in [
            (Written::Key("user:1"), [true, false, false, true, false]),
            (Written::Value("user:2"), [false, false, false, true, false]),
            (Written::Tag("user:1"), [false, false, true, false, true]),
            (Written::Prefix("user:1"), [true, false, false, true, false]),
            (Written::Namespace("order"), [false, true, false, false, false]),
            (Written::Flush, [true; 5]),
        ] {
            let changes = RecentChanges::new();
            changes.begin(|| Tick::from_raw(1));
            changes.record(written, Tick::from_raw(2));
            assert_eq!(
                names.map(|(kind, text)| changes.latest(kind, text).raw() == 2),
                expected,
                "{written:?}"
            );
        }
    }
}
