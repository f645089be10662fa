//! The attributes of the crates `cached` and `memoize` pass the same checks as our `#[memoize]`.

#![allow(dead_code, reason = "the `memoize` crate adds functions that few tests call")]

use std::cell::Cell;

use cached::Cached as _;

thread_local!(static RUNS: Cell<u32> = const { Cell::new(0) });

/// The body of the functions: returns how often it has run.
fn run(_id: u32) -> u32 {
    RUNS.set(RUNS.get() + 1);
    RUNS.get()
}

/// Puts each attribute on the function, and checks both.
macro_rules! pair {
    ($name:ident: $theirs:meta => memoize($($ours:tt)*), { $($function:tt)* }, $check:expr) => {
        #[test]
        fn $name() {
            {
                #[$theirs]
                $($function)*
                RUNS.set(0);
                assert!($check, "theirs");
            }
            {
                #[hydracache::memoize(crate = ::hydracache, $($ours)*)]
                $($function)*
                RUNS.set(0);
                assert!($check, "ours");
            }
        }
    };
}

/// Pairs on a plain function, with its results for the arguments 0, 0 and 10.
macro_rules! pairs {
    ($id:ident; $($name:ident: $theirs:meta => memoize $ours:tt, $results:expr;)*) => {$(
        pair! {
            $name: $theirs => memoize $ours,
            { fn get($id: u32) -> u32 { run($id) } },
            [0, 0, 10].map(get) == $results
        }
    )*};
}

pairs! {
    id;
    plain: cached::macros::cached() => memoize(), [1, 1, 2];
    sharded: cached::macros::concurrent_cached() => memoize(), [1, 1, 2];
    key: cached::macros::cached(key = "u32", convert = { id % 10 }) => memoize(key = id % 10), [1, 1, 1];
    by_key: cached::macros::cached(sync_writes = "by_key") => memoize(single_flight = true), [1, 1, 2];
    ignored: memoize::memoize(Ignore: id) => memoize(skip(id)), [1, 1, 1];
    shared: memoize::memoize(SharedCache) => memoize(), [1, 1, 2];
}

pair! {
    once: cached::macros::once() => memoize(),
    { fn get() -> u32 { run(0) } },
    [get(), get()] == [1, 1]
}

pair! {
    none: cached::macros::cached(cache_none = true) => memoize(),
    { fn get(id: u32) -> Option<u32> { run(id).checked_sub(2) } },
    [get(0), get(0)] == [None, None]
}

/// Whether the last of 1,000 keys is kept, and the first is not.
fn evicts(get: fn(u32) -> u32) -> bool {
    (0..1_000).for_each(|id| _ = get(id));
    [get(999), get(0)] == [1_000, 1_001]
}

pair! {
    max_size: cached::macros::cached(max_size = 100) => memoize(max_capacity = 100),
    { fn get(id: u32) -> u32 { run(id) } },
    evicts(get)
}

pair! {
    capacity: memoize::memoize(Capacity: 100) => memoize(max_capacity = 100),
    { fn get(id: u32) -> u32 { run(id) } },
    evicts(get)
}

#[test]
#[allow(clippy::unused_self, reason = "the receiver is what is tested")]
fn instances_share_their_entries() {
    struct Shop;

    impl Shop {
        #[cached::macros::cached(in_impl = true)]
        fn theirs(&self, id: u32) -> u32 {
            run(id)
        }

        #[hydracache::memoize(receiver = skip, crate = ::hydracache)]
        fn ours(&self, id: u32) -> u32 {
            run(id)
        }
    }

    RUNS.set(0);
    assert_eq!([Shop.theirs(1), Shop.theirs(1), Shop.ours(1), Shop.ours(1)], [1, 1, 2, 2]);
}

#[test]
fn the_body_is_called_directly_and_the_table_is_cleared() {
    macro_rules! check {
        ($attribute:meta, $uncached:expr, $clear:expr) => {{
            #[$attribute]
            fn get(id: u32) -> u32 {
                run(id)
            }
            RUNS.set(0);
            assert_eq!([get(1), $uncached, get(1)], [1, 2, 1]);
            $clear;
            assert_eq!(get(1), 3);
        }};
    }
    check!(cached::macros::cached, get_no_cache(1), GET.write().cache_clear());
    check!(memoize::memoize, memoized_original_get(1), memoized_flush_get());
    check!(hydracache::memoize(crate = ::hydracache), get::uncached(1), get::clear());
}
