//! The hit ratio if a running write marked its targets, so that no load with such a key or tag is stored.
//!
//! It simulates time and uses the real cache. `unless` stands in for the marks. The README has the results.

use std::cell::RefCell;
use std::pin::Pin;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use hydracache::{Clock, HydraCache, Runtime, Source};

const ROWS: u32 = 10_000;
const TICKS_PER_SECOND: u32 = 10_000;

/// The ticks at which counting begins, and at which a run ends.
const WARM: u32 = 30 * TICKS_PER_SECOND;
const END: u32 = 90 * TICKS_PER_SECOND;

static NOW: AtomicU32 = AtomicU32::new(0);

thread_local! {
    /// The running writes: the tick of their end, and their row. An insert knows only the prefix of its tag.
    static WRITES: RefCell<Vec<(u32, Option<u32>)>> = const { RefCell::new(Vec::new()) };
}

#[derive(Debug)]
struct Ticks;

impl Clock for Ticks {
    fn now(&self) -> Duration {
        Duration::from_secs(NOW.load(Relaxed).into()) / TICKS_PER_SECOND
    }
}

fn is_marked(id: u32) -> bool {
    WRITES.with_borrow(|writes| writes.iter().any(|(_, row)| row.is_none_or(|row| row == id)))
}

#[hydracache::cached(
    crate = ::hydracache, ttl = "10s", tags = ["row:{id}"], skip(marks), unless = |_| marks && is_marked(id)
)]
async fn row(id: u32, marks: bool) -> u32 {
    let end = NOW.load(Relaxed) + 20;
    std::future::poll_fn(|_| if NOW.load(Relaxed) < end { Poll::Pending } else { Poll::Ready(id) }).await
}

/// Returns the hits in percent of the reads, and the loads per second.
fn run(cache: &HydraCache, are_inserts: bool, writes_per_second: u32, marks: bool) -> (f64, u32) {
    let weights = (1..=ROWS).map(|rank| f64::from(rank).powf(-0.99));
    let sums: Vec<f64> =
        weights.scan(0.0, |sum, weight| Some(*sum + weight).inspect(|next| *sum = *next)).collect();
    let zipf = |random: &mut fastrand::Rng| {
        let drawn = random.f64() * sums[sums.len() - 1];
        u32::try_from(sums.partition_point(|sum| *sum < drawn)).expect("there are few rows")
    };
    let [mut readers, mut writers] = [1, 2].map(fastrand::Rng::with_seed);
    let mut reads: Vec<Pin<Box<dyn Future<Output = Source>>>> = Vec::new();
    let (mut hits, mut loads) = (0_u32, 0);
    for now in 0..END {
        NOW.store(now, Relaxed);
        if writers.u32(..TICKS_PER_SECOND) < writes_per_second {
            let write = (now + writers.u32(50..=200), (!are_inserts).then(|| zipf(&mut writers)));
            WRITES.with_borrow_mut(|writes| writes.push(write));
        }
        let ended: Vec<_> = WRITES.with_borrow_mut(|all| all.extract_if(.., |one| one.0 == now).collect());
        for (_, written) in ended {
            match written {
                Some(id) if now % 2 == 0 => row::invalidate(id).fire(),
                _ => cache.invalidate_tag(format!("row:{}", written.unwrap_or(ROWS + now))).fire(),
            }
        }
        let id = zipf(&mut readers);
        reads.push(Box::pin(async move { row::fetch(id, marks).await.source }));
        reads.retain_mut(|read| {
            let polled = read.as_mut().poll(&mut Context::from_waker(Waker::noop()));
            hits += u32::from(now >= WARM && polled == Poll::Ready(Source::Hit));
            loads += u32::from(now >= WARM && polled == Poll::Ready(Source::Loaded));
            polled.is_pending()
        });
    }
    WRITES.take();
    (100.0 * f64::from(hits) / f64::from(END - WARM), loads / ((END - WARM) / TICKS_PER_SECOND))
}

fn main() {
    println!("| writes per second | hits, % | with marks | loads per second | with marks |");
    println!("|---|---:|---:|---:|---:|");
    let updates = [0, 10, 100, 1_000].map(|rate| ("updates", rate));
    for (kind, rate) in updates.into_iter().chain([10, 50, 100, 200, 500].map(|rate| ("inserts", rate))) {
        let [plain, marked] = [false, true].map(|marks| {
            NOW.store(0, Relaxed);
            let cache = HydraCache::local().max_capacity(100_000).clock(Ticks).build();
            let runtime = Runtime::builder().cache(cache.clone()).build().expect("the settings are valid");
            runtime.sync_scope(|| run(&cache, kind == "inserts", rate, marks))
        });
        println!("| {rate} {kind} | {:.1} | {:.1} | {} | {} |", plain.0, marked.0, plain.1, marked.1);
    }
}
