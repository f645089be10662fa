//! A cached value against an error of the source: a deleted row, or an outage?

use std::io;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;

use hydracache::audit::Audit;
use hydracache::{CacheOptions, HydraCache, cached};

use super::production::{SECOND, audited};
use super::{panic_of, report};

/// A bit for each row that fails.
#[derive(Default)]
struct Table(AtomicU64);

#[cached(skip(table), tags = ["table"])]
fn first(table: &Table, id: u64) -> Result<u64, String> {
    if table.0.load(SeqCst) >> id & 1 == 0 { Ok(id) } else { Err(format!("error {id}")) }
}

#[cached(skip(table), tags = ["table"], expected_error = |error| error == "error 1")]
fn marked(table: &Table, id: u64) -> Result<u64, String> {
    first::uncached(table, id)
}

#[cached(skip(table), tags = ["table"])]
fn run_once(table: &Table, id: Option<u64>) -> Result<u64, String> {
    first::uncached(table, id.unwrap())
}

#[cached(skip(table), tags = ["table"])]
fn fails_once(table: &Table) -> Result<u64, ()> {
    if table.0.swap(0, SeqCst) == 0 { Ok(0) } else { Err(()) }
}

#[test]
fn a_test_fails_for_a_repeated_error_unless_it_is_an_outage() {
    let table = Table::default();
    audited(Audit::test()).0.sync_scope(|| {
        let _ = (
            first(&table, 1),
            run_once(&table, Some(1)),
            marked(&table, 1),
            marked(&table, 2),
            fails_once(&table),
        );
        table.0.store(u64::MAX, SeqCst);
        let message = panic_of(|| first(&table, 1)).unwrap();
        assert!(
            message.contains("source the error `error 1`") && message.contains("`expected_error"),
            "{message}"
        );
        assert!(panic_of(|| run_once(&table, Some(1))).is_some() && panic_of(|| marked(&table, 1)).is_some());
        assert_eq!((marked(&table, 2), fails_once(&table)), (Ok(2), Ok(0)));
        assert_eq!((report().outdated, report().inconclusive), (3, 2));
    });
}

/// Reads four rows once a second, while those of `failing` fail. Returns the outdated and the failed answers.
fn counts(audit: Audit, failing: impl Fn(u64) -> u64) -> (u64, u64) {
    let ((runtime, clock), table) = (audited(audit), Table::default());
    runtime.sync_scope(|| {
        for second in 0..30 {
            table.0.store(if second == 0 { 0 } else { failing(second) }, SeqCst);
            (0..4).for_each(|id| _ = first(&table, id));
            clock.advance(SECOND);
        }
        (report().outdated, report().functions[0].failed)
    })
}

#[test]
fn production_tells_a_deleted_row_from_an_outage() {
    for audit in [Audit::dry_run, || Audit::one_in(1)] {
        assert_eq!(counts(audit(), |_| 0b10), (29, 0), "one row is gone");
        assert_eq!(counts(audit(), |_| u64::MAX), (0, 4 * 29), "the source is down");
        assert_eq!(
            counts(audit(), |second| if second < 20 { u64::MAX } else { 0 }),
            (0, 4 * 19),
            "and comes back"
        );
        assert_eq!(counts(audit(), |second| 0b1 | 0b10 << (second % 2)).0, 0, "it fails now and then");
    }
}

#[tokio::test]
async fn a_manual_load_marks_its_errors_too() {
    let cache = HydraCache::local().audit(Audit::one_in(1).grace(std::time::Duration::ZERO)).build();
    let options = CacheOptions::new().expected_error(|error| {
        error.downcast_ref::<io::Error>().is_some_and(|io| io.kind() == io::ErrorKind::NotFound)
    });
    for result in [Ok(7), Err(io::ErrorKind::TimedOut), Err(io::ErrorKind::NotFound)] {
        let load = || async move { result.map_err(io::Error::from) };
        assert_eq!(cache.get_or_load("row:1", options.clone(), load).await.unwrap(), 7);
    }
    let report = cache.audit_report().unwrap();
    assert_eq!((report.outdated, report.functions[0].failed), (1, 1));
}
