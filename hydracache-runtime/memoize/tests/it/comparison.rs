//! The `Eq` of a key runs under a lock. It may be slow, panic, or call the function.

use std::cell::Cell;
use std::hash::{Hash, Hasher};
use std::panic::{catch_unwind, resume_unwind};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use hydracache_memoize::memoize;

thread_local!(static IN_NEXT_EQ: Cell<Option<fn()>> = const { Cell::new(None) });

/// A key with a cheap `Hash`, and any code in its `Eq`.
#[derive(Clone, Eq)]
struct Hooked<T: Eq>(T);

impl<T: Eq> Hash for Hooked<T> {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl<T: Eq> PartialEq for Hooked<T> {
    fn eq(&self, other: &Self) -> bool {
        if let Some(hook) = IN_NEXT_EQ.take() {
            hook();
        }
        self.0 == other.0
    }
}

#[test]
fn a_slow_comparison_does_not_block_other_hits() {
    #[memoize]
    fn size(name: &str, document: &Hooked<Vec<u8>>) -> usize {
        name.len() + document.0.len()
    }
    fn call() -> usize {
        size("a", &Hooked(vec![0; 9]))
    }
    call();
    IN_NEXT_EQ.set(Some(|| {
        let (sender, receiver) = mpsc::channel();
        thread::spawn(move || sender.send(call()));
        assert_eq!(receiver.recv_timeout(Duration::from_secs(30)), Ok(10));
    }));
    assert_eq!((call(), size::stats().hits), (10, 2));
}

#[test]
fn a_comparison_may_panic_or_call_the_function() {
    #[memoize(audit = false)]
    fn length<T: Clone + Eq + Send + Sync + 'static>(name: &str, _other: Hooked<T>) -> usize {
        name.len()
    }
    fn check<T: Default + Clone + Eq + Send + Sync + 'static>() {
        let call = || length("ab", Hooked(T::default()));
        call();
        IN_NEXT_EQ.set(Some(|| resume_unwind(Box::new(()))));
        assert!(catch_unwind(call).is_err());
        IN_NEXT_EQ.set(Some(|| assert_eq!(length("ab", Hooked(T::default())), 2)));
        assert_eq!(call(), 2);
        assert_eq!(thread::spawn(call).join().ok(), Some(2));
    }
    // One for each kind of lock.
    check::<u8>();
    check::<Vec<u8>>();
    assert_eq!((length::stats().hits, length::stats().entries), (4, 2));
}

/// Hits of a string are counted without an atomic addition.
#[test]
fn concurrent_hits_of_one_string_are_all_counted() {
    #[memoize]
    fn length(text: &str) -> usize {
        text.len()
    }
    length("abc");
    thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(|| assert!((0..10_000).all(|_| length("abc") == 3)));
        }
    });
    assert_eq!((length::stats().hits, length::stats().loads), (80_000, 1));
}
