//! Other processes know the key of a `memory_only` function only by its digest, see `key/secret.rs`.

use crate::engine::Engine;
use crate::key::definitions::has_memory_only;
use crate::key::tag::EntryTags;
use crate::key::{Key, secret};

/// The digests of the secret keys of one cache.
#[derive(Clone, Copy)]
pub(crate) struct Digests<'a> {
    pub(in crate::engine) engine: &'a Engine,
}

impl Digests<'_> {
    /// Whether entries get the tags of their digests. A cache that hears of no other process is spared that.
    #[inline]
    pub(super) fn are_used(self) -> bool {
        self.engine.remote().is_some()
            && !self.engine.config.sharing.has_tier_that_hides_keys
            && has_memory_only()
    }

    /// The tag by which other processes invalidate this key. `None` if they name the key itself.
    #[inline]
    pub(crate) fn tag_of(self, key: Key<'_>) -> Option<String> {
        if self.are_used() { secret::tag_of(Some(self.engine.id), key.as_str()) } else { None }
    }

    /// Gives the entry of a key its [`tag_of`](Self::tag_of). A load calls it before it takes its
    /// read stamp.
    #[inline]
    pub(crate) fn add_tag(self, key: Key<'_>, tags: &mut EntryTags) {
        if let Some(tag) = self.tag_of(key) {
            // This cannot fail: the limit on tags leaves room for this one.
            let _ = tags.add(&[tag.into()]);
        }
    }
}
