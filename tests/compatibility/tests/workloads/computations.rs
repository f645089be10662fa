//! Blocking functions: a small cache, recursions, and a command.

use fastrand::Rng;
use hydracache::testing::ManualClock;
use hydracache::{DiskTier, HydraCache, Runtime, cached};

use crate::meter::{Figures, Meter, Token, popular, problems};

/// A recursion that loses its states takes exponential time. After this many loads, it gives a wrong answer
/// instead.
const GIVE_UP_AT: u64 = 100_000;

/// Stands for a large value without serde, such as an image. The meter counts how many are alive.
#[derive(Clone)]
struct Value {
    number: u64,
    _alive: Token,
}

impl Value {
    fn compute(meter: &Meter, compute: impl FnOnce() -> u64) -> Self {
        let number = if meter.loads().1 < GIVE_UP_AT { compute() } else { 0 };
        Self { number, _alive: meter.load() }
    }
}

fn in_a_cache_of_100(program: impl FnOnce(&Meter)) -> Figures {
    let cache = HydraCache::local().max_capacity(100).clock(ManualClock::new());
    let (runtime, meter) = (Runtime::builder().cache(cache).build().unwrap(), Meter::default());
    runtime.sync_scope(|| program(&meter));
    vec![
        meter.wrong_answers(),
        meter.loads(),
        ("most values alive", meter.most_tokens()),
        problems([&runtime]),
    ]
}

/// A tile is made of four smaller ones. Its number is the sum of the ids of the smallest.
#[cached(skip(meter), memory_only)]
fn tile(meter: &Meter, zoom: u32, id: u64) -> Value {
    let parts = (0..4).map(|part| tile(meter, zoom - 1, id * 4 + part).number);
    Value::compute(meter, || if zoom == 0 { id } else { parts.sum() })
}

pub(crate) fn small_cache() -> Figures {
    in_a_cache_of_100(|meter| {
        let mut random = Rng::with_seed(1);
        for _ in 0..20_000 {
            let id = popular(&mut random, 500);
            meter.compare(tile(meter, 0, id).number, id);
        }
    })
}

/// None of the 5,461 tiles is needed twice.
pub(crate) fn tiles() -> Figures {
    in_a_cache_of_100(|meter| meter.compare(tile(meter, 6, 0).number, (0..4_096).sum()))
}

#[cached(skip(meter), memory_only)]
fn paths(meter: &Meter, down: usize, right: usize) -> Value {
    Value::compute(meter, || match (down, right) {
        (0, _) | (_, 0) => 1,
        _ => paths(meter, down - 1, right).number.wrapping_add(paths(meter, down, right - 1).number),
    })
}

/// Each state is needed again one row later, and a row is longer than the capacity.
pub(crate) fn grid() -> Figures {
    let mut row = [1_u64; 201];
    for right in (0..20).flat_map(|_| 1..=200) {
        row[right] = row[right].wrapping_add(row[right - 1]);
    }
    in_a_cache_of_100(|meter| meter.compare(paths(meter, 20, 200).number, row[200]))
}

const COINS: [usize; 6] = [1, 2, 5, 10, 20, 50];

/// The ways to pay an amount with the first kinds of coins.
#[cached(skip(meter), memory_only)]
fn ways(meter: &Meter, kinds: usize, amount: usize) -> Value {
    Value::compute(meter, || {
        let Some(last) = kinds.checked_sub(1) else { return (amount == 0).into() };
        let without = ways(meter, last, amount).number;
        without + amount.checked_sub(COINS[last]).map_or(0, |rest| ways(meter, kinds, rest).number)
    })
}

/// It computes 2,000 states before it needs one of them again.
pub(crate) fn coins() -> Figures {
    let mut by_amount = [0; 1_001];
    by_amount[0] = 1;
    for coin in COINS {
        (coin..=1_000).for_each(|amount| by_amount[amount] += by_amount[amount - coin]);
    }
    in_a_cache_of_100(|meter| meter.compare(ways(meter, COINS.len(), 1_000).number, by_amount[1_000]))
}

#[cached(skip(meter))]
fn steps(meter: &Meter, worker: u32, left: u32) -> u32 {
    meter.load();
    if left == 0 { 0 } else { steps(meter, worker, left - 1) + 1 }
}

/// A cache that misjudges the bounds of neighbouring stacks aborts the process here.
pub(crate) fn worker_threads() -> Figures {
    let (runtime, meter) =
        (&Runtime::builder().cache(HydraCache::local()).build().unwrap(), &Meter::default());
    std::thread::scope(|threads| {
        for worker in 0..4 {
            threads.spawn(move || meter.compare(runtime.sync_scope(|| steps(meter, worker, 1_000)), 1_000));
        }
    });
    vec![meter.wrong_answers(), meter.loads(), problems([runtime])]
}

#[cached(name = "command.render", version = 1, skip(meter))]
fn render(meter: &Meter, text: &str) -> String {
    meter.load();
    text.to_uppercase()
}

/// Ten of 200 texts are new in the second run.
pub(crate) fn command() -> Figures {
    let (folder, meter) = (tempfile::tempdir().unwrap(), Meter::default());
    let runs = [0..200, 10..210].map(|texts| {
        let cache = HydraCache::local().tier(DiskTier::open(folder.path()));
        let runtime = Runtime::builder().cache(cache).build().unwrap();
        for text in texts.map(|number| format!("text {number}")) {
            meter.compare(runtime.sync_scope(|| render(&meter, &text)), text.to_uppercase());
        }
        runtime
    });
    vec![meter.wrong_answers(), meter.loads(), problems(&runs)]
}
