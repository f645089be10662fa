//! The bytes that a new entry counts with, and whether it is too large.

use super::spec::EntrySpec;
use crate::base::error::{Error, ErrorKind};
use crate::base::sync::Arc;
use crate::dependency::Dependencies;
use crate::engine::Engine;
use crate::entry::{Depth, Unfinished};
use crate::key::tag::EntryTags;
use crate::key::{Key, without_arguments};

/// Estimated memory of an entry besides key, tags and value, in bytes. Used in caches bounded in bytes.
const ENTRY_OVERHEAD: usize = 240;

/// Estimated memory of a tag besides its name: 24 bytes, and an allocation for a long name.
const TAG_OVERHEAD: usize = 64;

impl Engine {
    /// Whether the entry of a key counts with its bytes, and not as one.
    #[inline]
    pub(crate) fn is_in_bytes(&self, key: Key<'_>) -> bool {
        let partitions = &self.memory.partitions;
        let in_bytes = self.config.in_bytes;
        // Most caches count no bytes anywhere, and are spared the search for the function of the key.
        if !in_bytes && !partitions.any_is_in_bytes() {
            return false;
        }
        match partitions.of(key) {
            Some(own) => own.size.is_in_bytes(),
            None => in_bytes,
        }
    }

    /// The bytes of a new entry. Fails if its value cannot be weighed, or if it is larger than its function
    /// or its cache allows.
    #[inline(never)]
    pub(super) fn weigh(&self, key: Key<'_>, new: &Unfinished, spec: &EntrySpec) -> Result<u32, Error> {
        let own_size = self.memory.partitions.of(key).map(|own| own.size.weight());
        let key = key.as_str();
        let value = match spec.settings.weight {
            Some(weight) => u64::from(weight),
            None => new.content().weigh(Depth::ALL).map_err(|error| error.about(key))? as u64,
        };
        let weight = Self::with_overhead(value, key, &spec.tags, spec.dependencies.as_ref());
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
            None => (format!("the cache `{}`", self.config.name), "`max_bytes` or `max_entry_bytes`"),
        };
        let message = format!(
            "the entry `{}` needs {weight} bytes, but {who} accepts at most {limit} bytes per entry; raise \
                 {options}",
            without_arguments(key),
        );
        Err(Error::new(ErrorKind::TooLarge, message))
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

    /// The largest weight of an entry in the common store. `max_entry_bytes` is about the value, so the bytes
    /// of its `dependencies` come on top.
    fn max_entry_weight(&self, dependencies: u64) -> u64 {
        let store = self.memory.common().max_entry_weight();
        self.config.max_entry_bytes.map_or(store, |limit| store.min(limit.saturating_add(dependencies)))
    }
}
