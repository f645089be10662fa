//! Fields that serde skips, but that `Debug` sees.

#![allow(dead_code, reason = "only the audit reads the fields")]

use std::collections::HashMap;
use std::fmt;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use hydracache::audit::{Audit, AuditCoverage};
use hydracache::cached;
use serde::{Deserialize, Serialize};

use super::production::audited;
use super::{Source, forgotten, report};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct User<Hash: Default> {
    id: u64,
    #[serde(skip)]
    hash: Hash,
}

fn user<Hash: Default>(hash: Hash) -> User<Hash> {
    User { id: 1, hash }
}

#[derive(Clone, Default, Debug)]
struct OnlyDebug(u64);

#[derive(Clone, Debug, Serialize)]
struct Response(User<u64>);

fn fails<T>(read: impl Fn(&Source) -> T) -> bool {
    audited(Audit::test()).0.sync_scope(|| forgotten(read)).is_some()
}

fn is_listed(function: &str) -> bool {
    let path = format!("::skipped_fields::{function}");
    AuditCoverage::of_this_process().not_comparable.iter().any(|name| name.ends_with(&path))
}

#[test]
fn a_stale_skipped_field_lists_its_function() {
    #[cached(skip(source))]
    fn by_debug(source: &Source) -> User<OnlyDebug> {
        user(OnlyDebug(source.read()))
    }
    #[cached(skip(source))]
    fn one_way(source: &Source) -> Response {
        Response(user(source.read()))
    }
    #[cached(skip(source), memory_only)]
    fn in_memory(source: &Source) -> User<OnlyDebug> {
        user(OnlyDebug(source.read()))
    }
    #[cached(skip(source), bulk = ids)]
    fn in_bulk(source: &Source, ids: &[u8]) -> HashMap<u8, User<u64>> {
        ids.iter().map(|id| (*id, user(source.read()))).collect()
    }

    assert!(!fails(by_debug) && !fails(one_way) && !fails(in_memory));
    assert!(!fails(|source| in_bulk(source, &[1])));
    assert_eq!(["by_debug", "one_way", "in_memory", "in_bulk"].map(is_listed), [true; 4]);

    let summary = AuditCoverage::of_this_process().to_string();
    let line = summary.lines().find(|line| line.contains("fully compared") && line.contains("::one_way"));
    assert!(line.is_some_and(|line| line.contains("`audit_by`") && !line.contains("PartialEq")), "{summary}");
}

#[test]
fn audit_by_decides_whether_a_skipped_field_counts() {
    #[cached(skip(source), audit_by = |user| (user.id, user.hash))]
    fn with_hash(source: &Source) -> User<u64> {
        user(source.read())
    }
    #[cached(skip(source), audit_by = |user| user.id)]
    fn without_hash(source: &Source) -> User<u64> {
        user(source.read())
    }

    assert!(fails(with_hash));
    assert!(!fails(without_hash) && !is_listed("without_hash"));
}

#[test]
fn a_skipped_load_time_fails_no_test() {
    #[cached]
    fn timed() -> User<Option<Instant>> {
        user(Some(Instant::now()))
    }

    assert!(!fails(|_| timed()));
}

#[test]
fn a_nan_and_the_order_of_a_map_are_not_differences() {
    #[cached]
    fn unordered() -> User<HashMap<u8, f64>> {
        user((0..20).map(|at| (at, f64::NAN)).collect())
    }

    assert!(!fails(|_| unordered()) && !is_listed("unordered"));
}

#[test]
fn a_skipped_lock_and_a_skipped_cycle_are_never_compared() {
    /// The cached value and the new one share the lock, so a real `==` would never return.
    #[derive(Clone, Default)]
    struct Visits;

    static COMPARISONS: AtomicU64 = AtomicU64::new(0);

    impl PartialEq for Visits {
        fn eq(&self, _: &Self) -> bool {
            COMPARISONS.fetch_add(1, SeqCst);
            true
        }
    }

    #[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
    struct Node {
        #[serde(skip)]
        parent: OnceLock<Arc<Node>>,
    }

    #[cached]
    fn session() -> User<Visits> {
        user(Visits)
    }
    #[cached]
    fn cycle() -> Node {
        let node = Arc::new(Node::default());
        _ = node.parent.set(Arc::clone(&node));
        Node::clone(&node)
    }

    assert!(!fails(|_| session()));
    assert_eq!(COMPARISONS.load(SeqCst), 0);
    assert!(!fails(|_| cycle()));
}

#[test]
fn only_a_test_runs_debug_and_it_survives_a_panic_there() {
    static RUNS: AtomicU64 = AtomicU64::new(0);

    #[derive(Clone, Default)]
    struct Touchy;

    impl PartialEq for Touchy {
        fn eq(&self, _: &Self) -> bool {
            RUNS.fetch_add(1, SeqCst);
            panic!("never compared")
        }
    }
    impl fmt::Debug for Touchy {
        fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
            // A debug build also searches values for rows, with or without an audit.
            if std::thread::current().name() != Some("hydracache-rows") {
                RUNS.fetch_add(1, SeqCst);
            }
            panic!("never printed")
        }
    }
    #[cached]
    fn touchy() -> User<Touchy> {
        user(Touchy)
    }

    for (audit, runs) in [(Audit::dry_run(), 0), (Audit::one_in(1), 0), (Audit::test(), 1)] {
        audited(audit).0.sync_scope(|| {
            touchy();
            touchy();
            assert_eq!((report().checked, RUNS.load(SeqCst)), (1, runs));
        });
    }
}
