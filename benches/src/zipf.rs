//! Skewed keys.

use crate::number::as_f64;

pub(crate) const EXPONENT: f64 = 0.99;

/// An endless, repeatable sequence of ids. The `n`th of `keys` ids is about `n` times less frequent than the
/// first, and popular ids are far apart.
pub(crate) fn ids(keys: u64, seed: u64) -> impl Iterator<Item = u64> {
    ranks(keys, seed).map(|rank| rank * 2_654_435_761 % 1_000_000_007)
}

/// The sequence of [`ids`], with each id as its rank by popularity, from 0.
pub(crate) fn ranks(keys: u64, seed: u64) -> impl Iterator<Item = u64> {
    ranks_with(EXPONENT, keys, seed)
}

/// Ranks with another skew. A lower exponent spreads the requests over more keys.
pub(crate) fn ranks_with(exponent: f64, keys: u64, seed: u64) -> impl Iterator<Item = u64> {
    let weights = (1..=keys).map(|rank| as_f64(rank).powf(-exponent));
    let sums: Vec<f64> =
        weights.scan(0.0, |sum, weight| Some(*sum + weight).inspect(|next| *sum = *next)).collect();
    let (mut random, total) = (fastrand::Rng::with_seed(seed), sums[sums.len() - 1]);
    std::iter::repeat_with(move || {
        let drawn = random.f64() * total;
        sums.partition_point(|sum| *sum < drawn) as u64
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_first_of_25_000_ids_has_a_weight_of_9_percent() {
        assert!((800..1_000).contains(&super::ids(25_000, 0).take(10_000).filter(|id| *id == 0).count()));
    }
}
