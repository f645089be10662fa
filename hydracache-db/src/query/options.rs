//! The cache options of a query: name, tags, times.

use std::any::Any;
use std::borrow::Cow;

use hydracache_runtime::db_support::{
    EntryOverrides, ValueHook, has_shown_rows, other_collections, shown_tags,
};
use hydracache_runtime::{CacheEntity, CacheOptions, CacheValue, RefreshOptions, Tag, TagSet};

use crate::cache::DbCache;

/// Returns the tags of a value, or `None` if the value has another type than expected.
type ValueTags = fn(&dyn Any) -> Option<TagSet>;

/// Returns the tags of the rows inside an entity or a list of entities.
type ShownTags = fn(&dyn Any) -> Vec<Tag>;

/// The cache options of a query. They are independent of a cache, so policies can be built before one exists.
#[derive(Debug, Clone, Default)]
pub(crate) struct QueryOptions {
    pub(crate) name: Option<Cow<'static, str>>,
    /// Tags in the namespace of the cache that runs the query.
    pub(crate) tags: Vec<Tag>,
    /// Collections of the result. A write of any of their entities invalidates the result if it is a list.
    pub(crate) collections: Vec<String>,
    /// Times, and tags outside the namespace.
    pub(crate) options: CacheOptions,
    /// Boxed, because queries are moved often and few have it.
    pub(crate) refresh: Option<Box<RefreshOptions>>,
    value_tags: Option<ValueTags>,
    shown_tags: Option<ShownTags>,
    /// The row is not found by its id. So no tag of the query says which insert ends its absence.
    pub(crate) is_found_by_column: bool,
}

impl QueryOptions {
    /// Adds the tags that values of type `E` declare themselves.
    ///
    /// They are read from the loaded value. So a row that was found by name is still invalidated with its id,
    /// and with the tenant it belongs to.
    pub(crate) fn tagged_by<E: CacheEntity + 'static>(&mut self) {
        self.value_tags = Some(|value| value.downcast_ref::<E>().map(E::cache_tags));
        self.shows_rows_of::<E>();
        for collection in other_collections(E::ENTITY, E::COLLECTION) {
            self.tags.push(collection.as_str().into());
            self.collections.push(collection);
        }
    }

    /// Adds the tags of the rows inside each `E`, if it has such fields. They are outside the namespace, so
    /// any writer reaches them.
    pub(crate) fn shows_rows_of<E: CacheEntity + 'static>(&mut self) {
        if has_shown_rows::<E>() {
            self.shown_tags = Some(|value| match value.downcast_ref::<Vec<E>>() {
                Some(list) => shown_tags(list.iter()),
                None => shown_tags(value.downcast_ref::<E>().into_iter()),
            });
        }
    }

    /// The entry settings that depend on a loaded list. `None` unless its entities have rows inside.
    pub(crate) fn list_hook<T: CacheValue>(&self) -> Option<ValueHook> {
        let shown_tags = self.shown_tags?;
        Some(ValueHook::of(move |list: &Vec<T>, overrides: &mut EntryOverrides| {
            overrides.tags(shown_tags(list));
        }))
    }

    /// Changes the times, or the tags outside the namespace.
    pub(crate) fn change(&mut self, change: impl FnOnce(CacheOptions) -> CacheOptions) {
        self.options = change(std::mem::take(&mut self.options));
    }

    /// The options as the cache expects them, with the tags in the namespace of `db`.
    pub(crate) fn options_in(&self, db: &DbCache) -> CacheOptions {
        self.options.clone().or_lag(db.lag()).tags(self.tags.iter().flat_map(|tag| db.entry_tags(tag)))
    }

    /// The entry settings that depend on the loaded row: its own tags, and whether it exists.
    pub(crate) fn row_hook<T: CacheValue>(&self, db: &DbCache) -> ValueHook {
        let (value_tags, db) = (self.value_tags, db.clone());
        let shown_tags = self.shown_tags;
        ValueHook::of(move |row: &Option<T>, overrides: &mut EntryOverrides| {
            overrides.none(row.is_none());
            let tags = row.as_ref().zip(value_tags).and_then(|(value, value_tags)| value_tags(value));
            if let Some(tags) = tags {
                overrides.tags(tags.into_iter().flat_map(|tag| db.entry_tags(&tag)));
            }
            if let Some((row, shown_tags)) = row.as_ref().zip(shown_tags) {
                overrides.tags(shown_tags(row));
            }
        })
        .tagging(self.is_found_by_column)
    }
}

/// Generates the methods that set [`QueryOptions`], for each type that has them.
macro_rules! query_options_methods {
    () => {
        /// Sets the name that errors and logs show for the query. The default is the name of the method that
        /// runs it.
        pub fn with_name(mut self, name: impl Into<std::borrow::Cow<'static, str>>) -> Self {
            self.query_options_mut().name = Some(name.into());
            self
        }

        /// Adds a tag in the namespace.
        pub fn tag(mut self, tag: impl Into<hydracache_runtime::Tag>) -> Self {
            self.query_options_mut().tags.push(tag.into());
            self
        }

        /// Adds several tags in the namespace.
        pub fn tags<I>(mut self, tags: I) -> Self
        where
            I: IntoIterator,
            I::Item: Into<hydracache_runtime::Tag>,
        {
            self.query_options_mut().tags.extend(tags.into_iter().map(Into::into));
            self
        }

        /// Adds the tags of a [`TagSet`](hydracache_runtime::TagSet) in the namespace.
        pub fn tag_set(self, tags: hydracache_runtime::TagSet) -> Self {
            self.tags(tags)
        }

        /// Makes the result part of a collection: invalidating the collection invalidates it. If the result
        /// is a list, so does every write of an entity of the collection.
        pub fn collection_tag(mut self, name: &str) -> Self {
            self.query_options_mut().collections.push(name.to_owned());
            self.tag(name)
        }

        /// Adds a tag outside the namespace, which the invalidations of other `DbCache`s reach too.
        pub fn global_tag(mut self, tag: impl Into<hydracache_runtime::Tag>) -> Self {
            self.query_options_mut().change(|options| options.tag(tag));
            self
        }

        /// Sets the time to live, counted from the start of the load. The default is that of the cache. Zero
        /// stores nothing.
        pub fn ttl(mut self, ttl: std::time::Duration) -> Self {
            self.query_options_mut().change(|options| options.ttl(ttl));
            self
        }

        /// Keeps the result until it is invalidated or evicted, even if the cache has a default time to live.
        pub fn no_ttl(mut self) -> Self {
            self.query_options_mut().change(|options| options.no_ttl());
            self
        }

        /// Sets the time to live of negative entries, which record that a row does not exist. The default is
        /// the time to live of existing rows.
        pub fn none_ttl(mut self, ttl: std::time::Duration) -> Self {
            self.query_options_mut().change(|options| options.none_ttl(ttl));
            self
        }

        /// Disables negative caching: a row that does not exist is looked up again by each read.
        pub fn skip_none(mut self) -> Self {
            self.query_options_mut().change(|options| options.skip_none());
            self
        }

        /// Shortens the time to live of each entry by a random part, up to this percentage (at most 50).
        /// Entries that were loaded together then expire at different times.
        pub fn jitter(mut self, percent: u8) -> Self {
            self.query_options_mut().change(|options| options.jitter(percent));
            self
        }

        /// Says how long a write may be missing in the source of this query. The default is that of
        /// [`with_replica_lag`](crate::DbCache::with_replica_lag).
        pub fn lag(mut self, lag: std::time::Duration) -> Self {
            self.query_options_mut().change(|options| options.lag(lag));
            self
        }

        /// Lets the query finish and fill the cache if its caller is dropped. It keeps its connection
        /// meanwhile. A read on a connection that the caller lends always ends with its caller.
        pub fn adopt(mut self) -> Self {
            self.query_options_mut().change(hydracache_runtime::CacheOptions::adopt);
            self
        }

        /// Sets when the result is refreshed, when stale results may be returned, and how long a load may
        /// take.
        pub fn refresh_policy(mut self, refresh: $crate::RefreshPolicy) -> Self {
            self.query_options_mut().refresh = Some(Box::new(refresh));
            self
        }
    };
}

/// Generates the constructors with typical settings, for each type that is a policy.
macro_rules! preset_methods {
    () => {
        /// A policy with the default times of the cache.
        pub fn new() -> Self {
            Self::default()
        }

        /// A policy with a name for errors and logs, and the default times of the cache.
        pub fn named(name: impl Into<std::borrow::Cow<'static, str>>) -> Self {
            Self::new().with_name(name)
        }

        /// A time to live of 30 seconds, for data that is read in bursts.
        pub fn short_lived() -> Self {
            Self::new().ttl(std::time::Duration::from_secs(30))
        }

        /// A time to live of 5 minutes, for data that rarely changes and is invalidated when it does.
        pub fn read_mostly() -> Self {
            Self::new().ttl(std::time::Duration::from_secs(300))
        }

        /// A time to live of 5 minutes, for single entities.
        pub fn per_entity() -> Self {
            Self::new().ttl(std::time::Duration::from_secs(300))
        }

        /// No time to live: entries stay until they are invalidated or evicted.
        pub fn no_ttl_explicit_invalidation() -> Self {
            Self::new().no_ttl()
        }

        /// A time to live of 30 seconds, for negative caching of rows that often do not exist.
        pub fn negative_cache() -> Self {
            Self::new().ttl(std::time::Duration::from_secs(30))
        }
    };
}

pub(crate) use {preset_methods, query_options_methods};
