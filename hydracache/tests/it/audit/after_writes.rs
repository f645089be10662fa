//! The checks after a write, and the coverage.

use std::borrow::Cow;
use std::cell::Cell;
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::{Arc, Mutex};

use hydracache::audit::{Audit, AuditCoverage};
use hydracache::{HydraCache, cache_put, cached, cached_impl, invalidates};

use super::{Source, report};

#[derive(Clone, Default)]
struct Repository(Arc<Source>);

#[cached_impl(receiver = skip)]
impl Repository {
    /// Its future is not `Send`.
    #[cached(tags = ["kept:{name}"])]
    async fn awaited(&self, name: &str, _page: Option<u8>) -> u64 {
        let version = Rc::new(self.0.read());
        tokio::task::yield_now().await;
        *version
    }

    #[cached(key = format!("{ids:?}"), tags = ["kept:{ids.len()}"])]
    fn blocking(&self, ids: &[u8]) -> u64 {
        self.0.read()
    }

    #[cached(tags = ["kept"])]
    fn borrowing(&self, _name: Cow<str>) -> u64 {
        self.0.read()
    }

    #[invalidates(tags = ["kept:{name}"])]
    async fn write(&self, name: &str) {
        self.0.write();
    }

    #[invalidates(tags = ["kept:1"])]
    async fn write_in_two_steps(&self) {
        self.write("other").await;
    }
}

#[hydracache::test(audit)]
#[should_panic(expected = "holds an outdated value after a write")]
async fn a_test_fails_without_another_read() {
    let repository = Repository::default();
    let _ = (repository.awaited("a", None).await, repository.blocking(&[1]));
    // The future of a write stays `Send`.
    tokio::spawn(async move { repository.write("1").await }).await.unwrap();
}

#[hydracache::test(audit(grace = "0s"))]
#[should_panic(expected = "`write` (hydracache/tests/it/audit/after_writes.rs")]
async fn a_later_annotated_write_is_too_late() {
    let repository = Repository::default();
    repository.blocking(&[1]);
    repository.write("other").await;
    repository.write("1").await;
}

#[hydracache::test(audit(grace = "1m"))]
async fn right_writes_pass_and_their_checks_are_no_hits() {
    let repository = Repository::default();
    let _ = (repository.blocking(&[1]), repository.borrowing("not kept".into()));
    repository.write_in_two_steps().await;
    repository.blocking(&[1]);
    repository.write("other").await;
    Repository::blocking_cache().invalidate(&[1]).await.unwrap();
    assert_eq!(
        (Repository::blocking_cache().stats().hits, report().outdated, report().inconclusive),
        (0, 0, 1)
    );
}

#[hydracache::test(audit(after_writes = false))]
async fn without_these_checks_no_arguments_are_kept() {
    let repository = Repository::default();
    repository.blocking(&[1]);
    repository.write("other").await;
    assert_eq!(Arc::strong_count(&repository.0), 1);
}

thread_local!(static OF_THREAD: Cell<u64> = const { Cell::new(0) });

#[cached(tags = ["thread"])]
fn of_thread() -> u64 {
    OF_THREAD.get()
}

#[cached(skip(lock), tags = ["locked"])]
fn locked(lock: Arc<Mutex<u64>>) -> u64 {
    *lock.lock().unwrap()
}

#[invalidates(tags = ["nothing"])]
fn unrelated() {}

#[hydracache::test(audit(grace = "0s"))]
async fn thread_locals_and_locks_of_the_test_do_no_harm() {
    OF_THREAD.set(7);
    let lock = Arc::new(Mutex::new(0));
    let _ = (of_thread(), locked(lock.clone()));
    let _held = lock.lock().unwrap();
    unrelated();
    unrelated();
    assert_eq!((report().checked, report().outdated), (2, 0));
}

#[cached(skip(request), tags = ["request"])]
fn during_request(request: Arc<Source>) -> Result<(), &'static str> {
    if request.read() == 0 { Ok(()) } else { Err("cancelled") }
}

#[cached(tags = ["timer"])]
async fn with_timer() {
    tokio::time::sleep(std::time::Duration::from_millis(1)).await;
}

#[hydracache::test(audit)]
async fn an_ended_request_and_a_blocked_runtime_do_no_harm() {
    let request = Arc::new(Source::default());
    let _ = (during_request(request.clone()), with_timer().await, request.write());
    unrelated();
    assert_eq!((report().outdated, report().inconclusive, with_timer::stats().audit_loads), (0, 1, 0));
}

#[cached]
fn covered(id: u8) -> u8 {
    id
}

#[cached]
fn never_read(id: u8) -> u8 {
    id
}

#[cache_put(covered(1))]
fn put_covered() -> u8 {
    1
}

#[invalidates(never_read(1))]
fn never_written() {}

#[hydracache::test(audit)]
async fn the_coverage_names_what_was_not_seen() {
    let _ = (covered(1), put_covered(), covered(1), never_read, never_written);
    let coverage = AuditCoverage::of_this_process();
    let has = |names: &[String], name: &str| names.iter().any(|known| known.ends_with(name));
    assert!(has(&coverage.never_checked, "::never_read") && !has(&coverage.never_checked, "::covered"));
    assert!(has(&coverage.never_run, "::never_written") && !has(&coverage.never_run, "::put_covered"));
}

/// Whether the summary of the audit says that this function was not repeated after a write.
fn is_listed_as_skipped(function: &str) -> bool {
    // The text has room for few names, and the other tests of this process add theirs.
    let coverage = serde_json::to_value(AuditCoverage::of_this_process()).unwrap();
    coverage["skipped_after_writes"].as_array().is_some_and(|names| names.contains(&function.into()))
}

/// Unlike [`Repository`], it is not `Clone`.
#[derive(Default)]
struct Archive(Source);

#[cached_impl(name = "archive", receiver = skip)]
impl Archive {
    #[cached(tags = ["archived"])]
    fn before_write(&self) -> u64 {
        self.0.read()
    }

    #[cached(tags = ["archived"])]
    fn after_write(&self) -> u64 {
        self.0.read()
    }

    #[cached(tags = ["archived"])]
    fn only_hits(&self) -> u64 {
        self.0.read()
    }

    #[cached(tags = ["archived"])]
    fn read_again(&self) -> u64 {
        self.0.read()
    }
}

#[hydracache::test(audit)]
async fn the_coverage_names_each_kind_of_call_that_a_write_could_not_repeat() {
    #[cached(name = "skipped.bulk", bulk = ids)]
    fn in_bulk(ids: &[u8]) -> HashMap<u8, u8> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
    #[cached(name = "skipped.generic")]
    fn generic<T: hydracache::KeySegment>(_id: T) {}
    #[cached(name = "skipped.awaited")]
    async fn awaited() {}
    #[cached(name = "repeated")]
    fn repeated(_id: u8) {}

    let archive = Archive::default();
    let _ = (archive.before_write(), in_bulk(&[1]), generic(1), awaited().await, repeated(1));
    repeated::refresh(2);
    // This write blocks the only thread of the runtime.
    unrelated();
    archive.after_write();
    for function in ["archive.before_write", "skipped.bulk", "skipped.generic", "skipped.awaited"] {
        assert!(is_listed_as_skipped(function), "{function}");
    }
    assert!(!is_listed_as_skipped("repeated") && !is_listed_as_skipped("archive.after_write"));
    let summary = AuditCoverage::of_this_process().to_string();
    assert!(summary.contains("\n  not repeated after writes (derive `Clone` for `self`"), "{summary}");
    let advice = summary.lines().find(|line| line.contains("derive `Clone`")).unwrap();
    assert!(!advice.contains("skipped."), "`Clone` cannot help these: {advice}");
    assert!(summary.contains("\n  not repeated after writes (call them again after each write"), "{summary}");
    let coverage = serde_json::to_value(AuditCoverage::of_this_process()).unwrap();
    assert!(coverage["not_cloneable"].as_array().unwrap().contains(&"archive.before_write".into()));
}

#[hydracache::test(audit)]
async fn the_write_of_another_test_lists_no_function_as_skipped() {
    #[cached(name = "skipped.by_own_write")]
    fn generic<T: hydracache::KeySegment>(_id: T) {}

    generic(1);
    // The other test may have a runtime, or only a thread.
    hydracache::Runtime::isolated().scope(async { unrelated() }).await;
    std::thread::spawn(unrelated).join().unwrap();
    assert!(!is_listed_as_skipped("skipped.by_own_write"));
    unrelated();
    assert!(is_listed_as_skipped("skipped.by_own_write"));
}

#[test]
fn without_a_runtime_a_write_on_another_thread_lists_the_function() {
    #[cached(name = "skipped.on_other_thread", cache = cache, skip(cache))]
    fn generic<T: hydracache::KeySegment>(cache: &HydraCache, _id: T) {}

    let cache = HydraCache::local().audit(Audit::test()).build();
    generic(&cache, 1);
    std::thread::spawn(unrelated).join().unwrap();
    assert!(is_listed_as_skipped("skipped.on_other_thread"));
}

#[hydracache::test(audit(after_writes = false))]
async fn an_audit_of_hits_lists_no_function_as_skipped() {
    Archive::default().only_hits();
    unrelated();
    assert!(!is_listed_as_skipped("archive.only_hits"));
}

#[hydracache::test(audit(grace = "0s"))]
#[should_panic(expected = "returned an outdated value")]
async fn another_read_finds_what_a_write_could_not_repeat() {
    let archive = Archive::default();
    archive.read_again();
    archive.0.write();
    unrelated();
    archive.read_again();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_test_that_knows_nothing_of_the_audit_fails_its_process() {
    if std::env::var("HYDRACACHE_AUDIT").is_ok() {
        let repository = Repository::default();
        let calls = async { (repository.awaited("a", None).await, repository.write("b").await) };
        hydracache::Runtime::isolated().scope(calls).await;
        return;
    }
    for (mode, passes) in [("test", false), ("test-hits", true)] {
        let mut tests = test_tools::child::this_program();
        let output = tests
            .arg("fails_its_process")
            .env("HYDRACACHE_AUDIT", mode)
            .current_dir(std::env::temp_dir())
            .output()
            .unwrap();
        let printed = String::from_utf8_lossy(&output.stderr);
        assert_eq!(
            [output.status.success(), !printed.contains("holds an outdated value")],
            [passes; 2],
            "{printed}"
        );
        assert!(
            printed.contains("hydracache: the audit made ") && printed.contains("never ran: "),
            "{printed}"
        );
    }
}
