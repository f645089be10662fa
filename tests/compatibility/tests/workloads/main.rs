//! What ordinary programs pay: each workload yields counts, which are compared with those in `figures.md`.
//!
//! `cargo xtask workloads` also compiles this program with the previous release, so it uses only the API that
//! both have. `HYDRACACHE_WORKLOAD=hosts` runs only the workloads whose name contains this text.
#![allow(clippy::unwrap_used, reason = "a test that panics fails")]

mod busy_redis;
mod computations;
mod entities;
mod errors;
mod large_program;
mod large_values;
mod meter;
mod refreshes;
mod replicas;
mod rolling_restart;
mod server;
mod shop;
mod simulation;
mod table;
mod traffic;
mod writes;

use meter::Figures;
use replicas::Place::{Memory, Redis};
use shop::Style::{Derived, Plain, Untagged, Wide};
use table::Table;

type Workload = (&'static str, fn() -> Figures);

const WORKLOADS: &[Workload] = &[
    // These three count the heap of the process, so they run before others have started any threads.
    ("entity of 500 rows with 1,000 callers", large_values::many_callers),
    ("1,000 entities share an `Arc` of 500 rows", large_values::shared_arc),
    ("first calls among 30 entities and 120 writes", large_program::first_calls),
    ("shop", || shop::run(Plain, Memory)),
    ("shop, Redis", || shop::run(Plain, Redis)),
    ("shop with the derive", || shop::run(Derived, Memory)),
    ("shop with the derive, Redis", || shop::run(Derived, Redis)),
    ("shop whose reads state no tags", || shop::run(Untagged, Memory)),
    ("shop whose reads state no tags, Redis", || shop::run(Untagged, Redis)),
    ("shop whose writes name the collection", || shop::run(Wide, Memory)),
    ("sign-ups, Redis", entities::sign_ups),
    ("absent rows beside other writes", entities::absent_beside_writes),
    ("absent rows without writes, Redis", entities::absent_without_writes),
    ("cached errors during other writes, Redis", errors::during_other_writes),
    ("list beside other writes, Redis", entities::list_beside_writes),
    ("list with a closure for tags, Redis", entities::tagged_list_beside_writes),
    ("list of 500 rows, Redis", entities::long_list),
    ("lists on 8 replicas, busy Redis", busy_redis::lists),
    ("inner rows on 8 replicas, busy Redis", busy_redis::inner_rows),
    ("post with its author, Redis", entities::posts_with_authors),
    ("write that stores and invalidates", || writes::store_and_invalidate(Memory)),
    ("write that stores and invalidates, Redis", || writes::store_and_invalidate(Redis)),
    ("write with two attributes, Redis bus", writes::two_attributes),
    ("rolling restart of 4 replicas, full Redis bus", rolling_restart::on_a_full_stream),
    ("page of 50 prices", refreshes::page),
    ("polled dashboard", refreshes::dashboard),
    ("export of 1,000 stale rows", refreshes::export),
    ("1,000 hot keys", refreshes::hot_keys),
    ("50 hosts, all healthy", || refreshes::hosts(0, simulation::HANGS)),
    ("50 hosts, 10 time out", || refreshes::hosts(10, simulation::TIMES_OUT)),
    ("50 hosts, 10 hang", || refreshes::hosts(10, simulation::HANGS)),
    ("50 hosts, all hang", || refreshes::hosts(50, simulation::HANGS)),
    ("50 hosts, all refuse", || refreshes::hosts(50, simulation::REFUSES)),
    ("soft timeout, one loop, slow source", refreshes::loop_over_a_slow_source),
    ("soft timeout, one loop, 10 % of the keys are slow", refreshes::loop_over_some_slow_keys),
    ("soft timeout, 100 callers, healthy source", refreshes::callers_of_a_healthy_source),
    ("traffic, light", || traffic::LIGHT.run()),
    ("traffic, overload", || traffic::OVERLOAD.run()),
    ("traffic, overload with Zipf keys", || traffic::ZIPF_OVERLOAD.run()),
    ("traffic beside an export", || traffic::EXPORT.run()),
    ("traffic beside a crawler", || traffic::CRAWLER.run()),
    ("traffic, 10 % slow", || traffic::ZIPF.slow(10).run()),
    ("traffic, 10 % hang", || traffic::FEW_KEYS.hung(10).run()),
    ("traffic, soft timeout, healthy", || traffic::SOFT.run()),
    ("traffic, soft timeout, 10 % slow", || traffic::SOFT.slow(10).run()),
    ("traffic, soft timeout, 40 % slow", || traffic::SOFT.slow(40).run()),
    ("traffic, soft timeout, all slow", || traffic::SOFT.slow(100).run()),
    ("traffic, soft timeout, 5 % hang", || traffic::SOFT.hung(5).run()),
    ("traffic, soft timeout, 10 % slow, pool of 20", || traffic::SOFT.slow(10).pool(20).run()),
    ("cache of 100", computations::small_cache),
    ("recursion without reuse, cache of 100", computations::tiles),
    ("recursion on a grid, cache of 100", computations::grid),
    ("recursion with late reuse, cache of 100", computations::coins),
    ("recursion on worker threads", computations::worker_threads),
    ("command that runs twice, disk", computations::command),
];

#[test]
fn no_workload_is_worse_than_recorded() {
    let variable = |name| std::env::var(name).ok();
    let only = variable("HYDRACACHE_WORKLOAD").unwrap_or_default();
    let is_other_release = variable("HYDRACACHE_WORKLOADS_RELEASE").is_some();
    let records = variable("HYDRACACHE_WORKLOADS_RECORD").is_some();
    let chosen: Vec<_> = WORKLOADS.iter().filter(|(name, _)| name.contains(&only)).collect();
    assert!(!chosen.is_empty(), "no workload has `{only}` in its name");

    let (mut table, mut faults) = (Table::read(), Vec::new());
    for (workload, run) in chosen {
        if !records && workload.contains("Redis") && server::is_missing() {
            continue;
        }
        println!("{workload}");
        let figures = run();
        if records {
            table.record(workload, &figures);
        }
        table.print(workload, &figures);
        faults.extend(table.faults(workload, &figures));
    }
    if records {
        table.write(&WORKLOADS.iter().map(|(name, _)| *name).collect::<Vec<_>>());
    }
    // The previous release is only measured.
    assert!(
        faults.is_empty() || is_other_release,
        "see `Workloads` in tests/README.md:\n{}",
        faults.join("\n")
    );
}
