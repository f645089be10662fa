//! Tests with several threads. The engine serialises all writes to one key. So each thread writes its own
//! keys and reads those of all threads.

#![allow(clippy::missing_panics_doc, reason = "a failed check panics")]

use std::thread;

use super::bench::{Bench, Make, key, release};
use crate::memory::store::Displaced;

const THREADS: usize = 4;
const ROUNDS: usize = 2_000;

fn name(thread: usize, number: usize) -> String {
    format!("{thread}:{number}")
}

/// Runs `work` on several threads and returns the displaced entries of each.
fn on_threads(work: impl Fn(usize, &mut Displaced) + Sync) -> Vec<Displaced> {
    thread::scope(|scope| {
        let work = &work;
        let running: Vec<_> = (0..THREADS)
            .map(|thread| {
                scope.spawn(move || {
                    let mut displaced = Displaced::default();
                    work(thread, &mut displaced);
                    displaced
                })
            })
            .collect();
        running.into_iter().map(|thread| thread.join().expect("no thread panics")).collect()
    })
}

pub fn evictions_on_several_threads_are_counted_exactly(make: Make<'_>) {
    let bench = Bench::new(make, 128);
    let mut displaced = on_threads(|thread, displaced| {
        for n in 0..ROUNDS {
            bench.insert(&name(thread, n), 1, displaced);
            // A reader may hold an entry that is evicted in the meantime, and then drops it last.
            release(bench.store.get(key(&name((thread + 1) % THREADS, n))));
        }
    });
    bench.settle(&mut displaced[0]);
    let resident = bench.visited().len() as u64;
    let evicted: u64 = displaced.iter().map(Displaced::evicted).sum();
    assert!(resident <= 128, "{resident} entries exceed the capacity of 128");
    assert_eq!(
        evicted + resident,
        (THREADS * ROUNDS) as u64,
        "each entry must be either in the store or evicted"
    );
    release(displaced);
    assert_eq!(bench.alive(), resident, "the store must not keep evicted entries");
    bench.finish();
}

pub fn replacing_and_removing_on_several_threads_loses_no_entry(make: Make<'_>) {
    let bench = Bench::new(make, 64);
    let mut displaced = on_threads(|thread, displaced| {
        for n in 0..ROUNDS {
            let text = name(thread, n % 40);
            if n % 7 == 3 {
                bench.store.remove(key(&text), displaced);
                assert!(bench.store.peek(key(&text)).is_none(), "only this thread writes `{text}`");
            } else {
                bench.insert(&text, 1, displaced);
            }
            release(bench.store.get(key(&name((thread + 1) % THREADS, n % 40))));
        }
    });
    bench.settle(&mut displaced[0]);
    let resident = bench.visited().len();
    assert_eq!(bench.store.len(), resident);
    assert!(resident <= 64, "{resident} entries exceed the capacity of 64");
    release(displaced);
    assert_eq!(bench.alive(), resident as u64, "an entry is neither in the store nor in `Displaced`");
    bench.finish();
}
