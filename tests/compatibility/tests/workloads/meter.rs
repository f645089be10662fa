//! The counts of a workload. They are taken outside of the cache, so they mean the same in each release.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use hydracache::Runtime;

/// A name and a number. Lower is better.
pub(crate) type Figure = (&'static str, u64);
pub(crate) type Figures = Vec<Figure>;

pub(crate) const WRONG_ANSWERS: &str = "wrong answers";
pub(crate) const PROBLEMS: &str = "problems";

#[derive(Default)]
pub(crate) struct Meter {
    loads: AtomicU64,
    wrong: AtomicU64,
    tokens: Token,
    most_tokens: AtomicU64,
}

/// Held by a running load, or by a value.
pub(crate) type Token = Arc<()>;

impl Meter {
    /// Counts a load.
    pub(crate) fn load(&self) -> Token {
        self.loads.fetch_add(1, SeqCst);
        self.most_tokens.fetch_max(Arc::strong_count(&self.tokens) as u64, SeqCst);
        Arc::clone(&self.tokens)
    }

    pub(crate) fn compare<T: PartialEq>(&self, answer: T, right: T) {
        self.wrong.fetch_add((answer != right).into(), SeqCst);
    }

    pub(crate) fn loads(&self) -> Figure {
        ("loads", self.loads.load(SeqCst))
    }

    pub(crate) fn wrong_answers(&self) -> Figure {
        (WRONG_ANSWERS, self.wrong.load(SeqCst))
    }

    pub(crate) fn most_tokens(&self) -> u64 {
        self.most_tokens.load(SeqCst)
    }
}

/// Counts the problems, and prints them.
pub(crate) fn problems<'r>(runtimes: impl IntoIterator<Item = &'r Runtime>) -> Figure {
    let all: Vec<_> = runtimes.into_iter().flat_map(Runtime::problems).collect();
    for problem in &all {
        println!("  problem: {problem}");
    }
    (PROBLEMS, all.len() as u64)
}

/// An id below `ids`. Low ones are more popular.
pub(crate) fn popular(random: &mut fastrand::Rng, ids: u64) -> u64 {
    (0..3).fold(ids - 1, |most, _| random.u64(..=most))
}
