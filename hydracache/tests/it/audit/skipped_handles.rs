//! Serde often skips a lock or a link to a parent. Their `==` or `Debug` may never return.

use std::fmt;
use std::sync::{Arc, Mutex, OnceLock};

use hydracache::audit::AuditCoverage;
use hydracache::{Runtime, cached};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Row<Handle: Default> {
    id: u64,
    #[serde(skip)]
    handle: Handle,
}

fn checks() -> u64 {
    Runtime::current().default_cache().audit_report().unwrap().checked
}

#[hydracache::test(audit)]
async fn a_cycle_does_not_overflow_the_stack() {
    #[derive(Clone, Debug, Default, PartialEq)]
    struct Parent(Arc<OnceLock<Parent>>);

    #[cached]
    fn root() -> Row<Parent> {
        let row = Row::<Parent>::default();
        row.handle.0.set(row.handle.clone()).unwrap();
        row
    }

    assert_eq!((root().id, root().id, checks()), (0, 0, 1));
}

#[hydracache::test(audit)]
async fn a_lock_is_not_compared_with_itself() {
    #[derive(Clone, Debug, Default)]
    struct Shared(Arc<Mutex<u64>>);

    impl PartialEq for Shared {
        fn eq(&self, other: &Self) -> bool {
            *self.0.lock().unwrap() == *other.0.lock().unwrap()
        }
    }
    #[cached]
    fn counted() -> Row<Shared> {
        Row::default()
    }

    *counted().handle.0.lock().unwrap() += 1;
    assert_eq!(*counted().handle.0.lock().unwrap(), 1);
    assert_eq!(checks(), 1);
}

#[hydracache::test(audit)]
async fn the_caller_may_hold_a_lock_that_debug_takes() {
    static NAME: Mutex<&str> = Mutex::new("name");

    #[derive(Clone, Default)]
    struct Symbol;

    impl fmt::Debug for Symbol {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str(&NAME.lock().unwrap())
        }
    }
    #[cached(name = "handles.named")]
    fn named() -> Row<Symbol> {
        Row::default()
    }

    named();
    let _held = NAME.lock().unwrap();
    assert_eq!((named().id, checks()), (0, 1));
    assert!(AuditCoverage::of_this_process().not_comparable.iter().any(|name| name == "handles.named"));
}
