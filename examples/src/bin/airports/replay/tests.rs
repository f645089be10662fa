//! Tests of the replay with calls that count, take time or fail.

use traces::Trace;

use super::*;

fn calls(requests: u32) -> Calls {
    Calls::new(
        Trace { requests: (0..requests).map(|page| page % 3).collect(), pages: 3 },
        vec!["AAAA".into()],
    )
    .unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_call_runs_once_and_is_counted() {
    let queries = Arc::new(AtomicU64::new(7));
    let counted = Arc::clone(&queries);
    let call = move |_| {
        let counted = Arc::clone(&counted);
        async move {
            counted.fetch_add(2, Ordering::Relaxed);
            tokio::task::yield_now().await;
            Ok(())
        }
    };
    let report = replay(&calls(5_000), Schedule::full_speed(3_000), None, &queries, call).await.unwrap();
    assert_eq!((report.requests, report.queries), (3_000, 6_000));
    assert!(report.p50 <= report.p99 && report.p99 <= report.elapsed, "{report:?}");
}

#[tokio::test]
async fn latency_is_the_duration_of_the_call() {
    let call = |_| async {
        let begin = std::time::Instant::now();
        while begin.elapsed() < Duration::from_millis(2) {
            std::hint::spin_loop();
        }
        Ok(())
    };
    let report = replay(&calls(20), Schedule::full_speed(20), None, &AtomicU64::new(0), call).await.unwrap();
    assert!(report.p50 >= Duration::from_millis(2), "{report:?}");
    assert!(report.elapsed >= Duration::from_millis(40), "{report:?}");
}

#[tokio::test]
async fn an_error_names_the_request() {
    let call =
        |call: Call| async move { if call.radius_km == 50 { Err(sqlx::Error::RowNotFound) } else { Ok(()) } };
    let error = replay(&calls(9), Schedule::full_speed(9), None, &AtomicU64::new(0), call).await.unwrap_err();
    assert!(error.to_string().starts_with("request 2 of the trace: "), "{error}");
}

#[tokio::test]
async fn a_paced_replay_keeps_its_rate_and_counts_the_wait_of_late_calls() {
    let schedule = Schedule { requests: 30..51, gap: Some(Duration::from_millis(2)) };
    let first = Instant::now();
    let report =
        replay(&calls(99), schedule.clone(), None, &AtomicU64::new(0), |_| async { Ok(()) }).await.unwrap();
    assert!(report.requests == 21 && report.elapsed >= Duration::from_millis(40), "{report:?}");
    assert_eq!(schedule.start_of(35, first).await, first + Duration::from_millis(10));
}
