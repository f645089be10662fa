//! Other processes know the key of a `memory_only` function only by its digest, see `key/secret.rs`.

use crate::dependency::Written;
use crate::engine::{Engine, Initiator, Scope};
use crate::event::Count;
use crate::key::definitions::has_memory_only;
use crate::key::tag::EntryTags;
use crate::key::{Key, secret};

impl Engine {
    /// Whether entries get the tags of their digests. A cache that hears of no other process is spared that.
    #[inline]
    fn uses_digests(&self) -> bool {
        self.remote().is_some() && !self.config.sharing.has_tier_that_hides_keys && has_memory_only()
    }

    /// The tag by which other processes invalidate this key. `None` if they name the key itself.
    #[inline]
    pub(crate) fn digest_tag(&self, key: Key<'_>) -> Option<String> {
        if self.uses_digests() { secret::tag_of(Some(self.id), key.as_str()) } else { None }
    }

    /// Gives the entry of a key its [`digest_tag`](Self::digest_tag). A load calls it before it takes its
    /// read stamp.
    #[inline]
    pub(crate) fn add_digest_tag(&self, key: Key<'_>, tags: &mut EntryTags) {
        if let Some(tag) = self.digest_tag(key) {
            // This cannot fail: the limit on tags leaves room for this one.
            let _ = tags.add(&[tag.into()]);
        }
    }

    /// Invalidates the key with this digest, or its whole function if the entries may lack their tags.
    #[cold]
    pub(super) fn remove_by_digest(&self, namespace: &str, tag: &str, by: Initiator<'_>) {
        if !self.uses_digests() || !secret::has_exact_digests(namespace) {
            return self.invalidate_namespace(namespace, by);
        }
        // This reaches the values that depend on any key of the function.
        let key = format!("{namespace}:{tag}");
        let _any_key = self.writing(Written::Key(key.as_str().into()));
        let _tag = self.writing(Written::Tag(tag));
        self.end_tag(tag);
        self.tally.direct.increment(Count::KeyInvalidation);
        self.record_invalidation(Scope::Tag, tag.into(), None, by);
    }
}
