//! Calls that wait at the gate of their function.

use std::future::pending;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use hydracache::actuator::HydraCacheActuator;
use hydracache::testing::ManualClock;
use hydracache::{cached, invalidates};
use test_fixtures::browser::Browser;

use super::memoized::serve;
use crate::client::Shelf;

/// Without `takes`, it never ends.
#[cached(name = "gate.seat", skip(clock, takes), tags = ["gated_seat:{id}"])]
async fn seat(clock: ManualClock, id: u8, takes: Option<u64>) {
    match takes {
        Some(millis) => clock.advance(Duration::from_millis(millis)),
        None => pending().await,
    }
}

#[invalidates(tags = ["gated_seat:{result}"], new_row = false)]
async fn book_any_seat() -> u8 {
    pending().await
}

/// Returns a write and the calls that it hides. Three of those wait at the gate.
async fn fill_gate(clock: &ManualClock) -> Vec<BoxFuture<'static, ()>> {
    let begin = |mut call: BoxFuture<'static, ()>| {
        assert!(call.as_mut().now_or_never().is_none());
        call
    };
    let endless = |id| begin(seat(clock.clone(), id, None).boxed());
    seat(clock.clone(), 0, Some(10)).await;
    let mut running = vec![begin(book_any_seat().map(drop).boxed())];
    running.extend((1..=4).map(endless));
    seat(clock.clone(), 5, Some(50)).await;
    running.extend((6..=9).map(endless));
    running
}

#[tokio::test]
async fn the_metrics_and_the_routes_count_the_waits_and_the_waiting_calls() {
    let shelf = Shelf::new(100);
    shelf
        .with(async |client| {
            let assert_waiting = async |waiting: u64| {
                let (_, metrics) = client.get_text("/metrics").await;
                for (name, value) in [("gate_waits_total", 3), ("gate_waiting", waiting)] {
                    let line =
                        format!("hydracache_{name}{{cache=\"main\",function=\"gate.seat\"}} {value}\n");
                    assert!(metrics.contains(&line), "{line}");
                }
                let function = client.get("/functions/gate.seat").await;
                assert_eq!([&function["gate_waits"], &function["waiting_at_gate"]], [3, waiting]);
            };
            let running = fill_gate(&shelf.clock).await;
            assert_waiting(3).await;
            drop(running);
            assert_waiting(0).await;
        })
        .await;
}

#[tokio::test]
async fn the_page_shows_the_calls_at_the_gate() {
    let shelf = Shelf::new(100);
    let _cache = shelf.runtime.enter();
    let start = async || {
        let routes = HydraCacheActuator::discover().routes();
        (fill_gate(&shelf.clock).await, serve(routes).await)
    };
    Browser::test_at(start, async |browser, _| {
        let sentences = ["3 calls waited at the gate, because", "3 calls wait there now"];
        browser.expect("gate", &sentences).await;
        browser.show("functions/gate.seat").await;
        browser.expect("gate-function", &[sentences[0], sentences[1], "How long does a load take"]).await;
    })
    .await;
}
