//! The entries whose changes a change feed is known to miss.
//!
//! Such an entry is never valid, and neither is one that was made of it. So each call loads.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::base::ids::next_id;
use crate::base::sync::{Arc, PlainMutex};
use crate::event::Counters;
use crate::key::tag::{EntryTags, Reserved, in_db};

/// What a feed misses.
#[derive(Debug)]
pub(crate) enum Missed {
    /// The tags with these [names](name_of).
    Tags(Vec<String>),
    /// Any tag may be among the missed ones.
    AnyTag,
    /// The values of a function, unless its loads read other cached values. The feed may reach it through
    /// those.
    Function { namespace: &'static str, counters: Arc<Counters> },
}

impl Missed {
    fn has_tag(&self, tag: &str) -> bool {
        match self {
            Self::Tags(names) => names.iter().any(|name| name == name_of(tag)),
            Self::AnyTag => true,
            Self::Function { .. } => false,
        }
    }

    fn has_namespace(&self, asked: &str) -> bool {
        let Self::Function { namespace, counters } = self else { return false };
        *namespace == asked && counters.loaded_values.any_is_made_of_others() != Some(true)
    }
}

/// All that the feeds of one cache miss.
#[derive(Debug, Default)]
pub(crate) struct Unfollowed {
    /// Whether `all` has an element. Loads test this flag, and usually need no lock.
    exist: AtomicBool,
    all: PlainMutex<Vec<(u64, Missed)>>,
}

impl Unfollowed {
    /// Returns the number for [`remove`](Self::remove).
    pub(crate) fn add(&self, missed: Missed) -> u64 {
        let number = next_id();
        let mut all = self.all.lock();
        all.push((number, missed));
        self.exist.store(true, Ordering::Release);
        number
    }

    pub(crate) fn remove(&self, number: u64) {
        let mut all = self.all.lock();
        all.retain(|(known, _)| *known != number);
        self.exist.store(!all.is_empty(), Ordering::Release);
    }

    #[inline]
    pub(crate) fn exist(&self) -> bool {
        self.exist.load(Ordering::Acquire)
    }

    /// Whether a feed misses the changes of an entry with these tags.
    #[inline]
    pub(crate) fn includes(&self, tags: &EntryTags) -> bool {
        self.exist() && self.includes_entry(tags)
    }

    #[cold]
    fn includes_entry(&self, tags: &EntryTags) -> bool {
        self.has_namespace(tags.namespace_name()) || tags.names().any(|tag| self.has_tag(tag))
    }

    pub(crate) fn has_tag(&self, tag: &str) -> bool {
        self.all.lock().iter().any(|(_, missed)| missed.has_tag(tag))
    }

    pub(crate) fn has_namespace(&self, namespace: &str) -> bool {
        self.all.lock().iter().any(|(_, missed)| missed.has_namespace(namespace))
    }

    /// Whether a feed misses any tag at all.
    pub(crate) fn has_tags(&self) -> bool {
        self.exist() && self.all.lock().iter().any(|(_, missed)| !matches!(missed, Missed::Function { .. }))
    }
}

/// What the tags of all rows of a table have in common: `user` for `user:7`, and `db:shop:user` for its form
/// in a `DbCache`. A tag that the cache adds has no id, and is its own name.
pub(crate) fn name_of(tag: &str) -> &str {
    if Reserved::of(tag).is_some_and(|kind| kind != Reserved::Query) {
        return tag;
    }
    let own = in_db(tag).unwrap_or(tag);
    let after_name = own.find(':').map_or(0, |at| own.len() - at);
    &tag[..tag.len() - after_name]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_ends_before_the_id() {
        for (tag, name) in [
            ("users", "users"),
            ("user:7:posts", "user"),
            ("db:shop:user:7", "db:shop:user"),
            ("db:%*:user:7", "db:%*:user"),
            ("db:%*:%row:user", "db:%*:%row:user"),
            ("db:shop:%list:users", "db:shop:%list:users"),
        ] {
            assert_eq!(name_of(tag), name);
        }
    }
}
