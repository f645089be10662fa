//! Callers that wait for each other.

use std::sync::Barrier;
use std::thread;
use std::time::{Duration, Instant};

use crate::memoize;
use crate::single_flight::Flights;
use crate::site::Site;

const WAITERS: usize = 4;

/// Calls `function` from several threads while its first call is running. That one then ends with `end`.
fn crowd(site: &Site, function: fn(&dyn Fn()) -> u8, end: fn()) {
    let has_started = Barrier::new(2);
    thread::scope(|scope| {
        let first = scope.spawn(|| {
            function(&|| {
                has_started.wait();
                while site.flights.waiting() < WAITERS {
                    thread::yield_now();
                }
                end();
            })
        });
        has_started.wait();
        for _ in 0..WAITERS {
            scope.spawn(|| assert_eq!(function(&|| ()), 7));
        }
        let _may_have_panicked = first.join();
    });
}

#[test]
fn waiters_share_the_first_result_that_is_stored() {
    #[memoize(crate = crate, single_flight = true, skip(work), audit = false)]
    fn slow(work: &dyn Fn()) -> u8 {
        work();
        7
    }
    let cases: [(fn(), _); 3] =
        [(|| (), (1, 4)), (|| panic!("in the first call"), (1, 3)), (slow::clear, (2, 3))];
    for (end, loads_and_hits) in cases {
        slow::clear();
        let before = slow::stats();
        crowd(slow::__memoized(), slow, end);
        assert_eq!((slow::stats().loads - before.loads, slow::stats().hits - before.hits), loads_and_hits);
    }
}

#[test]
fn a_body_does_not_wait_for_another() {
    #[memoize(crate = crate, single_flight = true, skip(work), audit = false)]
    fn same(key: bool, work: &dyn Fn()) -> bool {
        work();
        key
    }
    let both_run = Barrier::new(2);
    let call_the_other = |key: bool| {
        same(key, &|| {
            both_run.wait();
            assert_eq!(same(!key, &|| ()), !key);
        })
    };
    thread::scope(|scope| {
        let callers = [false, true].map(|key| scope.spawn(move || call_the_other(key)));
        while !callers.iter().all(|caller| caller.is_finished()) {
            assert_eq!(same::__memoized().flights.waiting(), 0);
            thread::yield_now();
        }
    });
}

#[test]
fn a_waiter_gives_up_on_a_body_that_waits_for_it() {
    const TIMEOUT: Duration = Duration::from_millis(20);
    static FLIGHTS: Flights = Flights::new();
    let _first = FLIGHTS.take_turn(7, TIMEOUT);
    // The second round shows that the waiter has ended only its own turn.
    for _ in 0..2 {
        let start = Instant::now();
        thread::spawn(|| drop(FLIGHTS.take_turn(7, TIMEOUT))).join().unwrap();
        assert!(start.elapsed() >= TIMEOUT);
        assert_eq!(FLIGHTS.waiting(), 0);
    }
}
