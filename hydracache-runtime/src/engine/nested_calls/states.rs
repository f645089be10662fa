//! The *states* of a recursion: the values that it has loaded.
//!
//! A recursion keeps its states until its outermost call returns, because one that branches takes exponential
//! time if they are evicted. Large states are kept only once the recursion has needed one of them twice.
//! Until then it keeps the latest few.
//!
//! So a walk over a tree of images, which reuses nothing, exceeds the capacity by only a quarter. One that
//! reuses them may compute its first states twice. [`MAX_BYTES`] holds about 2.5 million small states.
//!
//! Dependencies are exact for the first [`EXACT_STATES`] states, or for an eighth of `max_bytes`.
//! Invalidating any key of the function invalidates all later states. With a second tier, all dependencies
//! stay exact, which takes more memory.
//!
//! Reloading states that expire or are invalidated while they load could take exponential time too. So from
//! its fourth level on, a recursion reuses them:
//!
//! - A result that is computed from an invalidated state is not stored.
//! - An expired state is reused only if it has three cached levels below it.
//! - That reuse lasts as long as the slowest load of the recursion took. A later load reuses the state only
//!   if that load inherits its expiry.

use std::sync::atomic::Ordering::Relaxed;

use super::recursion::Recursion;
use crate::base::sync::Arc;
use crate::base::time::clock::Tick;
use crate::dependency::{Dependencies, Kind, has_prefix, name_prefix};
use crate::engine::Engine;
use crate::engine::claims::recursion::{Expired, KeptState, Recursions, States};
use crate::engine::new_entry::{BYTES_PER_ENTRY, weigh_unnoticed};
use crate::entry::{Entry, Reach};
use crate::key::tag::TagVersion;
use crate::key::{version_of, without_version};
use crate::memory::Size;
use crate::memory::store::Displaced;
use crate::problem::ProblemKind;

/// How many bytes a recursion may keep in a cache that is bounded in entries.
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

/// An expired state with at most this many levels of loaders below it is not kept. Its reloads take no
/// exponential time, and a function may poll it.
const RELOADED_DEPTH: u8 = 1;

fn is_cheap_to_reload(entry: &Entry) -> bool {
    entry.dependencies().is_none_or(|all| all.depth() <= RELOADED_DEPTH)
}

/// What limits the states of a recursion.
#[derive(Clone, Copy)]
enum Room {
    /// The size that the function has for itself.
    OfFunction(Size),
    /// The `max_bytes` of the cache.
    OfCache(u64),
    /// [`MAX_BYTES`], because the cache is bounded in entries.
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
        match self {
            Self::OfCache(bytes) => bytes / 2,
            Self::OfFunction(_) | Self::Default => self.size().weight(),
        }
    }

    /// How much of this room a state takes.
    fn weigh(self, entry: &Entry, states: &States) -> u64 {
        match self {
            // It counts as several entries, because its value is large.
            Self::Default if entry.weight() > 1 => u64::from(entry.weight()) * u64::from(BYTES_PER_ENTRY),
            // A weight of 1 says little, so the value that was measured last stands for this one.
            Self::Default => STATE_BYTES + states.value_bytes.load(Relaxed),
            // An entry that is too large, or could not be weighed, has no weight.
            _ if entry.weight() == 0 => STATE_BYTES,
            _ => entry.weight().into(),
        }
    }
}

impl<'a> Recursion<'a> {
    /// `None` unless the load is inside another one of its function.
    #[inline]
    fn as_state(self) -> Option<&'a Recursions> {
        let recursions = self.claim.loader.recursions()?;
        // Raw keys count as one function if they share their first segment, which may be a coincidence.
        let is_sure = self.claim.tags.have_namespace();
        if recursions.is_deep(is_sure) { Some(recursions) } else { None }
    }

    fn room(self) -> Room {
        if let Some(own) = self.claim.engine.memory.partitions.of(self.claim.key.as_key()) {
            return Room::OfFunction(own.size);
        }
        let config = self.claim.engine.config();
        if !config.in_bytes {
            Room::Default
        } else if config.capacity == 0 {
            // The capacity of a custom store is not known.
            Room::OfCache(MAX_BYTES)
        } else {
            Room::OfCache(config.capacity)
        }
    }

    /// How many large states a recursion keeps while it has needed none twice.
    fn latest_states(self) -> u64 {
        let config = self.claim.engine.config();
        let is_capacity_in_entries = !config.in_bytes && config.capacity != 0;
        if !is_capacity_in_entries {
            return FEW_STATES;
        }
        let at_least = config.capacity.min(FEW_STATES);
        (config.capacity / 4).max(at_least)
    }

    /// How many states the recursion may keep now. `None` if only their weight limits them, because they are
    /// small, or one was needed twice.
    #[inline]
    fn most_states(self, owner: &States) -> Option<usize> {
        if owner.reuse.is_in_doubt() { self.latest_states().try_into().ok() } else { None }
    }

    /// Protects the entry of a state from eviction. Call it right after the entry was stored, under the same
    /// lock of its key.
    #[inline]
    pub(in crate::engine) fn pin_state(self, entry: &Arc<Entry>, displaced: &mut Displaced) {
        if let Some(recursions) = self.as_state() {
            self.pin(recursions, entry, displaced);
        }
    }

    /// Pins an entry, and unpins the oldest ones above the limits. Those go to `displaced`, because no value
    /// may be dropped under the lock of the key.
    fn pin(self, recursions: &Recursions, entry: &Arc<Entry>, displaced: &mut Displaced) {
        let room = self.room();
        let owner = recursions.outermost_states();
        // `States::end` sets `has_ended` before it takes this lock. So no pin is added after it has removed
        // them.
        let mut pins = owner.pins.lock();
        let has_own_size = matches!(room, Room::OfFunction(_));
        if has_own_size || owner.has_ended.load(Relaxed) {
            return;
        }
        let pins = pins.get_or_insert_with(|| self.claim.engine.memory.new_pins());
        pins.add(self.claim.key.clone(), entry, room.weigh(entry, recursions.states()));
        pins.trim(room.spare(), |entry| displaced.take(entry));
        if let Some(most) = self.most_states(owner) {
            // A pinned state that has had a hit shows that the recursion does need states twice.
            let has_found_hit = pins.trim_unread(most, |entry| displaced.take(entry));
            if has_found_hit {
                owner.reuse.record_hit();
            }
        }
    }

    /// Lets the recursion around this load, if there is one, keep an entry that no look-up will find.
    pub(crate) fn keep(self, entry: &Arc<Entry>) {
        self.keep_state(entry, None);
    }

    /// Keeps an entry that is not stored because it is made of a refused value, unless it is cheap to reload.
    #[cold]
    pub(crate) fn keep_refused(self, entry: &Arc<Entry>) {
        if !is_cheap_to_reload(entry) {
            self.keep_state(entry, None);
        }
    }

    /// Keeps an entry that expired while it was loading, so that the recursion need not load it again. `now`
    /// is the end of that load.
    pub(crate) fn keep_expired(self, entry: &Arc<Entry>, now: Tick) {
        let Some(recursions) = self.if_deep() else { return };
        if is_cheap_to_reload(entry) {
            return;
        }
        recursions
            .outermost_states()
            .longest_load
            .fetch_max(now.nanos_since(self.claim.read_stamp.at), Relaxed);
        self.keep_state(entry, Some(Arc::new(Expired::new(entry, now))));
    }

    fn keep_state(self, entry: &Arc<Entry>, expired: Option<Arc<Expired>>) {
        // An entry that can be weighed has the weight 0 only if the cache has refused it for its size.
        let is_too_large = entry.weight() == 0
            && (self.claim.options.settings.weight.is_some() || entry.stored.has_weight());
        if is_too_large {
            return;
        }
        let Some(recursions) = self.if_deep() else { return };
        let room = self.room();
        let weight = room.weigh(entry, recursions.states());
        let most = self.most_states(recursions.outermost_states()).unwrap_or(usize::MAX);
        let state = KeptState { entry: Arc::clone(entry), expired };
        recursions.keep(&self.claim.key, state, weight, room.spare(), most);
    }

    /// Unpins the states, if this is the outermost load. Call it without a lock, because it may drop values.
    #[inline]
    pub(in crate::engine) fn end(self) {
        if let Some(all) = self.claim.loader.recursions()
            && all.is_outermost()
        {
            all.states().end();
        }
    }

    /// Counts the outcome of the load if it is a state. Call it for an outcome that may be cached, after the
    /// waiters were woken, because it may measure the value.
    #[inline]
    pub(crate) fn count_state(self, entry: &Entry) {
        if let Some(recursions) = self.as_state() {
            self.count_in(recursions, entry);
        }
    }

    /// Adds a state to the number and the weight of its recursion. A recursion that grows large gets coarser
    /// dependencies, and one that outgrows its room is reported.
    fn count_in(self, recursions: &Recursions, entry: &Entry) {
        let states = recursions.states();
        let reuse = &recursions.outermost_states().reuse;
        let room = self.room();
        let count = states.count.fetch_add(1, Relaxed) + 1;
        if count == EXACT_STATES {
            self.depend_on_all_keys(states);
        }
        let has_weight = !matches!(room, Room::Default) && entry.weight() != 0;
        if !has_weight && self.is_sample(count) {
            let bytes = self.measure(entry);
            if bytes.is_none_or(|bytes| bytes > SMALL_VALUE) {
                reuse.record_large_value();
            }
            states.value_bytes.store(bytes.unwrap_or(size_of_val(&entry.stored) as u64), Relaxed);
        }
        if reuse.is_in_doubt() {
            // Only the latest states are kept, so no weight adds up. A key that is loaded twice ends the
            // doubt.
            reuse.record_load(self.claim.key.hash_value());
            return;
        }
        // Up to its capacity, the cache holds all values that count as one entry anyway.
        let fits = matches!(room, Room::Default)
            && entry.weight() <= 1
            && count <= self.claim.engine.config().capacity;
        let weight = if fits { STATE_BYTES } else { room.weigh(entry, states) };
        let before = states.weight.fetch_add(weight, Relaxed);
        // Only one state passes each limit, so each step below is taken once.
        let passes = |limit| (before..before + weight).contains(&limit);
        let size = room.size();
        let limit = size.weight();
        // With exact dependencies, a state weighs several kilobytes. So they end long before the limit.
        if size.is_in_bytes() && passes(limit / 8) {
            self.depend_on_all_keys(states);
        }
        if passes(limit) {
            let unit = if size.is_in_bytes() { "bytes" } else { "entries" };
            let why = format_args!("{count} states exceed the limit of {limit} {unit}");
            self.claim.reporter().report_problem(ProblemKind::LargeRecursion, &why);
        }
    }

    /// Whether the state with this number is measured: the first one beyond those that are kept in any case,
    /// and then one in [`MEASURED`].
    #[inline]
    fn is_sample(self, count: u64) -> bool {
        count.checked_sub(self.latest_states()).is_some_and(|beyond| beyond % MEASURED == 1)
    }

    /// The bytes of a value, if they can be known.
    fn measure(self, entry: &Entry) -> Option<u64> {
        let bytes = match self.claim.options.settings.weight {
            Some(stated) => stated.into(),
            None if entry.stored.may_own_memory() => weigh_unnoticed(&entry.stored, Reach::SHALLOW)? as u64,
            None => size_of_val(&entry.stored) as u64,
        };
        Some(MAX_BYTES.min(bytes))
    }

    /// From now on, a state depends on all keys of its function, and not on each state that it has read.
    #[cold]
    fn depend_on_all_keys(self, states: &States) {
        let key = self.claim.key.as_str();
        let Some(table) = self.claim.engine.tracker().known_version_table() else { return };
        // A second tier needs the exact names.
        if table.keeps_exact_names() {
            return;
        }
        let is_of_annotated_function = version_of(key).is_some();
        if is_of_annotated_function {
            let _ = states.all_keys.set(table.version(Kind::KeyPrefix, name_prefix(&without_version(key))));
        }
    }

    /// The version on which the loader depends in place of that of `key`, in a large recursion.
    #[inline]
    pub(super) fn version_of_all_keys(self, engine: &Engine, key: &str) -> Option<&'a Arc<TagVersion>> {
        let mut all = self.claim.loader.recursions()?.states_in(engine.id());
        all.find_map(|(prefix, states)| match states.all_keys.get() {
            Some(version) if has_prefix(key, prefix) => Some(version),
            _ => None,
        })
    }

    /// Returns the dependencies of an earlier state in place of `own`, if they are the same. So the states of
    /// a large recursion share one allocation.
    pub(super) fn share_dependencies(self, own: Arc<Dependencies>) -> Arc<Dependencies> {
        let Some(recursions) = self.claim.loader.recursions() else { return own };
        let states = recursions.states();
        // Until states depend on all keys, each has read other keys.
        if states.all_keys.get().is_none() {
            return own;
        }
        let mut usual = states.usual.lock();
        if usual.as_ref().is_some_and(|usual| !usual.can_stand_for(&own)) {
            *usual = None;
        }
        Arc::clone(usual.get_or_insert(own))
    }
}
