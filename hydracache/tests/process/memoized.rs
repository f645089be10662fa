//! `#[memoize]` with the runtime: its settings, its audit, and bodies that read a cache.

use std::collections::HashMap;
use std::panic::catch_unwind;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::thread;

use hydracache::nested::{tracked_sync, untracked_sync};
use hydracache::settings::HydraCacheConfig;
use hydracache::{CacheOptions, HydraCache, Runtime, cached, cached_impl, invalidates, memoize};

use super::block_on;

/// Runs the calling test in a new process.
fn alone(variables: &[(&str, &str)], test: impl FnOnce()) {
    super::in_own_process(thread::current().name().unwrap(), variables, test);
}

/// Not pure. Tests share the table, so each one passes another key.
#[memoize]
fn ticket(key: u32) -> u64 {
    static RUNS: AtomicU64 = AtomicU64::new(0);
    u64::from(key) + RUNS.fetch_add(1, SeqCst)
}

fn is_stored(key: u32) -> bool {
    let first = ticket(key);
    first == ticket(key)
}

fn install(settings: &str) {
    Runtime::builder().config(serde_json::from_str(settings).unwrap()).install().unwrap();
}

#[test]
fn the_variable_switches_them_off_before_and_after_install() {
    // The small crate and the runtime both read it, and must agree.
    for value in ["false", " 'Off' ", "flase", "Yes", "\"1\"", ""] {
        alone(&[("HYDRACACHE_ENABLED", value)], || {
            let before = is_stored(0);
            let is_enabled = Runtime::current().is_enabled();
            assert_eq!((before, is_stored(0)), (is_enabled, is_enabled));
        });
    }
}

#[test]
fn only_the_installed_configuration_switches_them_off() {
    alone(&[], || {
        let off = r#"{"enabled": false}"#;
        let tenant = Runtime::builder().config(serde_json::from_str(off).unwrap()).build().unwrap();
        assert!(tenant.sync_scope(|| is_stored(0)));
        install(off);
        assert_eq!((is_stored(0), ticket::stats().entries), (false, 0));
    });
}

#[cfg(feature = "toml")]
#[test]
fn the_file_of_the_implicit_runtime_switches_them_off() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "enabled = false").unwrap();
    alone(&[("HYDRACACHE_CONFIG", file.path().to_str().unwrap())], || {
        by_number(0);
        assert!(!is_stored(0));
    });
}

#[test]
fn a_program_with_its_own_prefix_ignores_the_variable() {
    alone(&[("HYDRACACHE_ENABLED", "false")], || {
        assert!(!is_stored(0));
        Runtime::builder().config(HydraCacheConfig::from_environment_with_prefix("TOOL")).install().unwrap();
        assert!(is_stored(0));
    });
}

#[test]
fn a_setting_for_one_of_them_is_refused() {
    let settings = serde_json::json!({"functions": {concat!(module_path!(), "::ticket"): {"ttl": "1m"}}});
    let error = Runtime::builder().config(serde_json::from_value(settings).unwrap()).build().unwrap_err();
    assert!(error.to_string().contains("ticket` has `#[memoize]`, which has no settings"), "{error}");
}

#[hydracache::test(audit)]
#[should_panic(expected = "memoized::ticket")]
async fn an_audited_test_finds_an_impure_body() {
    is_stored(line!());
}

#[hydracache::test(audit)]
#[should_panic(expected = "memoized::ticket")]
async fn it_finds_one_in_a_blocking_task_whose_panic_is_ignored() {
    _ = tokio::task::spawn_blocking(|| is_stored(line!())).await;
}

#[hydracache::test(audit = false)]
async fn a_test_can_opt_out_of_the_audit() {
    assert!(is_stored(line!()));
}

#[test]
fn the_choice_of_a_test_wins_over_the_variable_until_the_test_ends() {
    alone(&[("HYDRACACHE_AUDIT", "test")], || {
        a_test_can_opt_out_of_the_audit();
        assert!(catch_unwind(|| is_stored(0)).is_err());
    });
}

#[test]
fn the_configuration_starts_the_audit() {
    alone(&[], || {
        assert!(is_stored(0));
        install(r#"{"audit": "test"}"#);
        assert!(catch_unwind(|| ticket(0)).is_err());
    });
}

#[test]
fn a_sampling_audit_never_panics() {
    alone(&[("HYDRACACHE_AUDIT", "100%")], || {
        Runtime::builder().install().unwrap();
        assert!(is_stored(0));
    });
}

#[hydracache::test]
async fn a_cached_block_gives_memoized_methods_their_handles() {
    struct Shop(u64);

    #[cached_impl]
    impl Shop {
        #[cached(receiver = self.0)]
        fn total(&self) -> u64 {
            self.price(2) + self.price(2) + self.fee()
        }

        #[hydracache::memoize(receiver = self.0)]
        fn price(&self, count: u64) -> u64 {
            self.0 * count
        }
    }

    #[cached_impl]
    impl Shop {
        #[memoize(receiver = self.0)]
        fn fee(&self) -> u64 {
            self.0
        }
    }

    assert_eq!([Shop(3).total(), Shop(3).total()], [15, 15]);
    assert_eq!([Shop::total_cache().stats().hits, Shop::price_cache().stats().hits], [1, 1]);
    assert_eq!(Shop::fee_cache().stats().entries, 1);
}

static ROW: AtomicU64 = AtomicU64::new(1);

fn row() -> u64 {
    ROW.load(SeqCst)
}

#[invalidates(tags = ["row"])]
fn write() {
    ROW.fetch_add(1, SeqCst);
}

#[cached(tags = ["row"])]
fn by_number(id: u64) -> u64 {
    row() + id
}

#[cached(tags = ["row"], when = !text.is_empty())]
fn by_text(text: &str) -> u64 {
    row()
}

#[cached(tags = ["row"], errors = "1h")]
async fn failing() -> Result<(), u64> {
    Err(row())
}

#[cached(tags = ["row"], bulk = ids)]
fn many(ids: &[u64]) -> HashMap<u64, u64> {
    ids.iter().map(|&id| (id, row())).collect()
}

fn manual() -> HydraCache {
    Runtime::current().default_cache().clone()
}

/// Each way to read a cache. All return the row.
const READS: &[fn() -> u64] = &[
    || by_number(0),
    || by_text("stored"),
    || by_text(""),
    || block_on(failing()).unwrap_err(),
    || many(&[1, 2])[&1],
    || by_number::fetch(0).value,
    || by_number::refresh(0),
    || by_number::peek(0).unwrap_or_else(row),
    || manual().peek("absent").unwrap().unwrap_or_else(row),
    || block_on(manual().get("absent")).unwrap().unwrap_or_else(row),
    || block_on(manual().get_or_insert_with("row", CacheOptions::new().tag("row"), async || row())).unwrap(),
    || thread::spawn(tracked_sync(|| by_number(0))).join().unwrap(),
];

#[memoize]
fn inner(way: usize) -> u64 {
    READS[way]()
}

#[memoize]
fn outer(way: usize) -> u64 {
    inner(way)
}

fn assert_no_read_is_stale() {
    for (way, read) in READS.iter().enumerate() {
        // The body has a miss, a hit in the store, or a thread-local hit.
        for earlier_reads in [0, 1, 5] {
            write();
            (0..earlier_reads).for_each(|_| _ = read());
            outer(way);
            write();
            assert_eq!(outer(way), row(), "way {way} after {earlier_reads} reads");
        }
    }
}

#[test]
fn a_body_that_reads_a_cache_is_not_stored_and_is_reported() {
    alone(&[], || {
        assert_no_read_is_stale();
        let switched_off = Runtime::builder().cache(HydraCache::local().enabled(false)).build().unwrap();
        switched_off.sync_scope(assert_no_read_is_stale);
        for runtime in [Runtime::current(), Runtime::isolated()] {
            let problems = runtime.problems();
            assert_eq!(
                problems.iter().filter(|text| text.contains("reads a cache")).count(),
                2,
                "{problems:?}"
            );
        }
        assert!(is_stored(0), "other functions on the thread still store");
    });
}

#[test]
fn a_cached_caller_depends_on_what_the_memoized_body_reads() {
    #[cached]
    fn page() -> u64 {
        outer(0)
    }
    alone(&[], || {
        assert_eq!([page(), page(), page::stats().loads], [1, 1, 1]);
        write();
        assert_eq!(page(), 2);
    });
}

#[test]
fn an_untracked_read_is_stored() {
    #[memoize]
    fn first_row() -> u64 {
        untracked_sync(|| by_number(0))
    }
    alone(&[], || {
        first_row();
        write();
        assert_eq!(first_row(), 1);
        assert_eq!(Runtime::current().problems(), [""; 0]);
    });
}
