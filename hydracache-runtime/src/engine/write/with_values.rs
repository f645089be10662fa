//! A write that invalidates and also stores values. Its own tags spare these values. Those of a concurrent
//! write do not, because that write may have changed the source later.
//!
//! A tag remembers only its latest invalidation, so the own one hides any other. The write therefore checks
//! each value first, and then counts: if the shards of its tags have had only its own invalidations since,
//! the value gets a stamp from after them.

use foldhash::HashSet;
use smallvec::SmallVec;

use super::all_targets::{InCache, write_all};
use super::{Announcement, Intent, WriteKind};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::Arc;
use crate::engine::{Engine, Initiator, RemoteWrite};
use crate::entry::Entry;
use crate::invalidation::CacheInvalidation;
use crate::invalidation::receipt::WriteReceipt;
use crate::key::tag::implied;

/// The outcome of a write intent.
pub(crate) struct WrittenValue {
    pub(crate) engine: Arc<Engine>,
    pub(crate) intent: Intent,
    /// `None` removes the key. Nobody else may have the entry yet.
    pub(crate) entry: Option<Arc<Entry>>,
    /// What the second tier has said before the source was written.
    pub(crate) in_tier: Option<RemoteWrite>,
}

/// Invalidates the targets, stores the values, and then publishes one message for each cache.
pub(crate) fn write_with_values(
    targets: &[InCache<'_>],
    values: Vec<WrittenValue>,
    announcement: Announcement,
) -> WriteReceipt {
    let key = |value: &WrittenValue| CacheInvalidation::Key(value.intent.key.as_str().to_owned());
    let keys: Vec<_> = values.iter().map(|value| (Arc::clone(&value.engine), key(value))).collect();
    let of_values = keys.iter().map(|(engine, key)| (&**engine, key, Initiator::Caller));
    // The keys of the values come last, so that a value is stored after all tags were invalidated.
    let all: SmallVec<_, 4> = targets.iter().copied().chain(of_values).collect();
    let mut values: Vec<_> = values.into_iter().map(|value| Storing::begin(value, targets)).collect();
    let receipt =
        write_all(WriteKind::SourceChanged, &all, announcement, &mut |position, (engine, what, by)| {
            if let Some(at) = position.checked_sub(targets.len()) {
                values[at].store();
            } else {
                engine.writer().invalidate_locally(what, by)?;
                for value in values.iter_mut().filter(|one| one.value.engine.id() == engine.id()) {
                    value.count_own(what);
                }
            }
            Ok(())
        });
    for value in values {
        value.share();
    }
    receipt
}

/// A value on its way past the invalidations of its own write.
struct Storing {
    value: WrittenValue,
    /// The tags of the value that the write invalidates.
    own_tags: HashSet<String>,
    /// The shards of those tags.
    expected: Vec<Expected>,
}

/// How many invalidations a shard of tags has had, if no other write has made one since this one began.
struct Expected {
    shard: usize,
    invalidations: u64,
}

/// The names that an invalidation ends, once for each time.
fn tags_of(what: &CacheInvalidation) -> Vec<String> {
    let CacheInvalidation::Tag(tag) = what else { return Vec::new() };
    implied::with_forms(tag).map(Into::into).collect()
}

impl Storing {
    /// Checks a value before the write invalidates anything, and notes the counts of the shards of its tags.
    fn begin(mut value: WrittenValue, targets: &[InCache<'_>]) -> Self {
        let WrittenValue { engine, entry, in_tier, .. } = &mut value;
        let in_this_cache = targets.iter().filter(|(cache, ..)| cache.id() == engine.id());
        let here: Vec<_> = in_this_cache.map(|&(_, what, _)| what).collect();
        // The tier is told first, so that either the tier or the checks here notice a concurrent write.
        if let Some(permit) = in_tier.as_mut().and_then(|write| write.target.as_mut()) {
            permit.join_write(&here);
        }
        let ended: HashSet<_> = here.into_iter().flat_map(tags_of).collect();
        let names = entry.iter().flat_map(|entry| entry.tags.names());
        let own_tags: HashSet<_> = names.filter(|tag| ended.contains(*tag)).map(str::to_owned).collect();
        let tags = &engine.validity.tags;
        let mut expected = Vec::<Expected>::new();
        for shard in own_tags.iter().map(|tag| tags.shard_of(tag)) {
            if expected.iter().all(|known| known.shard != shard) {
                expected.push(Expected { shard, invalidations: tags.invalidations_in(shard) });
            }
        }
        // The counts are read before the check. So the check finds an earlier invalidation of another write,
        // and the counts show a later one.
        let is_outdated =
            entry.as_ref().is_some_and(|entry| !engine.validity.hold_since(&entry.tags, entry.stamp));
        if is_outdated {
            *entry = None;
        }
        Self { value, own_tags, expected }
    }

    /// Adds an invalidation that this write has just applied to the expected counts.
    fn count_own(&mut self, what: &CacheInvalidation) {
        for shard in tags_of(what).iter().map(|tag| self.value.engine.validity.tags.shard_of(tag)) {
            for known in &mut self.expected {
                if known.shard == shard {
                    known.invalidations += 1;
                }
            }
        }
    }

    /// Gives the entry a stamp from after the invalidations of its own write. Leaves it invalid if another
    /// write may have reached it.
    fn spare(&mut self) {
        let WrittenValue { engine, entry: Some(entry), .. } = &mut self.value else { return };
        let validity = &engine.validity;
        // The stamp is read before the checks, so that an invalidation which they miss has a higher number.
        let stamp = validity.seq();
        let is_alone = self
            .expected
            .iter()
            .all(|known| validity.tags.invalidations_in(known.shard) == known.invalidations);
        if (is_alone || planted(PlantedBug::ValueSurvivesOtherWrite))
            && validity.others_hold_since(&entry.tags, entry.stamp, &|tag| self.own_tags.contains(tag))
            && !engine.zones.may_have_missed(entry)
        {
            Arc::get_mut(entry).expect("the entry is not stored yet").stamp = stamp;
        }
    }

    /// Closes the intent, which stores the value in memory or removes its key.
    fn store(&mut self) {
        if !self.own_tags.is_empty() {
            self.spare();
        }
        let WrittenValue { engine, intent, entry, in_tier } = &mut self.value;
        let is_stored = engine.writer().close_intent(intent, entry.clone());
        if !is_stored {
            // A value that may be outdated must not reach the second tier either.
            *in_tier = None;
        }
        if let Some(permit) = in_tier.as_mut().and_then(|write| write.target.as_mut()) {
            permit.expect_overwrite();
        }
    }

    /// Stores the value in the second tier, if that takes it. Call it after the write was queued for the
    /// other processes.
    fn share(self) {
        let WrittenValue { engine, entry, in_tier, .. } = self.value;
        if let Some((entry, RemoteWrite { target: Some(permit), copy_use, .. })) = entry.zip(in_tier) {
            let published = engine.remote().and_then(|remote| remote.last_ticket());
            permit.overwrite(&engine, None, entry, copy_use, published);
        }
    }
}

#[cfg(all(hydracache_shuttle, feature = "test-util"))]
mod models {
    use super::{Announcement, WrittenValue, write_with_values};
    use crate::base::sync::{Arc, AtomicU64, Ordering::SeqCst};
    use crate::engine::Initiator;
    use crate::entry::value::ValueFormat;
    use crate::invalidation::CacheInvalidation;
    use crate::testing::models::Private;
    use crate::{CacheOptions, HydraCache};

    impl Private {
        /// One write stores the row and invalidates its tag. Another one changes it, and invalidates `other`.
        pub fn two_writes(other: &'static str) -> impl Fn() + Send + Sync {
            move || {
                let (cache, source) =
                    (HydraCache::local().max_capacity(8).build(), Arc::new(AtomicU64::new(0)));
                let second = shuttle::thread::spawn({
                    let (cache, source) = (cache.clone(), Arc::clone(&source));
                    move || {
                        source.store(2, SeqCst);
                        cache.invalidate_tag(other).fire();
                    }
                });
                let (engine, options) =
                    (Arc::clone(&cache.engine), CacheOptions::new().tags(["row", "table"]));
                let intent = engine
                    .writer()
                    .open_intent(cache.ops().owned_key("key").expect("the key is valid"), None);
                source.store(1, SeqCst);
                let entry = cache
                    .ops()
                    .outcome(&intent, 1_u64, &ValueFormat::write_only(), &options, None)
                    .ok()
                    .flatten();
                let own = (&*cache.engine, &CacheInvalidation::Tag("row".to_owned()), Initiator::Caller);
                write_with_values(
                    &[own],
                    vec![WrittenValue { engine, intent, entry, in_tier: None }],
                    Announcement::default(),
                )
                .fire();
                second.join().expect("the writer does not panic");
                assert!(
                    cache
                        .peek::<u64>("key")
                        .expect("the type is right")
                        .is_none_or(|row| row == source.load(SeqCst))
                );
            }
        }
    }
}
