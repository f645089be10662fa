//! The columns of the table: the same functions with each library.

use std::cell::Cell;
use std::sync::Arc;

pub(super) const MEMOIZE: &str = "`#[memoize]`";
pub(super) const PLAIN_CACHED: &str = "`cached`";

pub(super) const LIBRARIES: [Library; 6] = [
    our_memoize::LIBRARY,
    our_cached::LIBRARY,
    of_cached::LIBRARY,
    of_memoize::LIBRARY,
    of_quick_cache::LIBRARY,
    of_moka::LIBRARY,
];

thread_local! {
    /// How often a body has run.
    pub(super) static LOADS: Cell<usize> = const { Cell::new(0) };
}

pub(super) struct Library {
    pub(super) name: &'static str,
    pub(super) number: fn(u64) -> u64,
    pub(super) string: fn(&str) -> u64,
    pub(super) query: fn(&Query) -> u64,
    pub(super) shared: fn(u64) -> Arc<u64>,
    /// Has room for 300,000 entries.
    pub(super) large: fn(u64) -> u64,
    /// Has room for 1,024 entries.
    pub(super) bounded: fn(u64) -> u64,
    pub(super) paths: fn(u32, u32) -> u64,
}

#[derive(Clone, PartialEq, Eq, Hash, hydracache::KeySegment)]
pub(super) struct Query {
    pub(super) shop: u32,
    pub(super) page: u16,
    pub(super) is_exact: bool,
    pub(super) limit: Option<u64>,
    pub(super) text: String,
}

pub(super) fn load(value: u64) -> u64 {
    LOADS.set(LOADS.get() + 1);
    value
}

fn count_paths(x: u32, y: u32, paths: impl Fn(u32, u32) -> u64) -> u64 {
    load(if x == 0 || y == 0 { 1 } else { paths(x - 1, y).wrapping_add(paths(x, y - 1)) })
}

/// The functions of a library with an attribute. `$pass` turns a reference into the argument that it takes.
macro_rules! with_attributes {
    (
        $module:ident, $name:expr, #[$plain:meta] #[$large:meta] #[$bounded:meta],
        strings: ($($string:tt)+), queries: ($($query:tt)+), $pass:path
    ) => {
        #[allow(dead_code, reason = "`memoize` adds functions that no line calls")]
        mod $module {
            use std::sync::Arc;

            use super::{Library, Query, count_paths, load};

            pub(super) const LIBRARY: Library = Library {
                name: $name,
                number,
                string: |key| string($pass(key)),
                query: |key| query($pass(key)),
                shared,
                large,
                bounded,
                paths,
            };

            #[$plain]
            fn number(id: u64) -> u64 {
                load(id)
            }

            #[$plain]
            fn string(text: $($string)+) -> u64 {
                load(text.len() as u64)
            }

            #[$plain]
            fn query(wanted: $($query)+) -> u64 {
                load(wanted.shop.into())
            }

            #[$plain]
            fn shared(id: u64) -> Arc<u64> {
                Arc::new(load(id))
            }

            #[$large]
            fn large(id: u64) -> u64 {
                load(id)
            }

            #[$bounded]
            fn bounded(id: u64) -> u64 {
                load(id)
            }

            #[$plain]
            fn paths(x: u32, y: u32) -> u64 {
                count_paths(x, y, paths)
            }
        }
    };
}

with_attributes! {
    our_memoize, super::MEMOIZE,
    #[hydracache::memoize(crate = ::hydracache)]
    #[hydracache::memoize(crate = ::hydracache, max_capacity = "unlimited")]
    #[hydracache::memoize(crate = ::hydracache, max_capacity = 1_024)],
    strings: (&str), queries: (&Query), std::convert::identity
}

with_attributes! {
    our_cached, "`#[cached]`",
    #[hydracache::cached(crate = ::hydracache)]
    #[hydracache::cached(crate = ::hydracache, max_capacity = "unlimited")]
    #[hydracache::cached(crate = ::hydracache, max_capacity = 1_024)],
    strings: (&str), queries: (&Query), std::convert::identity
}

with_attributes! {
    of_cached, super::PLAIN_CACHED,
    #[::cached::macros::cached]
    #[::cached::macros::cached]
    #[::cached::macros::cached(max_size = 1_024)],
    strings: (&str), queries: (&Query), std::convert::identity
}

// `memoize` takes no references, so its callers must clone.
with_attributes! {
    of_memoize, "`memoize`",
    #[::memoize::memoize]
    #[::memoize::memoize]
    #[::memoize::memoize(Capacity: 1_024)],
    strings: (String), queries: (Query), ToOwned::to_owned
}

/// Looks the key up in a static cache, and stores the body's value after a miss.
macro_rules! through {
    ($cache:ty, $capacity:expr, $key:expr, $body:expr) => {{
        static CACHE: LazyLock<$cache> = LazyLock::new(|| <$cache>::new($capacity));
        let key = $key;
        CACHE.get(key).unwrap_or_else(|| {
            let value = $body;
            CACHE.insert(ToOwned::to_owned(key), Clone::clone(&value));
            value
        })
    }};
}

/// The functions of a library without an attribute. No line stores 1,000,000 entries.
macro_rules! with_get_and_insert {
    ($module:ident, $name:expr, $cache:path) => {
        mod $module {
            use std::sync::{Arc, LazyLock};

            use $cache as Cache;

            use super::{Library, Query, count_paths, load};

            pub(super) const LIBRARY: Library = Library {
                name: $name,
                number: |id| through!(Cache<u64, u64>, 1_000_000, &id, load(id)),
                string: |text| through!(Cache<String, u64>, 1_000_000, text, load(text.len() as u64)),
                query: |wanted| through!(Cache<Query, u64>, 1_000_000, wanted, load(wanted.shop.into())),
                shared: |id| through!(Cache<u64, Arc<u64>>, 1_000_000, &id, Arc::new(load(id))),
                large: |id| through!(Cache<u64, u64>, 1_000_000, &id, load(id)),
                bounded: |id| through!(Cache<u64, u64>, 1_024, &id, load(id)),
                paths,
            };

            fn paths(x: u32, y: u32) -> u64 {
                through!(Cache<(u32, u32), u64>, 1_000_000, &(x, y), count_paths(x, y, paths))
            }
        }
    };
}

with_get_and_insert!(of_quick_cache, "quick_cache", quick_cache::sync::Cache);
with_get_and_insert!(of_moka, "moka", moka::sync::Cache);
