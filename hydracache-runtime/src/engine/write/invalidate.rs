//! Invalidation. After one of these functions has returned, no read returns what it invalidated.
//!
//! A key, prefix or namespace of an annotated function is invalidated in all versions of the function, see
//! `key/versions.rs`.

use std::iter;
use std::mem::DropGuard;

use super::Writer;
use crate::base::error::Error;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::Arc;
use crate::dependency::{Written, name_prefix};
use crate::engine::{AtomicInvalidation, Change, Fact, Initiator, ReadStamp, Scope, Shard};
use crate::entry::Entry;
use crate::event::{CacheEventKind, Count, MissReason, Parts};
use crate::invalidation::CacheInvalidation;
use crate::key::{Key, KeyRef, covers, in_other_versions, secret, stored, tag, whole_segments};
use crate::memory::store::Displaced;

impl Writer<'_> {
    /// Removes a key. Returns its entry if it was valid and fresh.
    pub(crate) fn remove(self, key: KeyRef<'_>, by: Initiator<'_>) -> Option<Arc<Entry>> {
        let _writing = self.engine.tracker().writing(Written::Key(key.as_key()));
        self.engine.tally.direct().increment(Count::KeyInvalidation);
        let removed = self.remove_one(key, by);
        self.remove_other_versions(key.as_key(), by);
        let removed = removed.filter(|entry| self.engine.is_usable_now(entry));
        self.engine.variants().remove_other_zones(key.as_key(), by);
        self.engine.reporter().record_invalidation(
            Scope::Key,
            key.as_key(),
            Some(u64::from(removed.is_some())),
            by,
        );
        removed
    }

    /// Removes a key of an annotated function in the other versions of the function.
    #[inline]
    pub(in crate::engine) fn remove_other_versions(self, key: Key<'_>, by: Initiator<'_>) {
        for other in key.in_other_versions() {
            self.remove_one(self.engine.key(&other), by);
        }
    }

    /// Removes exactly this key, in no other version or zone. Returns its entry, valid or not.
    pub(in crate::engine) fn remove_one(self, key: KeyRef<'_>, by: Initiator<'_>) -> Option<Arc<Entry>> {
        let removed = self.engine.locked(key, |shard, displaced| {
            // Running loads of the key must store nothing, even if there is no entry to remove.
            shard.record_write(key, self.engine.validity.next_seq());
            self.take_out(key, by, displaced)
        });
        if let Some(removed) = &removed {
            self.engine.reporter().tell(&Fact::Removal {
                key,
                entry: removed,
                reason: Some(MissReason::Invalidated),
            });
        }
        removed
    }

    /// Removes a key from the store and emits the event. Call it under the lock of the key.
    pub(in crate::engine) fn take_out(
        self,
        key: KeyRef<'_>,
        by: Initiator<'_>,
        displaced: &mut Displaced,
    ) -> Option<Arc<Entry>> {
        let there = self.engine.memory.remove(key, displaced);
        if self.engine.events.wants(CacheEventKind::Removed)
            && let Some(entry) = &there
            && self.is_known_to_subscribers(entry)
        {
            let change = Change { kind: CacheEventKind::Removed, by };
            self.engine
                .reporter()
                .emit_event(change, displaced.wakes(), || Parts::entry(key.to_cache_key(), &entry.tags));
        }
        there
    }

    /// Whether subscribers take the entry for cached, and so must hear of its end. They never hear of a
    /// cached error, and have had the event of the write that has invalidated the entry.
    #[inline]
    fn is_known_to_subscribers(self, entry: &Entry) -> bool {
        self.engine.validity.is_valid(entry) && !entry.stored.is_failure()
    }

    /// Removes the entry of a key if its source was read before `read_stamp`. Fills that began before this
    /// call are refused, because their values are older too. Call it under the lock of the key.
    pub(in crate::engine) fn take_out_older(
        self,
        shard: &mut Shard,
        key: KeyRef<'_>,
        read_stamp: ReadStamp,
        displaced: &mut Displaced,
    ) {
        let stored = self.engine.memory.peek(key);
        let is_newer = stored.as_ref().is_some_and(|stored| stored.reading >= read_stamp.reading);
        if !is_newer {
            shard.last_write = shard.last_write.max(self.engine.validity.next_seq());
            if let Some(removed) = self.take_out(key, Initiator::Caller, displaced) {
                displaced.take(removed);
            }
        }
        // This may be the last reference, if the entry is evicted right now. It must not be dropped under the
        // lock.
        if let Some(stored) = stored {
            displaced.take(stored);
        }
    }

    /// Expires a key but keeps its entry for calls with a stale window. Returns the entry if it was valid and
    /// fresh.
    pub(crate) fn expire(self, key: KeyRef<'_>, by: Initiator<'_>) -> Option<Arc<Entry>> {
        let _writing = self.engine.tracker().writing(Written::Key(key.as_key()));
        self.engine.tally.direct().increment(Count::KeyInvalidation);
        let expired = self.expire_one(key, by);
        for other in key.as_key().in_other_versions() {
            self.expire_one(self.engine.key(&other), by);
        }
        self.engine.variants().remove_other_zones(key.as_key(), by);
        self.engine.sweep.record_dead();
        self.engine.reporter().record_invalidation(
            Scope::Key,
            key.as_key(),
            Some(u64::from(expired.is_some())),
            by,
        );
        expired
    }

    /// Expires exactly this key, in no other version or zone. Returns its entry if it was valid and fresh.
    fn expire_one(self, key: KeyRef<'_>, by: Initiator<'_>) -> Option<Arc<Entry>> {
        let now = self.engine.now();
        let (there, usable) = self.engine.locked(key, |shard, displaced| {
            // A running load has read the source too early, and must not store its value as a fresh one.
            if !planted(PlantedBug::ExpireDoesNotBump) {
                shard.record_write(key, self.engine.validity.next_seq());
            }
            let there = self.engine.memory.peek(key);
            let usable = there.as_ref().is_some_and(|entry| self.engine.is_usable(entry, || now));
            if let Some(entry) = &there {
                entry.end_freshness(now);
                entry.outdate_refreshes(self.engine.validity.seq());
                // The entry stays in the store. The mark keeps the sweeper from emitting the event again.
                let emits = usable && !entry.stored.is_failure() && entry.tell_expiry_once();
                if emits {
                    let change = Change { kind: CacheEventKind::Expired, by };
                    self.engine.reporter().emit_event(change, displaced.wakes(), || {
                        Parts::entry(key.to_cache_key(), &entry.tags)
                    });
                }
            }
            // Returned out of the lock: this may be the last reference, if the entry is evicted right now.
            (there, usable)
        });
        if usable { there } else { None }
    }

    /// Invalidates every entry with this tag, in constant time.
    pub(crate) fn invalidate_tag(self, tag: &str, by: Initiator<'_>) -> Result<(), Error> {
        tag::check_text(tag)?;
        if let Some(paused) = tag::Reserved::Pause.strip(tag) {
            self.engine.in_doubt().apply_pause(paused);
            return Ok(());
        }
        tag::spelling::check_used(&[tag]);
        let tag = &*tag::forms::stored(tag);
        // An implied tag has other entries, which may be made of those with this one. So all forms must be
        // invalidated as one.
        let start = tag::Reserved::Start.strip(tag);
        let implied = tag::implied::by(tag);
        let _atomic = if start.is_none() && implied.is_empty() {
            None
        } else {
            Some(AtomicInvalidation::of(&self.engine.invalidating, &[CacheInvalidation::Tag(tag.to_owned())]))
        };
        if let Some(start) = start {
            let _writing = self.engine.tracker().writing(Written::Tags(start));
            self.engine.validity.invalidate_tags_from(start);
        }
        let end = |form: &str| {
            let _writing = self.engine.tracker().writing(Written::Tag(form));
            self.end_tag(form);
        };
        implied.iter().copied().for_each(end);
        tag::implied::own_forms(tag).for_each(|form| end(&form));
        // No user has written such a tag, so counters and events leave it out.
        if tag::Reserved::is_internal(tag) {
            self.engine.reporter().record_invalidation(Scope::Tag, tag.into(), None, by);
            return Ok(());
        }
        self.engine.tally.direct().increment(Count::TagInvalidation);
        self.engine.reporter().record_invalidation(Scope::Tag, tag.into(), None, by);
        self.engine.reporter().emit_now(CacheEventKind::TagInvalidated, by, || Parts::tag(tag));
        Ok(())
    }

    /// Invalidates the entries with exactly this form of a tag. Counts nothing, emits no event, and does not
    /// tell the key version table.
    pub(in crate::engine) fn end_tag(self, form: &str) {
        self.record_ended_tag(self.engine.validity.invalidate_tag(form));
    }

    /// Lets the sweep remove the entries of a tag, and keeps the record of invalidated tags small.
    pub(super) fn record_ended_tag(self, fill: tag::Fill) {
        self.engine.sweep.record_dead();
        if fill != tag::Fill::Roomy {
            self.engine.sweeper().relieve_tag_record(fill);
        }
    }

    /// Invalidates every entry of a namespace, in constant time. `namespace` is escaped, as in keys.
    pub(crate) fn invalidate_namespace(self, namespace: &str, by: Initiator<'_>) {
        let _writing = self.engine.tracker().writing(Written::Namespace(namespace));
        let all: Vec<_> = iter::once(namespace.to_owned()).chain(in_other_versions(namespace)).collect();
        for namespace in &all {
            self.engine.validity.invalidate_namespace(namespace);
        }
        self.engine.sweep.record_dead();
        self.engine.tally.direct().increment(Count::NamespaceInvalidation);
        self.engine.reporter().record_invalidation(Scope::Namespace, namespace.into(), None, by);
        for namespace in &all {
            self.engine
                .reporter()
                .emit_now(CacheEventKind::NamespaceInvalidated, by, || Parts::namespace(namespace));
        }
    }

    /// Removes every key that equals `prefix` or starts with `prefix:`. Returns the number of removed
    /// entries. Ignores a `:` at the end of the prefix. O(entries).
    ///
    /// A prefix without `:` is also invalidated as a namespace. That alone is not enough, because entries
    /// stored under raw keys carry no namespace. Namespaces come after the search, or the sweeper could
    /// remove their entries before they are counted.
    ///
    /// The flight table is updated before the store is searched. So a load that was stored before that is
    /// found in the store, and a load that returns later is not stored.
    pub(crate) fn invalidate_prefix(self, prefix: &str, by: Initiator<'_>) -> u64 {
        let prefix = &*stored::of(whole_segments(prefix));
        // The search removes one entry after the other. A load that begins meanwhile must not store what it
        // makes of an entry that is still there.
        let _atomic = AtomicInvalidation::of(
            &self.engine.invalidating,
            &[CacheInvalidation::Prefix(prefix.to_owned())],
        );
        let _writing = self.engine.tracker().writing(Written::Prefix(prefix));
        self.engine.tally.direct().increment(Count::PrefixInvalidation);
        let versions: Vec<_> = iter::once(prefix.to_owned()).chain(in_other_versions(prefix)).collect();
        // A guard, so that a store of the user that panics in the search still leaves no namespace valid.
        let namespaces = DropGuard::new(&versions, |versions| self.end_namespaces_of_prefix(versions, by));
        // Dropped at the end, so that no destructor of the user delays the removal of other entries.
        let removed: Vec<_> = versions.iter().flat_map(|version| self.remove_prefix(version)).collect();
        drop(namespaces);
        for version in &versions {
            self.engine.reporter().emit_now(CacheEventKind::PrefixInvalidated, by, || Parts::prefix(version));
        }
        // Some stores delay evictions until they are asked for them.
        let mut displaced = Displaced::default();
        self.engine.memory.common().collect(&mut displaced);
        self.engine.release(displaced);
        let count = removed.len() as u64;
        drop(removed);
        self.engine.reporter().record_invalidation(Scope::Prefix, prefix.into(), Some(count), by);
        count
    }

    /// `versions` are a prefix, and its forms in the other versions of its function.
    fn end_namespaces_of_prefix(self, versions: &[String], by: Initiator<'_>) {
        for version in versions.iter().filter(|version| !version.contains(':')) {
            self.engine.validity.invalidate_namespace(version);
        }
        // A value from a second tier may know only the digests of these keys, which no prefix matches.
        let prefix = versions[0].as_str();
        if self.engine.digests().tag_of(prefix.into()).is_some() {
            self.invalidate_namespace(name_prefix(prefix), by);
        }
    }

    /// Removes the entries of a prefix in one version of its function, and returns them.
    fn remove_prefix(self, prefix: &str) -> Vec<Arc<Entry>> {
        let seq = self.engine.validity.next_seq();
        let covers = |key: &str| covers(prefix, key);
        // Running loads are stopped before the search, or one could store its value behind it.
        for shard in self.engine.flights.all() {
            shard.lock().record_writes(covers, seq);
        }
        let mut removed = Vec::new();
        self.engine.memory.visit(&mut |key, entry| {
            // An entry whose source was read after this invalidation began may stay.
            if covers(key.as_str()) && entry.stamp < seq {
                let owned = key.to_owned();
                let is_removed = self.remove_entry(owned.as_ref(), entry);
                if is_removed {
                    removed.push(Arc::clone(entry));
                }
            }
        });
        removed
    }

    /// Invalidates every entry, in constant time.
    pub(crate) fn flush(self, by: Initiator<'_>) {
        let _writing = self.engine.tracker().writing(Written::Flush);
        self.engine.validity.flush();
        self.engine.sweep.record_dead();
        self.engine.tally.direct().increment(Count::Flush);
        self.engine.reporter().record_invalidation(Scope::Everything, "".into(), None, by);
        self.engine.reporter().emit_now(CacheEventKind::Flushed, by, Parts::everything);
    }

    /// Switches the cache off for good.
    pub(crate) fn switch_off(self) {
        let _writing = self.engine.tracker().writing(Written::Flush);
        self.engine.validity.switch_off();
        self.engine.sweep.record_dead();
    }

    /// Removes `entry`, unless the key holds another one by now. Returns whether it was removed.
    pub(crate) fn remove_entry(self, key: KeyRef<'_>, entry: &Arc<Entry>) -> bool {
        self.remove_if_same(key, entry, Some(MissReason::Invalidated), || None)
    }

    /// As [`remove_entry`](Self::remove_entry), for an expired entry. Emits `Expired` unless that event was
    /// emitted before.
    pub(in crate::engine) fn remove_expired(self, key: KeyRef<'_>, entry: &Arc<Entry>) -> bool {
        self.remove_if_same(key, entry, None, || {
            let is_first = entry.tell_expiry_once();
            if is_first { Some(Change { kind: CacheEventKind::Expired, by: Initiator::Sweep }) } else { None }
        })
    }

    /// Removes `entry` if the store still holds it under `key`, and returns whether it did. `change` returns
    /// the event to emit, if any. It is called under the lock, and only for an entry that subscribers know.
    fn remove_if_same(
        self,
        key: KeyRef<'_>,
        entry: &Arc<Entry>,
        reason: Option<MissReason>,
        change: impl FnOnce() -> Option<Change<'static>>,
    ) -> bool {
        let removed = self.engine.locked(key, |_, displaced| {
            let Some(stored) = self.engine.memory.peek(key) else { return false };
            let same = Arc::ptr_eq(&stored, entry);
            if same {
                // This drop runs no user code under the lock, because `stored` still holds the entry.
                drop(self.engine.memory.remove(key, displaced));
                if self.is_known_to_subscribers(entry)
                    && let Some(change) = change()
                {
                    self.engine.reporter().emit_event(change, displaced.wakes(), || {
                        Parts::entry(key.to_cache_key(), &entry.tags)
                    });
                }
            }
            displaced.take(stored);
            same
        });
        if removed {
            self.engine.reporter().tell(&Fact::Removal { key, entry, reason });
        }
        removed
    }

    /// Invalidates the key with this digest, or its whole function if the entries may lack their tags.
    #[cold]
    pub(super) fn remove_by_digest(self, namespace: &str, tag: &str, by: Initiator<'_>) {
        if !self.engine.digests().are_used() || !secret::has_exact_digests(namespace) {
            return self.invalidate_namespace(namespace, by);
        }
        // This reaches the values that depend on any key of the function.
        let key = format!("{namespace}:{tag}");
        let _any_key = self.engine.tracker().writing(Written::Key(key.as_str().into()));
        let _tag = self.engine.tracker().writing(Written::Tag(tag));
        self.end_tag(tag);
        self.engine.tally.direct().increment(Count::KeyInvalidation);
        self.engine.reporter().record_invalidation(Scope::Tag, tag.into(), None, by);
    }
}
