//! What a second tier on the disk costs, compared with the disk store of `cached` and with plain files.
//!
//! Our miss takes a load lock for all processes, and writes a file. `cached` writes to one database, which
//! only one process can open. Our first hit also reads three markers, and the metadata of two files.

#![allow(clippy::unnecessary_wraps, reason = "the disk store of `cached` needs a `Result`")]

use std::hint::black_box;
use std::ops::Range;
use std::time::Instant;
use std::{env, fs};

use cached::macros::concurrent_cached;
use hydracache::{DiskTier, HydraCache, Runtime};

use crate::contestants::ours::runtime_with;
use crate::number::{as_f64, nanos};
use crate::rounds::{Effort, Figures};
use crate::table::Section;

/// The keys of one round. They fit into the memory.
const KEYS: u64 = 500;

/// 1 KiB.
fn text(id: u64) -> String {
    format!("{id:016x}").repeat(64)
}

#[hydracache::cached(crate = ::hydracache, name = "disk.text")]
fn ours(id: u64) -> String {
    text(id)
}

#[concurrent_cached(disk = true, disk_dir = "cached", map_error = |error| error.to_string())]
fn durable(id: u64) -> Result<String, String> {
    Ok(text(id))
}

#[concurrent_cached(disk = true, disk_dir = "cached", durable = false, map_error = |error| error.to_string())]
fn not_durable(id: u64) -> Result<String, String> {
    Ok(text(id))
}

/// A new run of a program: nothing is in its memory.
fn run(folder: &str) -> Runtime {
    let cache = HydraCache::local().tier(DiskTier::open(folder).max_bytes(8 << 30)).build();
    runtime_with(cache).build().expect("the settings are right")
}

/// Nanoseconds for each id.
fn time<R>(ids: Range<u64>, call: impl Fn(u64) -> R) -> f64 {
    let (count, began) = (ids.end - ids.start, Instant::now());
    ids.for_each(|id| drop(black_box(call(black_box(id)))));
    nanos(began.elapsed()) / as_f64(count)
}

/// Nanoseconds for each id, after each was read a few times.
fn repeated<R>(ids: Range<u64>, call: impl Fn(u64) -> R) -> f64 {
    (0..4).fold(0.0, |_, _| time(ids.clone(), &call))
}

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("A second tier on the disk");
    section.note(
        "Blocking functions with values of 1 KiB, in the temporary folder, which is in the page cache. `cached` has \
         `disk = true`. By default it syncs each value; with `durable = false` it does not, and may lose values at the exit.",
    );
    // `cached` takes its folder as a literal. This row has its own process.
    let folder = tempfile::tempdir().expect("there is a temporary folder");
    env::set_current_dir(&folder).and_then(|()| fs::create_dir("plain")).expect("it can be used");
    let (misses, hits) = calls(effort);
    section.times(&misses, &misses[0]);
    section.times(&hits, &hits[4]);

    let entries = if effort.quick { 10_000 } else { 1_000_000 };
    run("large").sync_scope(|| time(0..entries, ours));
    let opening = time(0..1, |id| run("large").sync_scope(|| (ours(id), assert_eq!(ours::stats().loads, 0))));
    section.note(format!(
        "From nothing to the first hit in a folder of {entries} values: {:.1} ms.",
        opening / 1e6
    ));
    section
}

fn calls(effort: Effort) -> ([Figures; 3], [Figures; 5]) {
    let figures = |name| Figures { name, samples: Vec::new() };
    let mut misses =
        ["`#[cached]`, a miss that stores", "`cached`, a miss", "`cached`, `durable = false`, a miss"]
            .map(figures);
    let mut hits = [
        "`#[cached]`, the first hit in a process",
        "`#[cached]`, a repeated hit",
        "`cached`, a repeated hit",
        "`cached`, `durable = false`, a repeated hit",
        "`fs::read`",
    ]
    .map(figures);
    let plain = |id: u64| env::current_dir().expect("it was set").join(format!("plain/{id}"));
    for round in 0..if effort.quick { 3 } else { 31 } {
        let ids = || round * KEYS..(round + 1) * KEYS;
        let paths: Vec<_> = ids().map(plain).collect();
        let path = |id| &paths[usize::try_from(id % KEYS).expect("they are few")];
        ids().for_each(|id| fs::write(path(id), text(id)).expect("the disk has room"));
        let (first, next) = (run("ours"), run("ours"));
        let times = [first.sync_scope(|| time(ids(), ours)), time(ids(), durable), time(ids(), not_durable)];
        misses.iter_mut().zip(times).for_each(|(figures, time)| figures.samples.push(time));
        let times = next.sync_scope(|| {
            let read = |id| fs::read(path(id)).expect("it was written");
            let first = time(ids(), ours);
            [
                first,
                repeated(ids(), ours),
                repeated(ids(), durable),
                repeated(ids(), not_durable),
                time(ids(), read),
            ]
        });
        hits.iter_mut().zip(times).for_each(|(figures, time)| figures.samples.push(time));
        assert_eq!(next.default_cache().stats().tier_hits, KEYS, "each value comes from the disk once");
    }
    (misses, hits)
}
