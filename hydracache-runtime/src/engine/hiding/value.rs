//! [`Value`]: the parts of a value that a write can reach, and the names under which to look for such writes.

use crate::dependency::{Dependencies, Kind};
use crate::entry::Entry;
use crate::key::tag::EntryTags;
use crate::key::zones::without_zones;
use crate::key::{Key, stored, without_version};

/// A value that is stored, or that a call expects.
#[derive(Clone, Copy)]
pub(super) struct Value<'a> {
    /// A thread-local hit lacks it.
    pub(super) key: Option<Key<'a>>,
    pub(super) tags: &'a EntryTags,
    /// What its loader has read.
    pub(super) inner: Option<&'a Dependencies>,
}

impl<'a> Value<'a> {
    #[inline]
    pub(super) fn of(key: Option<Key<'a>>, entry: &'a Entry) -> Self {
        Self { key, tags: &entry.tags, inner: entry.dependencies().map(|all| &**all) }
    }

    /// Whether `test` holds for the key, a tag or a dependency.
    pub(super) fn any_part(self, mut test: impl FnMut(Kind, &str) -> bool) -> bool {
        self.key.is_some_and(|key| test(Kind::Key, &without_version(key.as_str())))
            || self.tags.names().any(|tag| test(Kind::Tag, tag))
            || self.inner.is_some_and(|all| all.any(test))
    }
}

/// Whether `test` holds for a name that a target could have if it reaches this part of a value. `None` stands
/// for any name. Without `has_key_targets`, the names of keys are left out.
pub(super) fn any_target_name(
    kind: Kind,
    text: &str,
    has_key_targets: bool,
    mut test: impl FnMut(Option<&str>) -> bool,
) -> bool {
    match kind {
        Kind::Tag => test(Some(text)),
        Kind::Key | Kind::RewrittenKey if has_key_targets => {
            // A key is invalidated by itself, and by each of its prefixes that ends at a `:`. Of a long key
            // only the head is stored.
            let key = without_zones(text);
            let mut ends = key.match_indices(':').map(|(at, _)| at).chain([key.len()]);
            ends.any(|end| test(Some(&key[..end]))) || (stored::head_of(&key).is_some() && test(None))
        }
        Kind::Namespace if has_key_targets => test(Some(&without_version(text))),
        Kind::Key | Kind::RewrittenKey | Kind::Flush | Kind::Namespace => false,
        Kind::KeyPrefix | Kind::TagPrefix | Kind::AnyTag | Kind::Anything => test(None),
    }
}
