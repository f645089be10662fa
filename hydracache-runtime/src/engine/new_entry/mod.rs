//! From options and a value to an entry.
//!
//! | file | contains |
//! |---|---|
//! | `validation.rs` | the limits of options |
//! | `settings.rs` | the options of a call, completed by the defaults of its cache |
//! | `spec.rs` | what is known of an entry besides its value, and when it expires |
//! | `weight.rs` | what it counts against the capacity, and whether it is too large |

mod settings;
mod spec;
mod validation;
mod weight;

pub(crate) use self::settings::{EntrySettings, Inherits};
pub(crate) use self::spec::{EntrySpec, Life};
pub(crate) use self::validation::{MAX_TTL, check_computed, check_idle, check_jitter, check_lag, check_ttl};
pub(crate) use self::weight::MOST_ENTRIES_OF_VALUE;
pub(super) use self::weight::{BYTES_PER_ENTRY, weigh_unnoticed, with_overhead};
use super::{Engine, ReadStamp};
use crate::base::error::Error;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::Arc;
use crate::entry::load_policy::{LoadPolicy, Times};
use crate::entry::options::CacheOptions;
use crate::entry::{Entry, EntryParts, Unfinished};
use crate::key::Key;
use crate::key::tag::entities::learned;
use crate::key::tag::{EntryTags, Tag, TagVersion};
use crate::lease::Near;

/// Makes the entries of one cache from options and values.
#[derive(Clone, Copy)]
pub(crate) struct EntryMaker<'a> {
    pub(in crate::engine) engine: &'a Engine,
}

impl EntryMaker<'_> {
    /// A `DbCache` without the entity takes `users:all` for a row, and so does not
    /// invalidate its members. In a shared cache, they therefore keep the tag of such a collection.
    #[inline]
    pub(crate) fn add_collections_with_colon(self, tags: &mut EntryTags) {
        if self.engine.remote().is_some() {
            tags.add_collections_with_colon();
        }
    }

    /// Adds the tags of a value, an absence or an error. A tag that is too long is left out, and reported.
    #[inline]
    pub(crate) fn add_tags_of_outcome(self, tags: &mut EntryTags, new: &[Tag]) -> Result<(), Error> {
        let added = tags.add_of_value(new);
        if added.is_err() {
            // No write can name a tag that is too long, so nothing that is made of the value may be stored.
            tags.add_of_value(&[crate::key::tag::unreliable::unknown()])?;
        }
        self.add_collections_with_colon(tags);
        added
    }

    /// Validates options and their tags.
    pub(crate) fn spec(
        self,
        options: &CacheOptions,
        namespace: Option<Arc<TagVersion>>,
        version: u32,
    ) -> Result<EntrySpec, Error> {
        let settings = self.settings(options, version)?;
        let windows = options.computed.as_deref().map_or(Ok(None), check_computed)?;
        let mut tags = EntryTags::new(namespace);
        if options.has_tags_of_value {
            tags.add_of_value(&options.tags)?;
        } else {
            tags.add(&options.tags)?;
        }
        self.add_collections_with_colon(&mut tags);
        Ok(EntrySpec { tags, settings, windows, ..EntrySpec::default() })
    }

    /// Builds an entry, and empties `spec`. `Err` contains the entry too, together with the reason why it
    /// must not be stored.
    pub(crate) fn entry(
        self,
        key: Key<'_>,
        new: Unfinished,
        read_stamp: ReadStamp,
        spec: &mut EntrySpec,
    ) -> Result<Arc<Entry>, (Arc<Entry>, Error)> {
        let weight = if self.is_in_bytes(key) {
            self.weigh(key, &new, spec)
        } else {
            Ok(self.count_entries(key, &new, spec))
        };
        let ReadStamp { stamp, reading, at } = read_stamp;
        if learned::missed_since(reading) {
            // The new entry may have a tag that writes did not know of when its source was read.
            self.end_learned_tags(&spec.tags);
        }
        let windows = spec.windows.take();
        let settings = &spec.settings;
        let Times { created, fresh_until, .. } = spec.times(read_stamp);
        let mut near = self.engine.near(read_stamp, &spec.copy_use, spec.markers.take());
        if let Some(end) = spec.provisional_until
            && !planted(PlantedBug::ProvisionalValueStays)
        {
            near.get_or_insert_with(Near::without_tier).limit_to(end);
        }
        if let Some(windows) = &windows {
            // The sweeper learns a window from the claim of a load, but a `put` has no claim.
            self.engine.stale_window(&spec.tags).extend_to(windows.within(&LoadPolicy::NONE).keep());
        }
        let parts = EntryParts {
            stamp,
            reading,
            created,
            fresh_until,
            deadline: spec.deadline_for_callers(created),
            idle: spec.idle(),
            windows,
            database: settings.database,
            version: settings.version,
            // A refused entry is still built, because the caller and the waiters get its value.
            weight: *weight.as_ref().unwrap_or(&0),
            near,
            dependencies: spec.dependencies.take(),
            tags: std::mem::take(&mut spec.tags),
        };
        // The time to idle starts now and not at the start of the load, which may have taken long.
        let now = if parts.idle == 0 { at } else { self.engine.now() };
        let entry = new.finish(parts, now);
        self.engine.sweep.record_expiring(self.engine.kept_until(&entry));
        match weight {
            Ok(_) => Ok(entry),
            Err(error) => Err((entry, error)),
        }
    }

    /// Invalidates the tags such as `sale:*` that were first used after the source was read. The write of a
    /// sale in between did not know such a tag, and has not invalidated it.
    #[cold]
    fn end_learned_tags(self, tags: &EntryTags) {
        for tag in tags.names().filter(|tag| learned::has_tag(tag)) {
            self.engine.writer().end_tag(tag);
        }
    }
}
