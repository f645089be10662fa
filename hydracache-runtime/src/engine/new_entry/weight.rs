//! What a new entry counts against the capacity, and whether it is too large.

use std::panic::{AssertUnwindSafe, catch_unwind};

use super::EntryMaker;
use super::spec::EntrySpec;
use crate::base::error::{Error, ErrorKind};
use crate::base::sync::Arc;
use crate::dependency::Dependencies;
use crate::entry::content::Content;
use crate::entry::{Reach, Unfinished};
use crate::key::tag::EntryTags;
use crate::key::{Key, without_arguments};

/// Estimated memory of an entry besides key, tags and value, in bytes. Used in caches bounded in bytes.
const ENTRY_OVERHEAD: usize = 240;

/// Estimated memory of a tag besides its name: 24 bytes, and an allocation for a long name.
const TAG_OVERHEAD: usize = 64;

/// In a cache without a stated size, a value counts as one entry for each such part. So 10,000 entries hold
/// about 1 GB.
pub(in crate::engine) const BYTES_PER_ENTRY: u32 = 100_000;

/// The most entries that one value counts as, so that none is too large for such a cache.
pub(crate) const MOST_ENTRIES_OF_VALUE: u32 = 1_000;

/// A value with more levels of loaders below it is probably the state of a recursion, and shares its parts
/// with other states.
const USUAL_NESTING: u8 = 8;

/// The bytes of a value, if they can be known. The program has not asked for this call of `Serialize`. So a
/// panic must not reach the caller.
pub(in crate::engine) fn weigh_unnoticed(content: &dyn Content, reach: Reach) -> Option<usize> {
    if !content.has_weight() {
        return None;
    }
    catch_unwind(AssertUnwindSafe(|| content.weigh(reach))).ok()?.ok()
}

impl EntryMaker<'_> {
    /// Whether the entry of a key counts with its bytes, and not as one.
    #[inline]
    pub(crate) fn is_in_bytes(self, key: Key<'_>) -> bool {
        let partitions = &self.engine.memory.partitions;
        let in_bytes = self.engine.config.in_bytes;
        // Most caches count no bytes anywhere, and are spared the search for the function of the key.
        if !in_bytes && !partitions.any_is_in_bytes() {
            return false;
        }
        match partitions.of(key) {
            Some(own) => own.size.is_in_bytes(),
            None => in_bytes,
        }
    }

    /// As how many entries a new one counts, where the capacity is in entries.
    #[inline]
    pub(super) fn count_entries(self, key: Key<'_>, new: &Unfinished, spec: &EntrySpec) -> u32 {
        let is_one = !self.engine.config.has_default_size
            || (spec.settings.weight.is_none() && new.content().is_flat());
        if is_one { 1 } else { self.count_by_bytes(key, new, spec) }
    }

    #[inline(never)]
    fn count_by_bytes(self, key: Key<'_>, new: &Unfinished, spec: &EntrySpec) -> u32 {
        let has_own_size = self.engine.memory.partitions.of(key).is_some();
        if has_own_size {
            return 1;
        }
        let bytes = spec.settings.weight.unwrap_or_else(|| {
            let is_state = spec.dependencies.as_ref().is_some_and(|all| all.depth() > USUAL_NESTING);
            let reach = if is_state { Reach::SHALLOW } else { Reach::ALL };
            let most_bytes = (MOST_ENTRIES_OF_VALUE * BYTES_PER_ENTRY) as usize;
            let bytes = weigh_unnoticed(new.content(), reach.rough(most_bytes)).unwrap_or(0);
            u32::try_from(bytes).unwrap_or(u32::MAX)
        });
        bytes.div_ceil(BYTES_PER_ENTRY).clamp(1, MOST_ENTRIES_OF_VALUE)
    }

    /// The bytes of a new entry. Fails if its value cannot be weighed, or if it is larger than its function
    /// or its cache allows.
    #[inline(never)]
    pub(super) fn weigh(self, key: Key<'_>, new: &Unfinished, spec: &EntrySpec) -> Result<u32, Error> {
        let own_size = self.engine.memory.partitions.of(key).map(|own| own.size.weight());
        let key = key.as_str();
        let value = match spec.settings.weight {
            Some(weight) => u64::from(weight),
            None => new.content().weigh(Reach::ALL).map_err(|error| error.about(key))? as u64,
        };
        let weight = with_overhead(value, key, &spec.tags, spec.dependencies.as_ref());
        let limit = match own_size {
            Some(size) => size,
            None => self.max_entry_weight(spec.dependencies.as_ref().map_or(0, |all| all.bytes())),
        };
        // An entry keeps its weight in a `u32`.
        let limit = limit.min(u32::MAX.into());
        if weight <= limit
            && let Ok(weight) = u32::try_from(weight)
        {
            return Ok(weight);
        }
        let (who, options) = match own_size {
            Some(_) => ("its function".to_owned(), "its `max_bytes`"),
            None => (format!("the cache `{}`", self.engine.config.name), "`max_bytes` or `max_entry_bytes`"),
        };
        let message = format!(
            "the entry `{}` needs {weight} bytes, but {who} accepts at most {limit} bytes per entry; raise \
                 {options}",
            without_arguments(key),
        );
        Err(Error::new(ErrorKind::TooLarge, message))
    }

    /// The largest weight of an entry in the common store. `max_entry_bytes` is about the value, so the bytes
    /// of its `dependencies` come on top.
    fn max_entry_weight(self, dependencies: u64) -> u64 {
        let store = self.engine.memory.common().max_entry_weight();
        self.engine
            .config
            .max_entry_bytes
            .map_or(store, |limit| store.min(limit.saturating_add(dependencies)))
    }
}

/// The size of an entry whose value needs this many bytes.
pub(in crate::engine) fn with_overhead(
    value: u64,
    key: &str,
    tags: &EntryTags,
    dependencies: Option<&Arc<Dependencies>>,
) -> u64 {
    let tags: usize = tags.names().map(|tag| TAG_OVERHEAD + tag.len()).sum();
    value.saturating_add(
        (ENTRY_OVERHEAD + key.len() + tags) as u64 + dependencies.map_or(0, |all| all.bytes()),
    )
}
