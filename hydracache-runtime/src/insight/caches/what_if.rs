//! [`WhatIf`]: how many calls would hit if the cache were smaller or larger, simulated from a sample of the
//! traffic.
//!
//! Four small stores with the policy of the cache stand for half, once, twice and four times its capacity.
//! They see only keys whose hash lies below a threshold, and their capacity is smaller in the same
//! proportion. With little traffic, more keys are sampled. Somebody must look: the simulation begins with the
//! first request and stops ten minutes after the last one.

use std::time::{Duration, Instant};

use serde::Serialize;
use xxhash_rust::xxh3::xxh3_64;

use crate::base::sync::PlainMutex;
use crate::engine::Engine;
use crate::entry::Entry;
use crate::insight::numbers::{float, rounded};
use crate::key::KeyRef;
use crate::memory::store::{self, AnyStore, Displaced};
use crate::observe::Access;
use crate::observe::{observe, usual_entries};

/// The simulated sizes, as multiples of the capacity.
const TIMES: [f64; 4] = [0.5, 1.0, 2.0, 4.0];

/// The smallest simulated cache holds at least this many entries. Fewer make the result inaccurate.
const FEWEST_ENTRIES: f64 = 100.0;

/// The simulated cache of the real size holds at most this many entries.
const MOST_ENTRIES: f64 = 10_000.0;

/// The sampled accesses a second that give a result in the shortest time, with room to spare.
const WANTED_RATE: f64 = 20.0;

/// The traffic is measured over this time.
const PACE: Duration = Duration::from_secs(5);

/// The simulated caches fill for this long before hits are counted.
const WARM_UP: Duration = Duration::from_secs(60);

/// Then hits are counted for at least this long.
const MEASURING: Duration = Duration::from_secs(30);

/// A result needs at least this many sampled accesses.
const FEWEST_ACCESSES: u64 = 200;

/// The simulation stops this long after the last request.
const ATTENTION: Duration = Duration::from_secs(600);

/// The simulation of one cache.
#[derive(Debug, Default)]
pub(crate) struct WhatIf(PlainMutex<Option<Simulation>>);

#[derive(Debug)]
struct Simulation {
    /// The share of keys that is simulated.
    share: f64,
    sizes: [Size; 4],
    /// The moving average of the weights. A miss has no entry yet, so it counts with this weight.
    mean_weight: f64,
    /// The accesses that were simulated.
    accesses: u64,
    /// The sampled accesses that were overwritten before the simulation could read them.
    lost: u64,
    /// The number of reads of the real cache when counting began.
    reads_before: u64,
    /// The sampled accesses since `began`, including those of the warm-up.
    seen: u64,
    /// When the traffic was last measured, and the number of reads of the real cache then.
    paced: (Instant, u64),
    began: Instant,
    counting_since: Option<Instant>,
    looked_at: Instant,
}

#[derive(Debug)]
struct Size {
    store: AnyStore,
    hits: u64,
}

impl Size {
    fn new(engine: &Engine, weight: u64, entries: u64) -> Self {
        let estimated_entries = usize::try_from(entries).unwrap_or(usize::MAX);
        let in_bytes = engine.config().in_bytes;
        let capacity = store::Capacity { weight, estimated_entries, min_entry_weight: 1, in_bytes };
        Self { store: AnyStore::new(engine.config().eviction, capacity), hits: 0 }
    }

    /// Counts a hit, or stores the key as a load would.
    fn access(&mut self, key: u64, weight: u32) {
        // The hashes of the sample all begin with zeros, and stores use their highest bits.
        let key = KeyRef::new(xxh3_64(&key.to_le_bytes()), "");
        let store = self.store.as_dyn();
        if store.get(key).is_some() {
            self.hits += 1;
        } else {
            store.insert(key.to_owned(), Entry::without_value(weight), &mut Displaced::default());
        }
    }
}

/// The result, or how long it takes.
#[derive(Debug, Serialize)]
#[serde(tag = "state", rename_all = "snake_case")]
pub(crate) enum WhatIfReport {
    /// The time is an estimate, and `None` while there is no traffic.
    Collecting {
        ready_in_s: Option<u64>,
    },
    Ready {
        sampled: f64,
        sizes: Vec<SizeReport>,
    },
}

#[derive(Debug, Serialize)]
pub(crate) struct SizeReport {
    pub(crate) times: f64,
    /// In bytes, or in entries if the cache is bounded by entries.
    #[serde(flatten)]
    capacity: Capacity,
    pub(crate) hit_ratio: f64,
    misses_per_s: f64,
}

/// The capacity of a cache.
#[derive(Debug, Clone, Copy, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Capacity {
    CapacityBytes(u64),
    CapacityEntries(u64),
}

impl Capacity {
    /// The capacity of a cache, multiplied by `times`. `None` with a custom store.
    pub(crate) fn of(engine: &Engine, times: f64) -> Option<Self> {
        let config = engine.config();
        #[allow(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "the capacity is positive"
        )]
        let capacity = (float(config.capacity) * times) as u64;
        match capacity {
            0 => None,
            bytes if config.in_bytes => Some(Self::CapacityBytes(bytes)),
            entries => Some(Self::CapacityEntries(entries)),
        }
    }
}

impl WhatIf {
    /// The result. The first call starts the simulation. `None` with a custom store, whose capacity is
    /// unknown.
    pub(crate) fn report(&self, engine: &Engine) -> Option<WhatIfReport> {
        Capacity::of(engine, 1.0)?;
        let mut simulation = self.0.lock();
        let simulation = simulation.get_or_insert_with(|| Simulation::start(engine));
        simulation.looked_at = Instant::now();
        Some(simulation.report(engine))
    }

    /// Simulates the accesses since the last call. Called a few times per second.
    pub(crate) fn advance(&self, engine: &Engine) {
        let mut simulation = self.0.lock();
        let Some(running) = simulation.as_mut() else { return };
        if running.looked_at.elapsed() > ATTENTION {
            engine.reporter().sample_below(0);
            *simulation = None;
            return;
        }
        running.lost += observe(engine).accesses().take(|access| running.access(access));
        if let Some(share) = running.better_share(engine) {
            *running = Simulation { looked_at: running.looked_at, ..Simulation::with_share(engine, share) };
        }
        if running.counting_since.is_none() && running.began.elapsed() > WARM_UP {
            running.count_from_now(engine);
        }
    }

    /// Whether a simulation runs.
    pub(crate) fn is_running(&self) -> bool {
        self.0.lock().is_some()
    }
}

impl Simulation {
    fn start(engine: &Engine) -> Self {
        Self::with_share(engine, share_for(engine, f64::INFINITY))
    }

    fn with_share(engine: &Engine, share: f64) -> Self {
        let entries = float(usual_entries(engine).max(1));
        let capacity = float(engine.config().capacity);
        let size = |times: f64| {
            #[allow(
                clippy::cast_possible_truncation,
                clippy::cast_sign_loss,
                reason = "the capacity is positive"
            )]
            let scaled = |whole: f64| ((whole * times * share) as u64).max(1);
            Size::new(engine, scaled(capacity), scaled(entries))
        };
        let mut simulation = Self {
            share,
            sizes: TIMES.map(size),
            mean_weight: 1.0,
            accesses: 0,
            lost: 0,
            reads_before: 0,
            seen: 0,
            paced: (Instant::now(), engine.inspector().stats().requests()),
            began: Instant::now(),
            counting_since: None,
            looked_at: Instant::now(),
        };
        let threshold = threshold(share);
        // Begins with the entries that are there, so that the caches fill sooner.
        engine.inspector().visit(|key, entry, _| {
            // The engine samples by the upper half of the hash, and an `Access` has its upper 48 bits.
            if key.hash() >> 32 < u64::from(threshold) {
                simulation.access(Access { key: key.hash() >> 16, weight: Some(entry.weight()) });
            }
        });
        simulation.seen = 0;
        // An earlier simulation may have left accesses unread.
        observe(engine).accesses().skip();
        engine.reporter().sample_below(threshold);
        simulation
    }

    /// The share to begin again with, if the traffic is far too low for a result or has risen steeply.
    fn better_share(&mut self, engine: &Engine) -> Option<f64> {
        let (since, reads_before) = self.paced;
        if since.elapsed() < PACE {
            return None;
        }
        let reads = engine.inspector().stats().requests();
        self.paced = (Instant::now(), reads);
        let rate = float(reads.saturating_sub(reads_before)) / since.elapsed().as_secs_f64();
        let wanted = share_for(engine, rate);
        let is_too_small = rate > 0.0 && self.seen < FEWEST_ACCESSES && wanted > 4.0 * self.share;
        // A sampled hit does not use the thread-local cache.
        let is_too_large = self.share > 20.0 * wanted;
        (is_too_small || is_too_large).then_some(wanted)
    }

    /// How long the result will take at the rate of sampled accesses so far. `None` if there were none.
    fn time_left(&self) -> Option<Duration> {
        let elapsed = self.began.elapsed();
        let at_least = (WARM_UP + MEASURING).saturating_sub(elapsed);
        if elapsed < 2 * PACE {
            return Some(at_least);
        }
        let counted = if self.counting_since.is_some() { self.accesses } else { 0 };
        let needed = float(FEWEST_ACCESSES.saturating_sub(counted));
        let sampling = Duration::try_from_secs_f64(elapsed.as_secs_f64() * needed / float(self.seen)).ok()?;
        Some(at_least.max(WARM_UP.saturating_sub(elapsed) + sampling))
    }

    fn access(&mut self, Access { key, weight }: Access) {
        self.accesses += 1;
        self.seen += 1;
        if let Some(weight) = weight {
            self.mean_weight += (f64::from(weight) - self.mean_weight) / 100.0;
        }
        #[allow(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "the mean of such numbers"
        )]
        let weight = weight.unwrap_or(self.mean_weight.round() as u32).max(1);
        self.sizes.iter_mut().for_each(|size| size.access(key, weight));
    }

    /// Ends the warm-up. The simulated caches keep their entries, and their counts begin at zero.
    fn count_from_now(&mut self, engine: &Engine) {
        self.accesses = 0;
        self.lost = 0;
        self.sizes.iter_mut().for_each(|size| size.hits = 0);
        self.reads_before = engine.inspector().stats().requests();
        self.counting_since = Some(Instant::now());
    }

    fn report(&self, engine: &Engine) -> WhatIfReport {
        let counted = self.counting_since.map_or(Duration::ZERO, |since| since.elapsed());
        if counted < MEASURING || self.accesses < FEWEST_ACCESSES {
            return WhatIfReport::Collecting {
                ready_in_s: self.time_left().map(|left| left.as_secs().max(1)),
            };
        }
        let reads = engine.inspector().stats().requests().saturating_sub(self.reads_before);
        let mut sizes = Vec::new();
        for (size, times) in self.sizes.iter().zip(TIMES) {
            let Some(capacity) = Capacity::of(engine, times) else { continue };
            let hit_ratio = self.hit_ratio(size, reads);
            sizes.push(SizeReport {
                times,
                capacity,
                hit_ratio: rounded(hit_ratio),
                misses_per_s: rounded((1.0 - hit_ratio) * float(reads) / counted.as_secs_f64()),
            });
        }
        WhatIfReport::Ready { sampled: rounded(self.share), sizes }
    }

    /// The hit ratio of a simulated size, if the real cache had this many reads meanwhile.
    ///
    /// The sample may contain too many or too few accesses, because some keys are much more frequent than
    /// others. Such keys hit in every size, so the difference to the expected number counts as hits.
    fn hit_ratio(&self, size: &Size, reads: u64) -> f64 {
        let expected = (float(reads) * self.share).max(1.0);
        // Accesses that were lost would have hit as often as the others.
        let scale = 1.0 + float(self.lost) / float(self.accesses.max(1));
        let misses = float(self.accesses - size.hits) * scale;
        (1.0 - misses / expected).clamp(0.0, 1.0)
    }
}

/// The share of keys to simulate at this many reads a second.
fn share_for(engine: &Engine, rate: f64) -> f64 {
    let entries = float(usual_entries(engine).max(1));
    // The smallest simulated cache has half the capacity, and must still hold `FEWEST_ENTRIES`.
    (WANTED_RATE / rate).clamp(2.0 * FEWEST_ENTRIES / entries, MOST_ENTRIES / entries).min(1.0)
}

/// The number below which this share of all 32-bit hashes lies.
fn threshold(share: f64) -> u32 {
    #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a share is between 0 and 1")]
    let threshold = (share * f64::from(u32::MAX)) as u32;
    threshold
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cache::HydraCache;
    use crate::entry::options::CacheOptions;
    use crate::memory::store::Eviction;

    /// Requests that prefer low keys: key `n` is about `n` times less frequent than the first.
    fn skewed_keys() -> impl Iterator<Item = u64> {
        let mut state = 0x9E37_79B9_7F4A_7C15_u64;
        std::iter::repeat_with(move || {
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            let uniform = float(state >> 11) / float(1 << 53);
            #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "below 100,000")]
            let key = 100_000_f64.powf(uniform) as u64;
            key
        })
    }

    async fn read_all(cache: &HydraCache, keys: impl Iterator<Item = u64>) {
        for key in keys {
            let loaded =
                cache.get_or_insert_with(key.to_string(), CacheOptions::new(), || async move { key });
            assert_eq!(loaded.await.expect("the loader cannot fail"), key);
        }
    }

    async fn real_hit_ratio(capacity: u64) -> f64 {
        let cache = HydraCache::local().max_capacity(capacity).build();
        let mut keys = skewed_keys();
        read_all(&cache, keys.by_ref().take(100_000)).await;
        let before = cache.stats();
        read_all(&cache, keys.take(100_000)).await;
        let now = cache.stats();
        float(now.hits - before.hits) / float(now.requests() - before.requests())
    }

    async fn simulated_hit_ratios() -> [f64; 4] {
        let cache = HydraCache::local().max_capacity(4_000).build();
        observe(&cache.engine);
        let mut simulation = Simulation::start(&cache.engine);
        let mut keys = skewed_keys();
        for counts in [false, true] {
            if counts {
                simulation.count_from_now(&cache.engine);
            }
            // The records of a thread are limited, so they are read in between.
            for _ in 0..100 {
                read_all(&cache, keys.by_ref().take(1_000)).await;
                simulation.lost += observe(&cache.engine).accesses().take(|access| simulation.access(access));
            }
        }
        assert!(simulation.lost == 0, "{} accesses were lost", simulation.lost);
        let reads = cache.stats().requests() - simulation.reads_before;
        simulation.sizes.each_ref().map(|size| simulation.hit_ratio(size, reads))
    }

    #[tokio::test]
    #[ignore = "only in the soak"]
    async fn the_simulation_is_close_to_caches_of_that_size() {
        // Each cache has a random seed, and so samples other keys. Now and then one sample is far off.
        let mut samples = Vec::new();
        for _ in 0..5 {
            samples.push(simulated_hit_ratios().await);
        }
        for (at, times) in TIMES.into_iter().enumerate() {
            #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a few thousand")]
            let real = real_hit_ratio((4_000.0 * times) as u64).await;
            samples.sort_by(|one, other| one[at].total_cmp(&other[at]));
            let simulated = samples[2][at];
            assert!((real - simulated).abs() < 0.04, "{times} x: {simulated:.3} simulated, {real:.3} real");
        }
    }

    #[cfg(feature = "eviction")]
    #[tokio::test]
    async fn the_simulation_has_the_policy_of_its_cache() {
        let mut ratios = Vec::new();
        for eviction in [Eviction::Clock, Eviction::S3Fifo, Eviction::TinyLfu] {
            // So small that every key is sampled.
            let cache = HydraCache::local().max_capacity(200).eviction(eviction).build();
            observe(&cache.engine);
            let mut simulation = Simulation::start(&cache.engine);
            // Popular keys, and new ones that are read again soon. Those need a queue for new entries.
            let mut keys = skewed_keys().zip(0..).flat_map(|(key, at)| [key, 1_000_010 + at, 1_000_004 + at]);
            for _ in 0..20 {
                read_all(&cache, keys.by_ref().take(1_000)).await;
                assert_eq!(observe(&cache.engine).accesses().take(|access| simulation.access(access)), 0);
            }
            let real = float(cache.stats().hits) / 20_000.0;
            let simulated = simulation.hit_ratio(&simulation.sizes[1], 20_000);
            assert!(
                (real - simulated).abs() < 0.03,
                "{eviction:?}: {simulated:.3} simulated, {real:.3} real"
            );
            ratios.push(real);
        }
        assert!(ratios[0] > ratios[1] + 0.06, "the policies must differ here: {ratios:?}");
    }

    #[test]
    fn the_time_left_follows_the_sampled_accesses() {
        let cache = HydraCache::local().build();
        let mut simulation = Simulation::start(&cache.engine);
        simulation.began -= Duration::from_secs(20);
        assert_eq!(simulation.time_left(), None, "no traffic");
        simulation.seen = 10;
        let left = simulation.time_left().unwrap().as_secs();
        assert!((430..480).contains(&left), "40 s of warm-up, and 200 accesses at 0.5 a second: {left}");
    }

    #[tokio::test]
    async fn more_keys_are_sampled_at_low_traffic_and_fewer_again_at_high() {
        let cache = HydraCache::local().max_capacity(50_000).build();
        let mut simulation = Simulation::start(&cache.engine);
        simulation.paced.0 -= PACE;
        assert_eq!(simulation.better_share(&cache.engine), None, "no traffic says nothing");
        read_all(&cache, 0..400).await;
        simulation.paced.0 -= PACE;
        assert_eq!(simulation.better_share(&cache.engine), Some(0.2));

        let mut simulation = Simulation::with_share(&cache.engine, 0.2);
        read_all(&cache, std::iter::repeat_n(1, 50_000)).await;
        simulation.paced.0 -= PACE;
        assert!(simulation.better_share(&cache.engine).is_some_and(|share| share < 0.01));
    }

    #[test]
    fn nobody_is_sampled_before_the_first_request() {
        let (cache, what_if) = (HydraCache::local().build(), WhatIf::default());
        observe(&cache.engine);
        what_if.advance(&cache.engine);
        assert!(!what_if.is_running() && cache.engine.inspector().events().watched().is_nothing());
        let first = what_if.report(&cache.engine);
        assert!(matches!(first, Some(WhatIfReport::Collecting { ready_in_s: Some(80..=90) })), "{first:?}");
        assert!(what_if.is_running() && !cache.engine.inspector().events().watched().is_nothing());
    }
}
