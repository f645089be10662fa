//! One line of the table: which calls it makes, and how they are timed.

use std::cell::Cell;
use std::time::{Duration, Instant};

use crate::number::{as_f64, nanos};
use crate::zipf;

const KEYS: u64 = 25_000;

/// The length of both words in the recursion.
pub(super) const LETTERS: u32 = 60;

thread_local! {
    pub(super) static LOADS: Cell<u64> = const { Cell::new(0) };
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Who {
    Ours,
    Cached,
    Quick,
    Moka,
}

/// What the arguments of a call are made from.
#[derive(Clone, Copy)]
pub(super) struct Call<'a> {
    pub(super) id: u64,
    pub(super) mail: &'a str,
    pub(super) is_miss: bool,
}

#[derive(Clone, Copy)]
pub(super) enum Pattern {
    /// With the number of calls in a round.
    OneKey(usize),
    Hits,
    Misses,
    /// Too few to fill a cache, because the peers keep each key whole.
    LongMisses,
    Puts,
    Recursion,
}

impl Pattern {
    /// The number of calls before the first round, and in each round.
    fn calls(self) -> (usize, usize) {
        match self {
            Self::OneKey(calls) => (100, calls),
            Self::Hits => (125_000, 40_000),
            Self::Misses => (45_000, 4_000),
            Self::LongMisses => (10, 40),
            Self::Puts => (55_000, 8_000),
            Self::Recursion => (1, 1),
        }
    }

    /// What the cost of a round is divided by.
    pub(super) fn operations(self) -> u64 {
        match self {
            Self::Recursion => u64::from(LETTERS + 1).pow(2),
            _ => self.calls().1 as u64,
        }
    }

    fn ranks(self) -> Box<dyn Iterator<Item = u64>> {
        match self {
            Self::OneKey(_) => Box::new(std::iter::repeat(0)),
            // Each key once, in an order that says nothing about its popularity.
            Self::Hits | Self::Puts => {
                Box::new((0..KEYS).map(|at| at * 7_919 % KEYS).chain(zipf::ranks(KEYS, 0)))
            }
            Self::Misses | Self::LongMisses | Self::Recursion => Box::new(KEYS..),
        }
    }

    fn allows(self, loads: u64) -> bool {
        match self {
            // A sharded cache may evict before it is full.
            Self::OneKey(_) | Self::Hits => loads <= self.operations() / 500,
            Self::Misses | Self::LongMisses | Self::Puts | Self::Recursion => loads == self.operations(),
        }
    }
}

type Play = fn(Who, &[Call<'_>]);

pub(super) struct Case {
    pub(super) name: &'static str,
    pub(super) pattern: Pattern,
    /// The most instructions that HydraCache may take.
    pub(super) limit: Option<u64>,
    play: Play,
}

impl Case {
    pub(super) const fn new(name: &'static str, pattern: Pattern, play: Play) -> Self {
        Self { name, pattern, limit: None, play }
    }

    pub(super) const fn at_most(self, instructions: u64) -> Self {
        Self { limit: Some(instructions), ..self }
    }

    /// The nanoseconds of an operation, for each cache and round. The caches take turns with the same calls.
    pub(super) fn run<const N: usize>(&self, caches: [Who; N], rounds: usize) -> [Vec<f64>; N] {
        let (mut ranks, (warm_up, each)) = (self.pattern.ranks(), self.pattern.calls());
        self.with_calls(ranks.by_ref().take(warm_up), |calls| caches.map(|who| (self.play)(who, calls)));
        let round =
            |_| self.with_calls(ranks.by_ref().take(each), |calls| caches.map(|who| self.turn(who, calls)));
        let rounds: Vec<_> = (0..rounds).map(round).collect();
        std::array::from_fn(|at| rounds.iter().map(|round| round[at]).collect())
    }

    fn turn(&self, who: Who, calls: &[Call<'_>]) -> f64 {
        LOADS.set(0);
        let took = measured(self.play, who, calls);
        assert!(self.pattern.allows(LOADS.get()), "{}: {who:?} has {} loads", self.name, LOADS.get());
        nanos(took) / as_f64(self.pattern.operations())
    }

    /// The addresses lie in one string, so that reading them costs little.
    fn with_calls<T>(&self, ranks: impl Iterator<Item = u64>, work: impl FnOnce(&[Call<'_>]) -> T) -> T {
        let ids: Vec<_> = ranks.map(|rank| (rank + 1) * 2_654_435_761 % 9_999_991).collect();
        let mail = |id: &u64| format!("{}{id:07}@example.org", &"customer"[..=(id % 8) as usize]);
        let mails = ids.iter().map(mail).collect::<Vec<_>>().join("\n");
        let is_miss = matches!(self.pattern, Pattern::Misses | Pattern::LongMisses);
        work(&ids.iter().zip(mails.lines()).map(|(&id, mail)| Call { id, mail, is_miss }).collect::<Vec<_>>())
    }
}

/// The function in which valgrind counts.
pub(super) fn measured_function() -> &'static str {
    std::any::type_name_of_val(&measured)
}

#[inline(never)]
fn measured(play: Play, who: Who, calls: &[Call<'_>]) -> Duration {
    let began = Instant::now();
    play(who, calls);
    began.elapsed()
}
