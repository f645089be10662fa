//! The room for new entries follows the workload.

use std::ops::Range;

use hydracache::{HydraCache, cached};

use super::runtime;

const BYTES: u32 = 100_000;

/// The weights are mixed, with a mean of `BYTES`.
#[cached(weight = |bytes| *bytes)]
fn item(id: u64) -> u32 {
    [BYTES / 2, BYTES, BYTES / 2 * 3][(id % 3) as usize]
}

/// Runs a check with one shard, with several, and with a size in bytes. It gets the number of values that
/// fit.
fn in_each_store(check: impl Fn(u64)) {
    for size in [100, 512] {
        runtime(HydraCache::local().max_capacity(size)).sync_scope(|| check(size));
    }
    runtime(HydraCache::local().max_bytes(500 * u64::from(BYTES))).sync_scope(|| check(500));
}

fn loads(ids: impl Iterator<Item = u64>) -> u64 {
    let before = item::stats().loads;
    ids.for_each(|id| _ = item(id));
    item::stats().loads - before
}

fn rounds(count: usize, ids: Range<u64>) -> impl Iterator<Item = u64> {
    std::iter::repeat_n(ids, count).flatten()
}

/// Each job computes its values ahead, and then reads them. Returns the percentage that is computed again.
fn computed_again(jobs: Range<u64>, values: u64) -> u64 {
    let all = (jobs.end - jobs.start) * values;
    100 * (loads(jobs.flat_map(|job| rounds(2, job * values..(job + 1) * values))) - all) / all
}

#[test]
fn a_job_finds_the_values_that_it_has_computed_ahead() {
    in_each_store(|size| {
        computed_again(0..15, size / 4);
        let percent = computed_again(15..25, size / 4);
        assert!(percent <= 10, "{percent} % with room for {size}");
    });
}

#[test]
fn the_intake_grows_to_a_delay_far_beyond_its_end() {
    runtime(HydraCache::local().max_capacity(100)).sync_scope(|| {
        let read_ahead = |ids: Range<u64>| loads(ids.flat_map(|id| [id + 40, id]));
        read_ahead(0..1_000);
        let loads = read_ahead(1_000..1_500);
        assert!(loads <= 520, "{loads} loads of 500 values");
    });
}

#[test]
fn popular_values_survive_a_scan_after_the_intake_has_grown() {
    in_each_store(|size| {
        computed_again(0..15, size * 3 / 4);
        let percent = computed_again(15..18, size * 3 / 4);
        assert!(percent <= 50, "{percent} % with room for {size}");
        let popular = 100 * size..100 * size + size * 2 / 5;
        loads(rounds(4, popular.clone()).chain(200 * size..203 * size));
        let lost = loads(popular);
        assert!(lost <= size / 10, "{lost} are lost with room for {size}");
    });
}

#[test]
fn a_scan_displaces_the_values_that_were_popular_earlier() {
    in_each_store(|size| {
        computed_again(0..18, size * 3 / 4);
        let earlier = 50 * size..50 * size + size / 3;
        // The first scan moves them to the clock.
        loads(rounds(6, earlier.clone()).chain(300 * size..301 * size));
        let popular = 100 * size..100 * size + size / 3;
        loads(rounds(6, earlier).chain(rounds(6, popular.clone())).chain(200 * size..205 * size));
        let lost = loads(popular);
        assert!(lost <= size / 8, "{lost} are lost with room for {size}");
    });
}

#[test]
fn a_scan_spares_popular_values_that_fill_most_of_the_cache() {
    runtime(HydraCache::local().max_capacity(100)).sync_scope(|| {
        computed_again(0..30, 75);
        loads(rounds(6, 10_000..10_070).chain(20_000..20_500));
        let lost = loads(10_000..10_070);
        assert!(lost <= 10, "{lost} of 70 are lost");
    });
}

#[test]
fn jobs_that_read_their_values_often_keep_the_intake() {
    for (values, most_percent) in [(48, 14), (60, 25), (75, 45)] {
        runtime(HydraCache::local().max_capacity(100)).sync_scope(|| {
            let job = |job: u64| rounds(4, job * values..(job + 1) * values);
            loads((0..20).flat_map(job));
            let percent = 100 * loads((20..40).flat_map(job)) / (20 * values) - 100;
            assert!(percent <= most_percent, "{percent} % of {values} values are computed again");
        });
    }
}

/// While all reads of known keys hit, the new keys look like a scan.
#[test]
fn reads_of_the_latest_keys_keep_the_intake() {
    let in_new_cache = || {
        let mut random = fastrand::Rng::with_seed(1);
        let mut run = |new: Range<u64>| {
            loads(new.flat_map(|id| [0; 4].map(|_| id - random.u64(..44)).into_iter().chain([id + 1])))
        };
        runtime(HydraCache::local().max_capacity(64)).sync_scope(|| {
            run(100..1_100);
            run(1_100..3_100)
        })
    };
    // Each cache has other hashes, so a few of them mistake one evicted key for another.
    let mean = (0..8).map(|_| in_new_cache()).sum::<u64>() / 8;
    assert!(mean <= 2_420, "{mean} loads of 2,000 values");
}

/// Four shards, with about 16 values each.
#[test]
fn the_intake_also_grows_for_a_few_large_values() {
    #[cached(max_bytes = "32MiB", weight = |_| 1 << 19)]
    fn image(id: u64) -> u64 {
        id
    }
    runtime(HydraCache::local()).sync_scope(|| {
        (0..400).flat_map(|job| rounds(2, job * 16..(job + 1) * 16)).for_each(|id| _ = image(id));
        let loads = image::stats().loads;
        assert!(loads <= 8_000, "{loads} loads of 6,400 values");
    });
}

#[test]
fn a_loop_above_the_capacity_hits() {
    in_each_store(|size| {
        let keys = size * 3 / 2;
        loads(rounds(6, 0..keys));
        let hits = keys - loads(0..keys);
        assert!(hits >= size * 6 / 10, "{hits} hits with room for {size}");
    });
}

#[test]
fn the_intake_shrinks_when_popular_values_need_its_room() {
    runtime(HydraCache::local().max_capacity(100)).sync_scope(|| {
        computed_again(0..30, 75);
        let mixed = |calls: Range<u64>| loads(calls.flat_map(|call| [10_000 + call % 70, 20_000 + call]));
        mixed(0..3_000);
        let misses = mixed(3_000..3_700) - 700;
        assert!(misses <= 70, "{misses} misses in 700 reads");
    });
}

/// Zipf 0.8 over 4,000 keys. LRU hits 17 % of these reads, and the 64 most popular keys get 32 %.
#[test]
fn a_small_cache_keeps_the_values_that_are_always_popular() {
    const READS: u64 = 30_000;
    let mut total = 0.0;
    let mut limits = Vec::new();
    for rank in 1..=4_000 {
        total += f64::from(rank).powf(-0.8);
        limits.push(total);
    }
    let mut random = fastrand::Rng::with_seed(1);
    let ids = (0..READS).map(|_| {
        let point = random.f64() * total;
        limits.partition_point(|limit| *limit < point) as u64
    });
    let hits = READS - runtime(HydraCache::local().max_capacity(64)).sync_scope(|| loads(ids));
    assert!(100 * hits > 26 * READS, "{hits} hits in {READS} reads");
}
