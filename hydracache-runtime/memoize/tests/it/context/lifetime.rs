//! When results are dropped, and calls from awkward places.

use std::cell::Cell;
use std::panic::{catch_unwind, resume_unwind};
use std::sync::{Arc, mpsc};
use std::thread;

use hydracache_memoize::memoize;

use super::{count_load, with_loads};

#[test]
fn results_are_freed_by_a_return_or_a_panic() {
    #[memoize(context(shared))]
    fn copy(shared: &Arc<u8>, depth: u8, panics: bool) -> Arc<u8> {
        let copy = if depth == 0 { shared.clone() } else { copy(shared, depth - 1, false) };
        if panics { resume_unwind(Box::new(())) } else { copy }
    }
    let shared = Arc::new(0);
    for panics in [false, true] {
        assert_eq!(catch_unwind(|| drop(copy(&shared, 5, panics))).is_err(), panics);
        assert_eq!(Arc::strong_count(&shared), 1);
    }
}

#[test]
fn the_clone_and_drop_of_a_result_may_call_the_function() {
    static TEXT: [u8; 1] = [0];
    const QUIET: u8 = u8::MAX;

    struct Nosy(u8);
    impl Nosy {
        fn call_again(&self) {
            if self.0 != QUIET {
                assert_eq!(nosy(&TEXT, QUIET).0, QUIET);
            }
        }
    }
    impl Clone for Nosy {
        fn clone(&self) -> Self {
            self.call_again();
            Self(self.0)
        }
    }
    impl Drop for Nosy {
        fn drop(&mut self) {
            self.call_again();
        }
    }
    #[memoize(context(text))]
    fn nosy(text: &[u8], depth: u8) -> Nosy {
        match depth {
            0 | QUIET => Nosy(depth),
            _ => Nosy(nosy(text, depth - 1).0.max(nosy(text, depth - 1).0) + 1),
        }
    }
    assert_eq!(nosy(&TEXT, 3).0, 3);
}

#[test]
fn a_recursion_is_memoized_while_its_thread_exits() {
    #[memoize(context(sizes))]
    fn ways(sizes: &[u64], height: u64) -> u64 {
        count_load();
        let rests = sizes.iter().filter_map(|size| height.checked_sub(*size));
        if height == 0 { 1 } else { rests.map(|rest| ways(sizes, rest)).sum() }
    }
    struct Farewell(mpsc::Sender<(u64, u32)>);
    impl Drop for Farewell {
        fn drop(&mut self) {
            self.0.send(with_loads(|| ways(&[1, 2], 10))).unwrap();
        }
    }
    thread_local!(static FAREWELL: Cell<Option<Farewell>> = const { Cell::new(None) });

    let (sender, receiver) = mpsc::channel();
    thread::spawn(|| {
        // Set before the first call, so that it is dropped after any thread-local of the library.
        FAREWELL.set(Some(Farewell(sender)));
        ways(&[1, 2], 5)
    });
    assert_eq!(receiver.recv(), Ok((89, 11)));
}

/// A thread reuses the table, and each input has the address of the one before.
#[test]
fn no_result_survives_into_the_next_input() {
    #[memoize(context(numbers))]
    fn sum(numbers: &[u32], detours: u8, panics: bool) -> u32 {
        count_load();
        let total = match numbers {
            _ if detours > 0 => sum(numbers, detours - 1, false),
            [only] => *only,
            _ => numbers.chunks(1).map(|piece| sum(piece, 0, false)).sum(),
        };
        if panics { resume_unwind(Box::new(())) } else { total }
    }
    fn solve_all() {
        let mut numbers = [0; 1_000];
        // The table of the long input is too large to keep its memory.
        for length in [3, 1_000, 3] {
            for (number, panics) in [(1, false), (2, false), (3, true), (4, false)] {
                numbers.fill(number);
                let input = &numbers[..length as usize];
                let outcome = with_loads(|| catch_unwind(|| sum(input, 1, panics)).ok());
                assert_eq!(outcome, ((!panics).then_some(number * length), length + 2));
            }
        }
    }
    #[memoize(context(name))]
    fn inside_another_context(name: &str) -> usize {
        solve_all();
        name.len()
    }
    solve_all();
    inside_another_context("outer");
}

#[test]
fn a_reused_table_keeps_its_results_across_another_context() {
    #[memoize(context(text))]
    fn length(text: &str, cut: Option<usize>) -> usize {
        count_load();
        let Some(cut) = cut else { return text.len() };
        length(&text[cut..], None) + length(&text.repeat(2), None) + length(&text[cut..], None)
    }
    let outcomes = [0, 0, 1, 1].map(|cut| with_loads(|| length("abc", Some(cut))));
    assert_eq!(outcomes, [(12, 3), (12, 3), (10, 3), (10, 3)]);
}
