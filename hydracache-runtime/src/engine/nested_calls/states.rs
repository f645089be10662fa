//! The *states* of a recursion: the values that it has loaded. It keeps them until its outermost call
//! returns, because one that branches takes exponential time if they are evicted.
//!
//! Large states are kept only once the recursion has needed one of them twice. Until then it keeps the latest
//! few.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::Ordering::Relaxed;

use crate::base::sync::Arc;
use crate::dependency::{Dependencies, Kind, has_prefix, name_prefix};
use crate::engine::claims::claim::Claim;
use crate::engine::claims::recursion::{Recursions, States};
use crate::engine::{Engine, untracked_sync};
use crate::entry::{Depth, Entry};
use crate::key::tag::TagVersion;
use crate::key::{version_of, without_version};
use crate::memory::Size;
use crate::memory::store::Displaced;
use crate::problem::ProblemKind;

/// What the recursions of a cache may keep, if that is bounded in entries.
const MAX_BYTES: u64 = 1 << 30;

/// The estimated memory of a state besides its value.
const STATE_BYTES: u64 = 400;

/// A value with more bytes is large. So is one whose size is unknown.
const SMALL_VALUE: u64 = 1 << 10;

/// The latest large states that are kept in any case, unless the whole cache is smaller.
const FEW_STATES: u64 = 16;

/// One in this many values is measured. A prime, so that it does not follow the rows of a table.
const MEASURED: u64 = 61;

/// Later states depend on their whole function, and not on the states that they have read.
const EXACT_STATES: u64 = 4_096;

/// What limits the states of a recursion.
#[derive(Clone, Copy)]
enum Room {
    OfFunction(Size),
    /// The `max_bytes` of the cache.
    OfCache(u64),
    Default,
}

impl Room {
    fn size(self) -> Size {
        match self {
            Self::OfFunction(size) => size,
            Self::OfCache(bytes) => Size::Bytes(bytes),
            Self::Default => Size::Bytes(MAX_BYTES),
        }
    }

    /// How much may be kept outside the store.
    fn spare(self) -> u64 {
        if let Self::OfCache(bytes) = self { bytes / 2 } else { self.size().weight() }
    }

    fn weigh(self, entry: &Entry, states: &States) -> u64 {
        match self {
            Self::Default => STATE_BYTES + states.value_bytes.load(Relaxed),
            _ if entry.weight() == 0 => STATE_BYTES,
            _ => entry.weight().into(),
        }
    }
}

impl Claim {
    /// `None` unless the load is inside another one of its function.
    #[inline]
    fn as_state(&self) -> Option<&Recursions> {
        self.recursions.get().filter(|all| all.is_deep(self.tags.have_namespace()))
    }

    fn room(&self) -> Room {
        match (self.engine.memory.partitions.of(self.key.as_key()), self.engine.config()) {
            (Some(own), _) => Room::OfFunction(own.size),
            // The capacity of a custom store is not known.
            (None, config) if config.in_bytes && config.capacity == 0 => Room::OfCache(MAX_BYTES),
            (None, config) if config.in_bytes => Room::OfCache(config.capacity),
            (None, _) => Room::Default,
        }
    }

    /// How many large states a recursion keeps while it has needed none twice.
    fn latest_states(&self) -> u64 {
        match self.engine.config() {
            config if config.in_bytes || config.capacity == 0 => FEW_STATES,
            config => (config.capacity / 4).max(config.capacity.min(FEW_STATES)),
        }
    }

    /// The same, or `None` if it keeps all.
    #[inline]
    fn most_states(&self, owner: &States) -> Option<usize> {
        owner.reuse.is_in_doubt().then(|| self.latest_states().try_into().ok())?
    }

    /// Call it right after the entry was stored, under the same lock of its key.
    #[inline]
    pub(in crate::engine) fn pin_state(&self, entry: &Arc<Entry>, displaced: &mut Displaced) {
        if let Some(recursions) = self.as_state() {
            self.pin(recursions, entry, displaced);
        }
    }

    fn pin(&self, recursions: &Recursions, entry: &Arc<Entry>, displaced: &mut Displaced) {
        let (room, owner) = (self.room(), recursions.outermost_states());
        let mut pins = owner.pins.lock();
        if !matches!(room, Room::OfFunction(_)) && !owner.has_ended.load(Relaxed) {
            let pins = pins.get_or_insert_with(|| self.engine.memory.new_pins());
            pins.add(self.key.clone(), entry, room.weigh(entry, recursions.states()));
            pins.trim(room.spare(), |entry| displaced.take(entry));
            if self
                .most_states(owner)
                .is_some_and(|most| pins.trim_unread(most, |entry| displaced.take(entry)))
            {
                owner.reuse.record_hit();
            }
        }
    }

    /// For an entry that was not stored.
    pub(crate) fn keep_for_recursion(&self, entry: &Arc<Entry>) {
        let is_too_large =
            entry.weight() == 0 && (self.settings.weight.is_some() || entry.stored.has_weight());
        if !is_too_large && let Some(recursions) = self.recursion() {
            let room = self.room();
            recursions.keep(
                &self.key,
                Arc::clone(entry),
                room.weigh(entry, recursions.states()),
                (room.spare(), self.most_states(recursions.outermost_states()).unwrap_or(usize::MAX)),
            );
        }
    }

    /// Unpins the states, if this is the outermost load. Call it without a lock.
    #[inline]
    pub(in crate::engine) fn end_recursion(&self) {
        if let Some(all) = self.recursions.get()
            && all.is_outermost()
        {
            all.states().end();
        }
    }

    /// Call it for an outcome that may be cached, after the waiters were woken.
    #[inline]
    pub(crate) fn count_state(&self, entry: &Entry) {
        if let Some(recursions) = self.as_state() {
            self.count_in(recursions, entry);
        }
    }

    fn count_in(&self, recursions: &Recursions, entry: &Entry) {
        let (states, reuse) = (recursions.states(), &recursions.outermost_states().reuse);
        let (room, count) = (self.room(), states.count.fetch_add(1, Relaxed) + 1);
        if count == EXACT_STATES {
            self.depend_on_all_keys(states);
        }
        let has_weight = !matches!(room, Room::Default) && entry.weight() != 0;
        if !has_weight && count.checked_sub(self.latest_states()).is_some_and(|beyond| beyond % MEASURED == 1)
        {
            let bytes = self.measure(entry);
            if bytes.is_none_or(|bytes| bytes > SMALL_VALUE) {
                reuse.record_large_value();
            }
            states.value_bytes.store(bytes.unwrap_or(size_of_val(&entry.stored) as u64), Relaxed);
        }
        if reuse.is_in_doubt() {
            return reuse.record_load(self.key.hash_value());
        }
        // Up to its capacity, the cache holds values of any size anyway.
        let fits = matches!(room, Room::Default) && count <= self.engine.config().capacity;
        let weight = if fits { STATE_BYTES } else { room.weigh(entry, states) };
        let before = states.weight.fetch_add(weight, Relaxed);
        let passes = |limit| (before..before + weight).contains(&limit);
        // With exact dependencies, a state weighs several kilobytes.
        if room.size().is_in_bytes() && passes(room.size().weight() / 8) {
            self.depend_on_all_keys(states);
        }
        if passes(room.size().weight()) {
            let (limit, unit) =
                (room.size().weight(), if room.size().is_in_bytes() { "bytes" } else { "entries" });
            let why = format_args!("{count} states exceed the limit of {limit} {unit}");
            self.report_problem(ProblemKind::LargeRecursion, &why);
        }
    }

    /// The bytes of a value, if they can be known. Nobody has asked for this call of `Serialize`, so its
    /// panic must not reach the caller.
    fn measure(&self, entry: &Entry) -> Option<u64> {
        let weigh = AssertUnwindSafe(|| untracked_sync(|| entry.stored.weigh(Depth::SHALLOW)));
        let bytes = match self.settings.weight {
            Some(stated) => stated.into(),
            None if entry.stored.may_own_memory() => catch_unwind(weigh).ok()?.ok()? as u64,
            None => size_of_val(&entry.stored) as u64,
        };
        Some(MAX_BYTES.min(bytes))
    }

    #[cold]
    fn depend_on_all_keys(&self, states: &States) {
        let key = self.key.as_str();
        // A second tier needs the exact names.
        if let Some(table) = self.engine.known_version_table().filter(|table| !table.keeps_exact_names())
            && version_of(key).is_some()
        {
            let _ = states.all_keys.set(table.version(Kind::KeyPrefix, name_prefix(&without_version(key))));
        }
    }

    /// The version on which the loader depends in place of that of `key`, in a large recursion.
    #[inline]
    pub(super) fn version_of_all_keys(&self, engine: &Engine, key: &str) -> Option<&Arc<TagVersion>> {
        let mut all = self.recursions.get()?.states_in(engine.id());
        all.find_map(|(prefix, states)| match states.all_keys.get() {
            Some(version) if has_prefix(key, prefix) => Some(version),
            _ => None,
        })
    }

    /// Returns those of an earlier state instead, if they are the same.
    pub(super) fn share_dependencies(&self, own: Arc<Dependencies>) -> Arc<Dependencies> {
        let states = self.recursions.get().map(Recursions::states);
        let Some(states) = states.filter(|states| states.all_keys.get().is_some()) else { return own };
        let mut usual = states.usual.lock();
        usual.take_if(|usual| !usual.can_stand_for(&own));
        Arc::clone(usual.get_or_insert(own))
    }
}
