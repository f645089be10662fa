//! Calls from awkward places: the traits of keys and values, and a thread that exits.

use std::hash::{Hash, Hasher};
use std::thread;

use hydracache_memoize::memoize;

use crate::panic_message;

/// Calls the function that stores it from each of its traits.
#[derive(Eq)]
struct Nosy(u32);

impl Nosy {
    fn number(&self) -> u32 {
        if self.0 > 0 {
            assert_eq!(same(&Self(0)).0, 0);
        }
        self.0
    }
}

impl Hash for Nosy {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.number().hash(hasher);
    }
}

impl PartialEq for Nosy {
    fn eq(&self, other: &Self) -> bool {
        self.number() == other.0
    }
}

impl Clone for Nosy {
    fn clone(&self) -> Self {
        Self(self.number())
    }
}

impl Drop for Nosy {
    fn drop(&mut self) {
        self.number();
    }
}

#[memoize(max_capacity = 4, single_flight = true)]
fn same(nosy: &Nosy) -> Nosy {
    Nosy(nosy.0)
}

#[test]
fn the_traits_of_keys_and_values_may_call_the_function() {
    thread::scope(|scope| {
        for _ in 0..3 {
            scope.spawn(|| {
                for n in (0..500).map(|step| step / 2 % 9) {
                    assert_eq!(same(&Nosy(n)).0, n);
                }
                same::clear();
            });
        }
    });
}

#[test]
fn a_value_that_shrinking_drops_may_start_a_recursion() {
    #[derive(Clone)]
    struct Depth(u32);
    impl Drop for Depth {
        fn drop(&mut self) {
            if self.0 == 50 {
                depth(fastrand::u64(..), 2);
            }
        }
    }
    #[memoize]
    fn depth(job: u64, n: u32) -> Depth {
        Depth(if n == 0 { 0 } else { depth(job, n - 1).0 + 1 })
    }
    fastrand::seed(1);
    for job in 0..120 {
        assert_eq!(depth(job, 100).0, 100);
    }
    assert!(depth::stats().evictions > 0);
}

#[test]
fn a_clear_under_the_lock_panics_and_leaves_the_function_usable() {
    struct Clearing(bool);
    impl Clone for Clearing {
        fn clone(&self) -> Self {
            if self.0 {
                value::clear();
            }
            Self(true)
        }
    }
    #[memoize]
    fn value() -> Clearing {
        Clearing(false)
    }
    value();
    assert!(panic_message(value).contains("`it::reentry::value` cannot be cleared from"));
    value::clear();
    value();
    assert_eq!((value::stats().loads, value::stats().entries), (2, 1));
}

#[test]
fn a_thread_may_call_while_it_exits() {
    #[memoize(single_flight = true)]
    fn count(n: u8) -> u8 {
        if n == 0 { 0 } else { count(n - 1) + 1 }
    }
    struct Last;
    impl Drop for Last {
        fn drop(&mut self) {
            count(9);
        }
    }
    thread_local!(static LAST: Last = const { Last });
    thread::spawn(|| LAST.with(|_| count(3))).join().unwrap();
    assert_eq!(count::stats().loads, 10);
}
