//! What a thread keeps between calls with a `context`. It is one test, because `HEAP` counts all threads.

use std::alloc::System;
use std::thread;

use hydracache_memoize::memoize;

#[global_allocator]
static HEAP: cap::Cap<System> = cap::Cap::new(System, usize::MAX);

thread_local! {
    static FIRST: SolvesAtExit = const { SolvesAtExit };
    static LAST: SolvesAtExit = const { SolvesAtExit };
}

struct SolvesAtExit;

impl Drop for SolvesAtExit {
    fn drop(&mut self) {
        solve::<0>(3);
    }
}

/// Stores `states` results for the whole context, and as many for a piece.
#[memoize(context(costs))]
fn total<const INSTANCE: u8>(costs: &[u64], states: u64, index: u64) -> u64 {
    let both = |index| total::<INSTANCE>(costs, 0, index) + total::<INSTANCE>(&costs[1..], 0, index);
    if states == 0 { costs[0] } else { (index..states).map(both).sum() }
}

fn solve<const INSTANCE: u8>(states: u64) {
    for cost in [1, 2] {
        assert_eq!(total::<INSTANCE>(&[cost; 2], states, 0), 2 * cost * states);
    }
}

#[test]
fn a_thread_keeps_little_memory_and_frees_it_when_it_exits() {
    let functions =
        [solve::<0>, solve::<1>, solve::<2>, solve::<3>, solve::<4>, solve::<5>, solve::<6>, solve::<7>];
    let before = HEAP.allocated();
    for states in [2, 110, 5_000, 2, 220] {
        for solve in functions.iter().chain(&functions) {
            solve(states);
            assert!(HEAP.allocated() < before + 67_000, "after {states} states");
        }
    }

    let before = HEAP.allocated();
    for _ in 0..100 {
        // One destructor runs before that of the library, and one after it.
        let calls_before_exit = thread::spawn(|| {
            FIRST.with(|_| solve::<0>(3));
            LAST.with(|_| ());
        });
        calls_before_exit.join().unwrap();
        thread::spawn(|| FIRST.with(|_| ())).join().unwrap();
    }
    // The test harness allocates a little too.
    assert!(HEAP.allocated() < before + 5_000);
}
