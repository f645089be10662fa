//! [`RecentChanges`]: when the keys and tags of a cache were last changed, for sources that lag.
//!
//! Versions cannot tell that, because they exist only while something holds them. Here each name has a slot
//! by its hash. Two names in one slot cost a load or a read of the primary, but never keep an old value.
//!
//! The table takes 1.1 MB.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::names::{Kind, Written, name_prefix};
use crate::base::time::clock::Tick;
use crate::key::{stored, without_version};

/// With 1,000 changes in one lag, 1.5 % of the other names share a slot with one of them.
const NAMES: usize = 65_536;

/// Groups have their own slots, because a busy key in that of a function would reach all its keys.
const GROUPS: usize = 4_096;

/// The last changes of a name.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Changed {
    pub(crate) latest: Tick,
    /// The one before it. Earlier ones are not known.
    pub(crate) previous: Option<Tick>,
}

impl Changed {
    pub(crate) fn once(latest: Tick) -> Self {
        Self { latest, previous: None }
    }
}

/// The last two times of change. Each is stored plus one, so that 0 means none.
#[derive(Debug, Default)]
struct Slot {
    latest: AtomicU64,
    previous: AtomicU64,
}

impl Slot {
    /// Records a change. `previous` is written first and read last, so a reader never loses a time that
    /// `latest` has had.
    fn record(&self, now: Tick) {
        let new = now.raw().saturating_add(1);
        let _ = self.latest.try_update(Ordering::SeqCst, Ordering::SeqCst, |known| {
            // Concurrent writers may arrive out of order. The earlier of the two times goes to `previous`.
            if known != new {
                self.previous.fetch_max(known.min(new), Ordering::SeqCst);
            }
            if known < new { Some(new) } else { None }
        });
    }

    fn read(&self) -> Option<Changed> {
        let time = |of: &AtomicU64| of.load(Ordering::SeqCst).checked_sub(1).map(Tick::from_raw);
        // `latest` is read first, see `record`.
        Some(Changed { latest: time(&self.latest)?, previous: time(&self.previous) })
    }
}

#[derive(Debug)]
pub(crate) struct RecentChanges {
    slots: Box<[Slot]>,
    /// Since when changes are recorded. Anything may have changed just before.
    since: OnceLock<Tick>,
}

impl RecentChanges {
    pub(super) fn new() -> Self {
        Self { slots: (0..NAMES + GROUPS).map(|_| Slot::default()).collect(), since: OnceLock::new() }
    }

    /// Notes when the recording began. Call it once writers can find this table, and before it is read. A
    /// change that has missed the table then lies before that time.
    pub(super) fn begin(&self, now: impl FnOnce() -> Tick) {
        if self.since.get().is_none() {
            let _ = self.since.set(now());
        }
    }

    /// Call it before the change takes effect. A load reads its stamp first and the times second, so it
    /// either sees the time, or is discarded.
    pub(super) fn record(&self, written: Written<'_>, now: Tick) {
        let set = |kind, text: &str| self.slot(kind, text).record(now);
        match written {
            Written::Key(key) | Written::Value(key) | Written::Rewritten(key) => {
                let key = without_version(key.as_str());
                set(Kind::Key, &key);
                set(Kind::KeyPrefix, name_prefix(&key));
            }
            // A prefix counts as its first segment, as in the second tier.
            Written::Prefix(prefix) | Written::Namespace(prefix) => {
                let prefix = without_version(prefix);
                set(Kind::Namespace, first_segment(&prefix));
                set(Kind::KeyPrefix, name_prefix(&prefix));
                if let Some(cut) = stored::cut_first_segment(&prefix) {
                    set(Kind::Namespace, first_segment(cut));
                }
            }
            Written::Tag(tag) => {
                set(Kind::Tag, tag);
                set(Kind::TagPrefix, name_prefix(tag));
                set(Kind::AnyTag, "");
            }
            // The slots of those tags are not known.
            Written::Flush | Written::Tags(_) => set(Kind::Flush, ""),
        }
        set(Kind::Anything, "");
    }

    /// When a name may have changed: by itself, with its function, or with its cache.
    pub(crate) fn of(&self, kind: Kind, text: &str) -> impl Iterator<Item = Changed> + use<> {
        let get = |kind, text: &str| self.slot(kind, text).read();
        let own = match kind {
            Kind::Key | Kind::RewrittenKey => {
                let key = without_version(text);
                [get(Kind::Key, &key), get(Kind::Namespace, first_segment(&key))]
            }
            Kind::Namespace => [get(kind, first_segment(&without_version(text))), None],
            Kind::KeyPrefix => [get(kind, text), get(Kind::Namespace, text)],
            Kind::Tag | Kind::TagPrefix => [get(kind, text), None],
            Kind::Flush | Kind::AnyTag | Kind::Anything => [get(kind, ""), None],
        };
        own.into_iter().chain([get(Kind::Flush, "")]).flatten()
    }

    /// When the recording began. Any name may have changed just before, unless the markers of a second tier
    /// tell otherwise.
    pub(crate) fn start(&self) -> Option<Changed> {
        self.since.get().copied().map(Changed::once)
    }

    fn slot(&self, kind: Kind, text: &str) -> &Slot {
        let hash = (xxh3_64_with_seed(text.as_bytes(), kind as u64) >> 32) as usize;
        let is_group = !matches!(kind, Kind::Key | Kind::Tag);
        let at = if is_group { NAMES + hash % GROUPS } else { hash % NAMES };
        &self.slots[at]
    }
}

/// The text before the first `:`. Unlike [`name_prefix`], this returns all of a key without one.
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
            (Written::Key("user:1".into()), [true, false, false, true, false]),
            (Written::Value("user:2".into()), [false, false, false, true, false]),
            (Written::Tag("user:1"), [false, false, true, false, true]),
            (Written::Prefix("user:1"), [true, false, false, true, false]),
            (Written::Namespace("order"), [false, true, false, false, false]),
            (Written::Flush, [true; 5]),
        ] {
            let changes = RecentChanges::new();
            changes.begin(|| Tick::from_raw(1));
            changes.record(written, Tick::from_raw(2));
            assert_eq!(
                names.map(|(kind, text)| changes.of(kind, text).any(|one| one.latest.raw() == 2)),
                expected,
                "{written:?}"
            );
        }
    }
}
