//! Invalidating keys, tags, namespaces and the whole cache.

use super::HydraCache;
use crate::engine::targets_of_tag;
use crate::engine::{Initiator, WriteKind};
use crate::invalidation::CacheInvalidation;
use crate::invalidation::receipt::WriteReceipt;
use crate::key::{KeyBuf, whole_segments};

/// # Invalidate
impl HydraCache {
    /// Expires a key now. Returns `true` if the key held a value that a read would have returned.
    ///
    /// Reads find nothing, and the next load runs. Unlike after [`remove`](Self::remove), calls with a stale
    /// window (see [`RefreshOptions`](crate::RefreshOptions)) may still return the value.
    #[track_caller]
    pub fn expire_key(&self, key: impl AsRef<str>) -> WriteReceipt<bool> {
        self.ops().expire(key.as_ref().into(), Initiator::here())
    }

    /// Invalidates every entry with at least one of `tags`.
    ///
    /// Returns the first error. The other tags are invalidated even after an error.
    #[track_caller]
    pub fn invalidate_tags<I>(&self, tags: I) -> WriteReceipt
    where
        I: IntoIterator,
        I::Item: AsRef<str>,
    {
        let mut all = smallvec::SmallVec::<_, 2>::new();
        for tag in tags {
            all.extend(targets_of_tag(tag.as_ref()));
        }
        self.engine.writer().invalidate_all(&all, Initiator::here())
    }

    /// Invalidates every entry of the typed view of `namespace`, in constant time.
    ///
    /// An entry that was stored through the raw key `namespace:..` disappears from the view too, but raw
    /// reads still return it. To remove those as well, use [`invalidate_prefix`](Self::invalidate_prefix).
    /// That takes the escaped form: `a%3A%3Ab` for the namespace `a::b`.
    #[track_caller]
    pub fn invalidate_namespace(&self, namespace: impl AsRef<str>) -> WriteReceipt {
        let mut escaped = KeyBuf::new();
        escaped.push_segment(namespace.as_ref());
        self.engine.writer().clear(escaped.as_str(), Initiator::here())
    }

    /// Removes every key that begins with the segments of `prefix`. Returns the number of removed entries.
    ///
    /// Segments are the parts of a key between `:`. A prefix consists of whole segments: `user:1` removes
    /// `user:1` and `user:1:posts`, but not `user:10`. A `:` at the end changes nothing: `user:` means the
    /// same as `user`. Running loads of such keys will not be stored.
    ///
    /// Visits every entry: O(entries + loads). To invalidate in constant time, use a tag or a namespace.
    #[track_caller]
    pub fn invalidate_prefix(&self, prefix: impl AsRef<str>) -> WriteReceipt<u64> {
        self.invalidate_prefix_by(prefix.as_ref(), Initiator::here())
    }

    pub(crate) fn invalidate_prefix_by(&self, prefix: &str, by: Initiator<'_>) -> WriteReceipt<u64> {
        // A `:` at the end is removed, so that a prefix has one form in a frame.
        let prefix = whole_segments(prefix);
        let remove = || Ok(self.engine.writer().invalidate_prefix(prefix, by));
        self.engine
            .writer()
            .write(WriteKind::SourceChanged, remove, || CacheInvalidation::Prefix(prefix.to_owned()))
    }
}
