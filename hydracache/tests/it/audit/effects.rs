//! A check runs no function with `audit = false`, and each other one only once.

use std::sync::Mutex;
use std::sync::atomic::Ordering::SeqCst;

use hydracache::audit::Audit;
use hydracache::cached;

use super::production::{SECOND, audited};
use super::{Source, report};

#[cached(skip(paid), ttl = "1m", audit = false)]
fn token(paid: &Source) -> u64 {
    paid.read()
}

#[cached(skip(paid, lock), ttl = "1h")]
fn link(paid: &Source, lock: &Mutex<()>) -> u64 {
    let _held = lock.lock().unwrap();
    token(paid)
}

#[cached(skip(paid), ttl = "1m", refresh_ahead = "50%", audit = false)]
async fn awaited_token(paid: std::sync::Arc<Source>) -> u64 {
    paid.read()
}

#[cached(skip(paid), ttl = "1h", independent)]
async fn untracked_link(paid: std::sync::Arc<Source>) -> u64 {
    awaited_token(paid).await
}

#[test]
fn an_entry_is_checked_only_while_the_paid_value_is_cached() {
    for audit in [Audit::test(), Audit::one_in(1)] {
        let ((runtime, clock), paid, lock) = (audited(audit), Source::default(), Mutex::new(()));
        runtime.sync_scope(|| {
            for _ in 0..10 {
                link(&paid, &lock);
                clock.advance(40 * SECOND);
            }
            assert_eq!((paid.reads.load(SeqCst), report().checked, report().inconclusive), (1, 1, 8));
        });
    }
}

#[tokio::test]
async fn a_check_that_reaches_the_paid_function_is_stopped() {
    for audit in [Audit::test(), Audit::one_in(1)] {
        let ((runtime, clock), paid) = (audited(audit), std::sync::Arc::new(Source::default()));
        let calls = async {
            for _ in 0..10 {
                assert_eq!(untracked_link(paid.clone()).await, 0);
                clock.advance(40 * SECOND);
            }
            assert_eq!(
                (paid.reads.load(SeqCst), awaited_token::stats().refreshes, report().inconclusive),
                (1, 0, 8)
            );
        };
        runtime.scope(calls).await;
    }
}

#[cached(skip(source))]
fn fibonacci(source: &Source, n: u64) -> u64 {
    source.read();
    if n < 2 { n } else { fibonacci(source, n - 1).wrapping_add(fibonacci(source, n - 2)) }
}

#[test]
fn a_recursion_takes_linear_time() {
    let source = Source::default();
    audited(Audit::test()).0.sync_scope(|| {
        let runs = [300, 300, 600].map(|n| (fibonacci(&source, n), source.reads.swap(0, SeqCst)).1);
        assert_eq!(runs, [301, 301, 601]);
    });
}
