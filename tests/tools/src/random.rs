//! Seeded random choices, so that a seed determines a whole simulation.

/// Random choices that a seed repeats.
#[derive(Debug, Clone)]
pub struct Random(fastrand::Rng);

impl Random {
    /// Starts the sequence of this seed.
    pub fn new(seed: u64) -> Self {
        Self(fastrand::Rng::with_seed(seed))
    }

    /// A number of 53 bits.
    #[expect(clippy::should_implement_trait, reason = "it never ends, so it returns no `Option`")]
    pub fn next(&mut self) -> u64 {
        self.0.u64(..1 << 53)
    }

    /// A number in `low..high`, or `low` if the range is empty.
    pub fn range(&mut self, low: u64, high: u64) -> u64 {
        self.0.u64(low..high.max(low + 1))
    }

    /// True in `per_mille` of 1,000 cases.
    pub fn chance(&mut self, per_mille: u64) -> bool {
        self.0.u64(..1_000) < per_mille
    }

    /// One of these.
    pub fn pick<T: Copy>(&mut self, from: &[T]) -> T {
        *self.0.choice(from).unwrap()
    }
}
