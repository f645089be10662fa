//! The search for hidden rows must not harm a program that never prints its values.

use std::fmt::{self, Debug};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use hydracache::prelude::*;

/// Each level prints this text before the next level.
#[derive(Clone)]
struct Cycle(&'static str, &'static AtomicUsize);

impl Debug for Cycle {
    #[expect(clippy::recursive_format_impl, reason = "the search must end this recursion")]
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.1.fetch_add(1, Ordering::SeqCst);
        write!(f, "{}{self:?})", self.0)
    }
}

#[hydracache::test(audit = false)]
async fn a_cycle_is_left_early_with_or_without_brackets() {
    static LEVELS: AtomicUsize = AtomicUsize::new(0);
    #[cached]
    fn with_brackets() -> Cycle {
        Cycle("Node(", &LEVELS)
    }
    #[cached]
    fn without_brackets() -> Cycle {
        Cycle("node -> ", &LEVELS)
    }
    assert_eq!([with_brackets().0, without_brackets().0], ["Node(", "node -> "]);
    assert!(LEVELS.load(Ordering::SeqCst) < 10_000);
}

/// A sum with this many terms, which reaches its deepest level before it prints anything.
#[derive(Clone)]
struct Sum(u32);

static IS_PRINTED: AtomicBool = AtomicBool::new(false);

impl Debug for Sum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 == 0 {
            IS_PRINTED.store(true, Ordering::SeqCst);
            return f.write_str("0");
        }
        write!(f, "{:?} + 1", Self(self.0 - 1))
    }
}

#[hydracache::test(audit = false)]
async fn only_a_debug_build_searches_and_a_deep_value_fits_its_stack() {
    #[cached]
    fn sum() -> Sum {
        Sum(50_000)
    }
    assert_eq!(sum().0, 50_000);
    // On a busy machine, the caller may return before the search has begun.
    let is_settled = async {
        while IS_PRINTED.load(Ordering::SeqCst) != cfg!(debug_assertions) {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(std::time::Duration::from_mins(1), is_settled).await.unwrap();
}
