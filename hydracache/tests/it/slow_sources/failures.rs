//! Slow failures, and the reports about errors and loads that nobody gets.

use hydracache::{LoadError, Runtime, cached};
use tokio::time::{sleep, timeout};

use super::{HANGS, Source, at_once, seconds, simulate, start};
use crate::support::Down;

#[cached(skip(source), ttl = "30s", errors = "5s", tags = ["pulls"])]
async fn pull(source: Source) -> Result<u64, Down> {
    source.load().await
}

#[cached(skip(source))]
async fn unshared(source: Source) -> std::io::Result<u64> {
    source.load().await.map_err(|Down| std::io::Error::other("429"))
}

#[cached(skip(source), ttl = "10s", stale_while_revalidate = "1h", load_timeout = "2s", adopt = true)]
async fn keys(source: Source) -> Result<u64, LoadError> {
    Ok(source.load().await.unwrap())
}

fn problems() -> String {
    Runtime::current().problems().concat()
}

#[test]
fn the_time_of_an_error_counts_from_the_failure() {
    simulate(async || {
        let source = Source::new(&[(29, Err(Down))]);
        for (pause, loads) in [(0, 1), (4, 1), (1, 2)] {
            sleep(seconds(pause)).await;
            assert_eq!((pull(source.clone()).await, source.loads()), (Err(Down), loads));
        }
    });
}

#[test]
fn an_explicit_errors_inherits_no_lifetime_but_ends_with_an_invalidation() {
    #[cached(skip(source), ttl = seconds(ttl))]
    async fn inner(source: Source, ttl: u64) -> Result<u64, Down> {
        source.load().await
    }
    #[cached(skip(source), errors = "1m")]
    async fn outer(source: Source, ttl: u64) -> Result<u64, Down> {
        inner(source, ttl).await
    }
    #[cached(skip(source), ttl = "1h", errors = "1m", inherit_ttl)]
    async fn inheriting(source: Source, ttl: u64) -> Result<u64, Down> {
        inner(source, ttl).await
    }
    for ttl in [0, 30] {
        simulate(async || {
            let source = Source::new(&[(30, Err(Down))]);
            for (pause, loads) in [(0, 1), (59, 1), (2, 2)] {
                sleep(seconds(pause)).await;
                assert_eq!((outer(source.clone(), ttl).await, source.loads()), (Err(Down), loads));
            }
            inner::invalidate(ttl).await.unwrap();
            assert_eq!((outer(source.clone(), ttl).await, source.loads()), (Err(Down), 3));
            for loads in [4, 5] {
                assert_eq!((inheriting(source.clone(), ttl).await, source.loads()), (Err(Down), loads));
            }
        });
    }
}

#[test]
fn the_time_of_a_value_counts_from_the_start_of_its_load() {
    simulate(async || {
        pull(Source::new(&[(20, Ok(7))])).await.unwrap();
        sleep(seconds(10)).await;
        assert_eq!(pull::peek(), None);
    });
}

#[test]
fn a_write_during_a_slow_failure_keeps_it_from_being_cached() {
    let writes: [fn(); 2] =
        [|| Runtime::current().default_cache().invalidate_tag("pulls").fire(), || pull::put(7).fire()];
    for write in writes {
        simulate(async || {
            let source = Source::new(&[(20, Err(Down)), (0, Ok(7))]);
            let slow = start(pull(source.clone())).await;
            write();
            assert_eq!((slow.await.unwrap(), pull(source).await), (Err(Down), Ok(7)));
        });
    }
}

#[test]
fn an_error_without_clone_is_reported_only_if_it_multiplies_many_loads() {
    let outage = [(1, Err(Down))];
    let one_failure = [(1, Err(Down)), (1, Ok(7))];
    for (callers, script, is_reported) in [
        (200, &outage[..], true),
        (20, &outage[..], false),
        (200, &one_failure[..], false),
        (200, &[(100, Err(Down))][..], true),
    ] {
        simulate(async || {
            let source = Source::new(script);
            at_once(callers, || unshared(source.clone())).await;
            assert_eq!(problems().contains("`share_error`"), is_reported, "{callers}: {}", problems());
        });
    }
}

#[test]
fn an_adopted_load_that_is_stopped_is_reported_unless_another_has_replaced_it() {
    #[cached(skip(source), adopt = true)]
    async fn download(source: Source) -> Result<u64, Down> {
        source.load().await
    }
    for is_replaced in [false, true] {
        simulate(async || {
            let source = Source::new(&[(HANGS, Ok(0)), (0, Ok(7))]);
            timeout(seconds(1), download(source.clone())).await.unwrap_err();
            if is_replaced {
                download(source).await.unwrap();
            }
            sleep(seconds(70)).await;
            assert_eq!(problems().contains("without a caller took longer than 60s"), !is_replaced);
        });
    }
}

#[test]
fn a_load_timeout_is_reported_only_if_no_caller_gets_it() {
    for (patience, is_reported) in [(1, true), (3, false)] {
        simulate(async || {
            let _ = timeout(seconds(patience), keys(Source::new(&[(10, Ok(7))]))).await;
            sleep(seconds(5)).await;
            assert_eq!(problems().contains("without a caller took longer than 2s"), is_reported);
        });
    }
}

#[test]
fn a_load_timeout_that_ends_one_hung_load_is_not_reported() {
    #[cached(skip(source), load_timeout = "10s", adopt = true)]
    async fn row(source: Source, id: u8) -> Result<u64, LoadError> {
        Ok(source.load().await.unwrap())
    }
    simulate(async || {
        let source = Source::new(&[(1, Ok(7)), (HANGS, Ok(7))]);
        row(source.clone(), 1).await.unwrap();
        timeout(seconds(1), row(source, 2)).await.unwrap_err();
        sleep(seconds(20)).await;
        assert_eq!((row::stats().load_timeouts, problems().as_str()), (1, ""));
    });
}

#[test]
fn a_refresh_is_reported_only_if_it_keeps_timing_out() {
    for (later, is_reported) in [(5, true), (0, false)] {
        simulate(async || {
            let source = Source::new(&[(0, Ok(7)), (5, Ok(7)), (later, Ok(7))]);
            for _ in 0..30 {
                keys(source.clone()).await.unwrap();
                sleep(seconds(1)).await;
            }
            assert_eq!(problems().contains("a refresh that keeps failing"), is_reported, "{}", problems());
        });
    }
}

/// Each waiter runs the function, and none of these loads may look at all the other waiters.
#[test]
fn the_waiters_of_an_unshared_error_take_linear_time() {
    #[cached(skip(source))]
    async fn refused(source: Source) -> std::io::Result<u64> {
        if source.loads() == 0 {
            source.load().await.unwrap();
        }
        Err(std::io::ErrorKind::ConnectionRefused.into())
    }
    fn time_of(callers: usize) -> std::time::Duration {
        let began = std::time::Instant::now();
        let source = Source::new(&[(1, Ok(0))]);
        let results = simulate(async || at_once(callers, || refused(source.clone())).await);
        assert!(results.iter().all(|(_, result)| result.is_err()));
        began.elapsed()
    }
    let few = time_of(1_250);
    let many = time_of(10_000);
    assert!(many <= test_tools::speed::limit(few * 24), "{few:?} for 1,250 callers, and {many:?} for 10,000");
}
