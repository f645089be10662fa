//! Invalidations as other processes get them: with strings that all releases accept and interpret alike.

use std::borrow::Cow;

use super::CacheInvalidation;
use crate::key::definitions::has_memory_only;
use crate::key::tag;
use crate::key::zones::without_zones;
use crate::key::{STORED_KEY_BYTES, WrittenBy, check_key, secret, stored, whole_segments};

impl CacheInvalidation {
    /// This invalidation with stored forms and without time zones, or a wider one. A string over the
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

    /// An [`outgoing`](Self::outgoing) invalidation without the arguments of `memory_only` functions, for a
    /// bus or an outbox. `cache` is the id of its engine.
    pub(crate) fn concealed(self, cache: u64) -> Self {
        if !has_memory_only() {
            return self;
        }
        match self {
            Self::Key(key) => Self::Key(secret::concealed(cache, &key).unwrap_or(key)),
            Self::Expire(key) => Self::Expire(secret::concealed(cache, &key).unwrap_or(key)),
            // A digest has no prefixes, so the whole function is invalidated.
            Self::Prefix(mut prefix) if secret::has_secret(Some(cache), &prefix) => {
                prefix.truncate(prefix.find(':').unwrap_or(prefix.len()));
                Self::Prefix(prefix)
            }
            Self::Batch(all) => Self::Batch(all.into_iter().map(|one| one.concealed(cache)).collect()),
            other => other,
        }
    }

    /// The second meaning of a caller's key that looks like the stored form of a long key. `None` for others.
    ///
    /// The caller may mean that long key, or a key that only imitates the form and is itself stored under
    /// another one. This returns the invalidation of the imitation.
    pub(crate) fn of_imitation(&self) -> Option<Self> {
        match self {
            Self::Key(key) => stored_imitation(key).map(Self::Key),
            Self::Expire(key) => stored_imitation(key).map(Self::Expire),
            _ => None,
        }
    }
}

/// The form in which a key is stored if it imitates a stored form. `None` if it does not.
fn stored_imitation(key: &str) -> Option<String> {
    if stored::looks_stored(key) { Some(stored::of_caller(key).into_owned()) } else { None }
}

/// An invalidation of this `kind` for the stored form of `text`, without time zones. `None` if the text stays
/// as it is: it has that form already, or is no valid key.
fn with_key(text: &str, kind: fn(String) -> CacheInvalidation) -> Option<CacheInvalidation> {
    if check_key(text, WrittenBy::Cache).is_err() {
        return None;
    }
    let stored = stored::of(text);
    let instants = without_zones(&stored);
    if instants.len() > STORED_KEY_BYTES {
        // Only the digits of its version make the key too long, so it has no shorter form. The whole function
        // is invalidated instead.
        return instants.split(':').next().map(|function| CacheInvalidation::Prefix(function.to_owned()));
    }
    if instants == text { None } else { Some(kind(Cow::into_owned(instants))) }
}
