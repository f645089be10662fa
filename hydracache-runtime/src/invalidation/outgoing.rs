//! Invalidations as other processes get them: with strings that all releases accept and interpret alike.

use std::borrow::Cow;

use super::CacheInvalidation;
use crate::key::tag;
use crate::key::zones::without_zones;
use crate::key::{STORED_KEY_BYTES, Writer, check_key, stored, whole_segments};

impl CacheInvalidation {
    /// The same invalidation with stored forms and without time zones, or a wider one. A string over the
    /// limits stays as it is, and is refused where it arrives.
    pub(crate) fn outgoing(self) -> Self {
        self.changed_for_others().unwrap_or(self)
    }

    /// As [`outgoing`](Self::outgoing). `None` if nothing changes.
    pub(crate) fn changed_for_others(&self) -> Option<Self> {
        match self {
            Self::Key(key) => with_key(key, Self::Key),
            Self::Expire(key) => with_key(key, Self::Expire),
            Self::Prefix(prefix) => with_key(whole_segments(prefix), Self::Prefix),
            // A namespace is found by its whole name, but it is also the prefix of its keys.
            Self::Namespace(name) if name.len() > STORED_KEY_BYTES => with_key(name, Self::Prefix),
            Self::Tag(text) if !tag::forms::is_simple(text) && tag::check_text(text).is_ok() => {
                Some(Self::Tag(tag::forms::stored(text).into_owned()))
            }
            Self::Batch(all) if all.iter().any(|one| one.changed_for_others().is_some()) => {
                Some(Self::Batch(all.iter().cloned().map(Self::outgoing).collect()))
            }
            _ => None,
        }
    }

    /// What else an invalidation of a caller means. Its key may be a stored form, or a key that imitates one.
    pub(crate) fn of_imitation(&self) -> Option<Self> {
        let own = |key| stored::looks_stored(key).then(|| stored::of_caller(key).into_owned());
        match self {
            Self::Key(key) => own(key).map(Self::Key),
            Self::Expire(key) => own(key).map(Self::Expire),
            _ => None,
        }
    }
}

fn with_key(text: &str, kind: fn(String) -> CacheInvalidation) -> Option<CacheInvalidation> {
    check_key(text, Writer::Cache).ok()?;
    let stored = stored::of(text);
    let instants = without_zones(&stored);
    if instants.len() > STORED_KEY_BYTES {
        // Only the digits of its version make it too long, so it has no shorter form.
        return instants.split(':').next().map(|function| CacheInvalidation::Prefix(function.to_owned()));
    }
    (instants != text).then(|| kind(Cow::into_owned(instants)))
}
