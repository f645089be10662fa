//! Each attribute of the crate `cached` and ours pass the same check.

use std::cell::Cell;
use std::time::{Duration, Instant};

use hydracache::{Cached, Source};

use super::runtime;

thread_local!(static RUNS: Cell<u32> = const { Cell::new(0) });

/// The body of the cached functions: returns how often it has run.
fn run(_id: u32) -> u32 {
    RUNS.set(RUNS.get() + 1);
    RUNS.get()
}

/// Repeats a call until its value has expired. Their cache has no clock that a test can move.
fn after_expiry<T>(call: impl Fn() -> T) -> T {
    let start = Instant::now();
    loop {
        let value = call();
        if RUNS.get() > 1 {
            return value;
        }
        assert!(start.elapsed() < Duration::from_secs(30), "the value does not expire");
        std::thread::yield_now();
    }
}

/// Puts both attributes on the function, and checks each.
macro_rules! pair {
    ($name:ident: $theirs:ident $options:tt => cached($($ours:tt)*), { $($function:tt)* }, $check:expr) => {
        mod $name {
            use super::*;

            #[test]
            fn theirs() {
                #[cached::macros::$theirs $options]
                $($function)*
                RUNS.set(0);
                assert!($check);
            }

            #[hydracache::cached(crate = ::hydracache, $($ours)*)]
            $($function)*

            #[test]
            fn ours() {
                RUNS.set(0);
                runtime().sync_scope(|| assert!($check));
            }
        }
    };
}

/// Pairs on a plain function, with its results for the arguments 0, 0, 10 and 10.
macro_rules! pairs {
    ($id:ident; $($name:ident: $theirs:ident $options:tt => cached $ours:tt, $results:expr;)*) => {$(
        pair! {
            $name: $theirs $options => cached $ours,
            { fn get($id: u32) -> u32 { run($id) } },
            [0, 0, 10, 10].map(get) == $results
        }
    )*};
}

pairs! {
    id;
    concurrent: concurrent_cached(shards = 4) => cached(), [1, 1, 2, 2];
    one_value: once() => cached(max_capacity = 1, independent, key = "all", skip(id)), [1; 4];
    name: cached(name = "USERS") => cached(name = "users"), [1, 1, 2, 2];
    seconds: cached(ttl_secs = 60) => cached(ttl = "60s"), [1, 1, 2, 2];
    duration: cached(ttl = "Duration::from_secs(60)") => cached(ttl = Duration::from_secs(60)), [1, 1, 2, 2];
    idle: cached(ttl_secs = 60, refresh = true) => cached(idle = "60s"), [1, 1, 2, 2];
    convert: cached(key = "u32", convert = { id % 10 }) => cached(key = id % 10), [1; 4];
    by_key: cached(sync_writes = "by_key") => cached(hedge = false), [1, 1, 2, 2];
    unsynchronized: cached(sync_writes = false) => cached(single_flight = false), [1, 1, 2, 2];
    forced: cached(force_refresh = { id == 0 }) => cached(when = id != 0), [1, 2, 3, 3];
    alone: cached(companions = false) => cached(handle = none), [1, 1, 2, 2];
}

pair! {
    size: cached(max_size = 100) => cached(max_capacity = 100),
    { fn get(id: u32) -> u32 { run(id) } },
    get(0) == get(0) && (0..500).chain(0..500).map(get).max() >= Some(900)
}

pair! {
    skipped_none: cached(cache_none = false) => cached(none = "skip"),
    { fn get(id: u32) -> Option<u32> { run(id).checked_sub(2) } },
    [1, 1, 1].map(get) == [None, Some(0), Some(0)]
}

pair! {
    kept_none: cached(cache_none = true) => cached(none = "cache"),
    { fn get(id: u32) -> Option<u32> { run(id).checked_sub(2) } },
    [1, 1].map(get) == [None, None]
}

pair! {
    errors: cached(cache_err = true) => cached(errors = "60s"),
    { fn get(id: u32) -> Result<u32, u32> { Err(run(id)) } },
    [1, 1].map(get) == [Err(1), Err(1)]
}

pair! {
    stale: cached(ttl_millis = 250, result_fallback = true) => cached(ttl = "250ms", stale_on_error = "1h"),
    { fn get(id: u32) -> Result<u32, ()> { if run(id) == 1 { Ok(7) } else { Err(()) } } },
    after_expiry(|| get(1)) == Ok(7)
}

#[derive(Clone)]
struct Token {
    number: u32,
    left: Duration,
}

impl cached::Expires for Token {
    fn is_expired(&self) -> bool {
        self.left.is_zero()
    }
}

pair! {
    expires: cached(expires = true) => cached(memory_only, ttl = |token| token.left),
    { fn get(id: u32) -> Token { Token { number: run(id), left: Duration::from_secs(id.into()) } } },
    [0, 0, 60, 60].map(|id| get(id).number) == [1, 2, 3, 3]
}

#[test]
fn their_flag_and_companions() {
    #[cached::macros::cached(with_cached_flag = true)]
    fn get(id: u32) -> cached::Return<u32> {
        cached::Return::new(run(id))
    }
    RUNS.set(0);
    assert_eq!([1, 1].map(|id| get(id).was_cached()), [false, true]);
    assert_eq!([*get_prime_cache(1), *get_no_cache(1), *get(1)], [2, 3, 2]);
}

#[test]
fn our_source_and_handle() {
    #[hydracache::cached(crate = ::hydracache)]
    fn get(id: u32) -> Cached<u32> {
        run(id).into()
    }
    RUNS.set(0);
    runtime().sync_scope(|| {
        assert_eq!([1, 1].map(|id| get(id).source), [Source::Loaded, Source::Hit]);
        assert_eq!([get::refresh(1), get::uncached(1), get(1)].map(|found| found.value), [2, 3, 2]);
    });
}

struct Shop(u32);

impl Shop {
    #[cached::macros::cached(in_impl = true)]
    fn theirs(&self, id: u32) -> u32 {
        self.0 + id
    }
}

#[hydracache::cached_impl(crate = ::hydracache)]
impl Shop {
    #[cached(receiver = skip)]
    fn ours(&self, id: u32) -> u32 {
        self.0 + id
    }
}

#[test]
fn instances_share_their_entries() {
    let results = runtime().sync_scope(|| [Shop(1), Shop(2)].map(|shop| (shop.theirs(1), shop.ours(1))));
    assert_eq!(results, [(2, 2); 2]);
}
