//! The cache options of a query: name, tags, times.

use std::borrow::Cow;

use hydracache_runtime::{CacheOptions, RefreshOptions};

use super::tags::{LoadedType, QueryTags, Rows};
use crate::cache::DbCache;

/// The cache options of a query. They are independent of a cache, so policies can be built before one exists.
#[derive(Debug, Clone, Default)]
pub(crate) struct QueryOptions {
    pub(crate) name: Option<Cow<'static, str>>,
    /// They belong to the namespace of the cache that runs the query.
    pub(crate) tags: QueryTags,
    /// Times, and tags outside the namespace.
    pub(crate) options: CacheOptions,
    /// Boxed, because queries are moved often and few have it.
    pub(crate) refresh: Option<Box<RefreshOptions>>,
}

impl QueryOptions {
    /// The name for errors. `operation` is the method that runs the query.
    pub(super) fn name_or(&self, operation: &'static str) -> Cow<'static, str> {
        self.name.clone().unwrap_or(Cow::Borrowed(operation))
    }

    /// Changes the times, or the tags outside the namespace.
    pub(crate) fn change(&mut self, change: impl FnOnce(CacheOptions) -> CacheOptions) {
        self.options = change(std::mem::take(&mut self.options));
    }

    /// The options as the cache expects them for rows of this type, with the tags in the namespace of `db`.
    pub(super) fn options_in(&self, db: &DbCache, loaded: LoadedType, rows: Rows) -> CacheOptions {
        let tags = self.tags.of_query(loaded, rows);
        self.options.clone().or_lag(db.lag()).tags(tags.iter().flat_map(|tag| db.entry_tags(tag)))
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

        /// Adds a tag in the namespace. With the tag of a collection, such as `users`, the write of any user
        /// invalidates the result.
        pub fn tag(mut self, tag: impl Into<hydracache_runtime::Tag>) -> Self {
            self.query_options_mut().tags.tags.push(tag.into());
            self
        }

        /// Adds several tags in the namespace.
        pub fn tags<I>(mut self, tags: I) -> Self
        where
            I: IntoIterator,
            I::Item: Into<hydracache_runtime::Tag>,
        {
            self.query_options_mut().tags.tags.extend(tags.into_iter().map(Into::into));
            self
        }

        /// Adds the tags of a [`TagSet`](hydracache_runtime::TagSet) in the namespace.
        pub fn tag_set(self, tags: hydracache_runtime::TagSet) -> Self {
            self.tags(tags)
        }

        /// Makes the result part of a collection: invalidating the collection invalidates it. So does
        /// every write of an entity of the collection, unless the query is a lookup by id or has `only`.
        pub fn collection_tag(mut self, name: &str) -> Self {
            self.query_options_mut().tags.collections.push(name.into());
            self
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

/// Generates `only`. A query of SeaORM lacks it, because its tags come from its statement.
macro_rules! only_method {
    () => {
        /// Promises that no other row changes the result than those that it contains, and those whose writes
        /// invalidate one of these tags. It is the option `only` of `#[cached]`.
        ///
        /// | query | promise |
        /// |---|---|
        /// | a list of one parent | `only([Tag::entity("users_of", team)])`. Each insert must invalidate that tag |
        /// | a row by a unique column, or by its id with a list inside | `only([])` |
        ///
        /// The query must know its entity, from `for_collection`, `for_entity` or `tagged_by`. Otherwise the
        /// cache cannot see the rows: `only([])` has no effect, and with tags, each write of a row must
        /// invalidate one of them.
        pub fn only(mut self, tags: impl IntoIterator<Item = hydracache_runtime::Tag>) -> Self {
            self.query_options_mut().tags.only.get_or_insert_default().extend(tags);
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

pub(crate) use {only_method, preset_methods, query_options_methods};
