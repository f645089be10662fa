//! Tests of subscriptions.

#![allow(clippy::missing_panics_doc, reason = "a failed check panics")]

use std::collections::HashMap;
use std::sync::mpsc;
use std::task::{Context, Poll, Waker};
use std::thread;

use super::bench::{Bench, Deadline, Got, Make, Reader, run};
use crate::invalidation::{CacheInvalidation, CacheInvalidationMessage};

pub fn every_subscriber_receives_every_message(make: Make<'_>) {
    let bench = Bench::new(make, 64);
    let mut readers = [(); 3].map(|()| bench.subscribe());
    run(async {
        bench.publish(1..=20).await;
        for reader in &mut readers {
            reader.expect(&bench, 1..=20).await;
        }
    });
}

/// A bus must not interpret messages: any string, any order of numbers and position messages must arrive
/// unchanged.
pub fn every_kind_of_message_arrives_unchanged(make: Make<'_>) {
    let bench = Bench::new(make, 64);
    let mut reader = bench.subscribe();
    let kinds = [
        CacheInvalidation::Key("user:42".into()),
        CacheInvalidation::Key(String::new()),
        CacheInvalidation::Expire("Füße, ноги, 足 and \0".into()),
        CacheInvalidation::Tag("users".into()),
        CacheInvalidation::Namespace("users".into()),
        CacheInvalidation::Prefix("user:".into()),
        CacheInvalidation::Flush,
        CacheInvalidation::Position,
        CacheInvalidation::Batch(vec![
            CacheInvalidation::Key("user:42".into()),
            CacheInvalidation::Tag("users".into()),
        ]),
    ];
    run(async {
        for sequence in [1, 2, 0, 0, u64::MAX, 7, 1] {
            for kind in &kinds {
                let message = bench.message(sequence, kind.clone());
                bench.publish_message(message.clone()).await;
                assert_eq!(reader.next_message().await, message);
            }
        }
        let unsequenced = CacheInvalidationMessage::unsequenced(&bench.publisher, CacheInvalidation::Flush);
        bench.publish_message(unsequenced.clone()).await;
        assert_eq!(reader.next_message().await, unsequenced);
    });
}

pub fn messages_of_one_publisher_are_not_reordered(make: Make<'_>) {
    const EACH: u64 = 200;
    let bench = Bench::new(make, 4 * usize::try_from(EACH).expect("the number is small"));
    let mut reader = bench.subscribe();
    thread::scope(|scope| {
        // Generations of one publisher, because the reader ignores other publishers.
        for n in 0..4 {
            let publisher = Bench { generation: bench.generation.wrapping_add(n), ..bench.clone() };
            scope.spawn(move || run(publisher.publish(1..=EACH)));
        }
    });
    let mut last: HashMap<u64, u64> = HashMap::new();
    run(async {
        for _ in 0..4 * EACH {
            let message = reader.next_message().await;
            let last = last.entry(message.generation()).or_default();
            *last += 1;
            assert_eq!(message.sequence(), *last, "messages of one publisher were reordered");
        }
    });
    assert_eq!(last.len(), 4);
}

pub fn a_subscriber_receives_only_later_messages(make: Make<'_>) {
    let bench = Bench::new(make, 64);
    let unsequenced = |what| CacheInvalidationMessage::unsequenced(&bench.publisher, what);
    run(async {
        bench.publish(1..=3).await;
        bench.publish_message(unsequenced(CacheInvalidation::Tag("before".into()))).await;
        let mut reader = bench.subscribe();
        bench.publish(4..=6).await;
        let later = unsequenced(CacheInvalidation::Tag("after".into()));
        bench.publish_message(later.clone()).await;
        reader.expect(&bench, 4..=6).await;
        assert_eq!(reader.next_message().await, later);
    });
}

pub fn a_slow_subscriber_receives_lagged(make: Make<'_>) {
    const PUBLISHED: u64 = 100;
    let bench = Bench::new(make, 4);
    let mut reader = bench.subscribe();
    run(async {
        bench.publish(1..=PUBLISHED).await;
        let mut last = 0;
        let mut lagged = false;
        while last < PUBLISHED {
            match reader.next().await {
                Got::Lagged(missed) => {
                    assert!(missed > 0, "`Lagged` must contain the number of lost messages");
                    lagged = true;
                }
                Got::Message(message) => {
                    let missed = message.sequence().checked_sub(last + 1);
                    let missed = missed.expect("messages of one publisher stay in order");
                    assert!(
                        missed == 0 || lagged,
                        "{missed} messages before {} were lost without `Lagged`",
                        message.sequence()
                    );
                    last = message.sequence();
                    lagged = false;
                }
            }
        }
        // After `Lagged` the subscription continues normally.
        bench.publish(PUBLISHED + 1..=PUBLISHED + 2).await;
        reader.expect(&bench, PUBLISHED + 1..=PUBLISHED + 2).await;
    });
}

pub fn publishing_works_without_subscribers(make: Make<'_>) {
    let bench = Bench::new(make, 4);
    run(async {
        bench.publish(1..=20).await;
        drop(bench.subscribe());
        bench.publish(21..=40).await;
    });
}

pub fn dropping_a_subscriber_does_not_affect_others(make: Make<'_>) {
    let bench = Bench::new(make, 64);
    let mut stays = bench.subscribe();
    let mut leaves = bench.subscribe();
    run(async {
        bench.publish(1..=3).await;
        leaves.expect(&bench, 1..=2).await;
        drop(leaves);
        bench.publish(4..=6).await;
        stays.expect(&bench, 1..=6).await;
    });
}

/// A caller that waits for several things, for example with `select!`, drops `recv` when another one
/// completes first.
pub fn recv_is_cancel_safe(make: Make<'_>) {
    let bench = Bench::new(make, 64);
    let mut reader = bench.subscribe();
    assert_eq!(poll_once(&mut reader), None, "nothing was published yet");
    run(bench.publish(1..=20));
    let deadline = Deadline::new();
    for sequence in 1..=20 {
        let got = loop {
            if let Some(got) = poll_once(&mut reader) {
                break got;
            }
            // This call panics after the deadline.
            let _ = deadline.left();
            thread::yield_now();
        };
        assert_eq!(got, Got::Message(bench.numbered(sequence)));
    }
}

/// Polls a new `recv` once, and then drops it.
fn poll_once(reader: &mut Reader) -> Option<Got> {
    let mut context = Context::from_waker(Waker::noop());
    let polled = reader.receiver.recv().as_mut().poll(&mut context);
    let Poll::Ready(received) = polled else { return None };
    reader.of_this_test(received)
}

pub fn a_waiting_subscriber_is_woken(make: Make<'_>) {
    let bench = Bench::new(make, 64);
    let mut reader = bench.subscribe();
    thread::scope(|scope| {
        let (waits, is_waiting) = mpsc::channel();
        let waiting = scope.spawn(move || {
            run(async {
                let mut next = std::pin::pin!(reader.next());
                let mut waits = Some(waits);
                std::future::poll_fn(|context| {
                    let polled = next.as_mut().poll(context);
                    // Only the first poll reports. If it is ready, dropping the sender fails the test.
                    let at_first_poll = waits.take();
                    if let Some(waits) = at_first_poll
                        && polled.is_pending()
                    {
                        let _ = waits.send(());
                    }
                    polled
                })
                .await
            })
        });
        is_waiting.recv().expect("the subscriber waits, because nothing was published");
        run(bench.publish(1..=1));
        assert_eq!(waiting.join().expect("the subscriber is woken"), Got::Message(bench.numbered(1)));
    });
}

pub fn the_bus_works_inside_a_tokio_runtime(make: Make<'_>) {
    let runtime = tokio::runtime::Builder::new_current_thread().build().expect("the runtime starts");
    // Created outside the runtime, as a cache may do.
    let bench = Bench::new(make, 64);
    let mut early = bench.subscribe();
    runtime.block_on(async {
        let mut reader = bench.subscribe();
        bench.publish(1..=5).await;
        reader.expect(&bench, 1..=5).await;
        early.expect(&bench, 1..=5).await;
    });
    run(async {
        bench.publish(6..=7).await;
        early.expect(&bench, 6..=7).await;
    });
}
