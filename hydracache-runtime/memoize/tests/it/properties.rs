//! Random histories, compared with the uncached function and with a model of the table.

use std::borrow::Cow;
use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use fastrand::Rng;
use hydracache_memoize::memoize;

const SEEDS: u64 = 10;

// Values that a careless key would confuse.
const WORDS: [&[&str]; 5] = [&[], &[""], &["ab"], &["a", "b"], &["b", "a"]];
const FLOATS: [f32; 4] = [0.0, -0.0, f32::NAN, 1.0];
const PATHS: [&str; 3] = ["a/b", "a/b/", "a//b"];

fn pick<T: Copy>(rng: &mut Rng, values: &[T]) -> T {
    values[rng.usize(..values.len())]
}

#[test]
fn a_call_hits_exactly_if_the_same_arguments_succeeded_since_the_last_clear() {
    type Metres = f64;
    #[memoize]
    fn show(
        words: &[&str],
        label: Option<Cow<'_, str>>,
        (length, fails): (Metres, &bool),
        points: Arc<[(f32, u8)]>,
        path: &Path,
        more: Vec<PathBuf>,
    ) -> Result<String, String> {
        let text = format!("{:?}", (words, label, length, fails, points, path, more));
        if *fails { Err(text) } else { Ok(text) }
    }
    for seed in 0..SEEDS {
        let mut rng = Rng::with_seed(seed);
        let mut stored = HashSet::new();
        show::clear();
        for _ in 0..2_000 {
            let words = pick(&mut rng, &WORDS);
            let label = pick(&mut rng, &[None, Some("")]).map(Cow::from);
            let pair = (pick(&mut rng, &FLOATS).into(), &(rng.u8(..8) == 0));
            let points = Arc::new([(pick(&mut rng, &FLOATS), 1)]);
            let path = Path::new(pick(&mut rng, &PATHS));
            let more = vec![pick(&mut rng, &PATHS).into()];

            let hits = show::stats().hits;
            let expected = show::uncached(words, label.clone(), pair, points.clone(), path, more.clone());
            assert_eq!(show(words, label, pair, points, path, more), expected, "seed {seed}");
            let should_hit = expected.is_ok_and(|text| !stored.insert(text));
            assert_eq!(show::stats().hits - hits, u64::from(should_hit), "seed {seed}");
        }
    }
}

#[test]
fn one_shard_evicts_exactly_like_an_lru_list() {
    #[memoize(max_capacity = 50)]
    fn same(n: u32) -> u32 {
        n
    }
    for seed in 0..SEEDS {
        let mut rng = Rng::with_seed(seed);
        let keys = rng.u32(51..200);
        same::clear();
        let mut oldest_first: Vec<_> = (1_000..1_050).map(same).collect();
        let mut expected = same::stats();
        for _ in 0..3_000 {
            let n = rng.u32(..keys);
            if let Some(index) = oldest_first.iter().position(|&other| other == n) {
                oldest_first.remove(index);
                expected.hits += 1;
            } else {
                oldest_first.remove(0);
                expected.loads += 1;
                expected.evictions += 1;
            }
            oldest_first.push(n);
            assert_eq!((same(n), same::stats()), (n, expected), "seed {seed}");
        }
    }
}

#[test]
fn a_recursion_agrees_with_the_plain_one_through_evictions_clears_and_switches() {
    fn edit_distance(from: &[u8], to: &[u8], recurse: fn(&[u8], &[u8]) -> usize) -> usize {
        let ([a, from_rest @ ..], [b, to_rest @ ..]) = (from, to) else { return from.len() + to.len() };
        let replacing = recurse(from_rest, to_rest) + usize::from(a != b);
        replacing.min(recurse(from_rest, to) + 1).min(recurse(from, to_rest) + 1)
    }
    fn plain(from: &[u8], to: &[u8]) -> usize {
        edit_distance(from, to, plain)
    }
    #[memoize]
    fn roomy(from: &[u8], to: &[u8]) -> usize {
        edit_distance(from, to, roomy)
    }
    #[memoize(max_capacity = 16)]
    fn tight(from: &[u8], to: &[u8]) -> usize {
        edit_distance(from, to, tight)
    }
    let sites = ["it::properties::roomy", "it::properties::tight"].map(crate::site);
    for seed in 0..SEEDS {
        let mut rng = Rng::with_seed(seed);
        for _ in 0..200 {
            let [from, to] = [(); 2].map(|()| (0..rng.u8(..6)).map(|_| rng.u8(..4)).collect::<Vec<_>>());
            assert_eq!([roomy(&from, &to), tight(&from, &to)], [plain(&from, &to); 2], "seed {seed}");
            assert!(tight::stats().entries <= 16, "seed {seed}");
            let site = pick(&mut rng, &sites);
            assert!(site.is_enabled() || site.stats().entries == 0, "seed {seed}");
            match rng.u8(..30) {
                0 => site.clear(),
                1 => site.set_enabled(rng.bool()),
                _ => {}
            }
        }
    }
}
