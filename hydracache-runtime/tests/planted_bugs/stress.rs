//! The staleness checker detects each bug that lets stale values through, in random runs.

use hydracache_runtime::{Eviction, PlantedBug};

use crate::must_go_red;
use crate::support::stress::{Ask, Entrance, Scenario, Upset, run};

/// The maximum number of rounds. The checker stops at the first violation.
const ROUNDS: u64 = 20_000;

fn violations(entrance: Entrance, upsets: &'static [Upset], asks: &'static [Ask]) -> u64 {
    let scenario = Scenario {
        eviction: Eviction::Clock,
        entrance,
        capacity: 10_000,
        // Only a few keys, so that loads, writes and reads of the same key overlap.
        keys: 4,
        rounds: ROUNDS,
        upsets,
        asks,
        until_violation: true,
        prepare: |builder| builder,
    };
    run(&scenario).violations
}

#[test]
fn loads_without_the_fence() {
    must_go_red(PlantedBug::NoFence, || {
        violations(Entrance::Typed, &[Upset::Key, Upset::Put], &[Ask::Get, Ask::Load])
    });
}

#[test]
fn reads_without_the_comparison_of_stamps() {
    must_go_red(PlantedBug::NoStampCheck, || {
        violations(Entrance::Typed, &[Upset::Tag, Upset::Clear], &[Ask::Get, Ask::Load])
    });
}

#[test]
fn tags_without_memory() {
    must_go_red(PlantedBug::NoFloor, || {
        violations(Entrance::Function, &[Upset::LateTag, Upset::Key], &[Ask::Get, Ask::Load])
    });
}

#[test]
fn joiners_that_compare_with_their_arrival() {
    must_go_red(PlantedBug::JoinerChecksArrival, || {
        violations(Entrance::Function, &[Upset::LateTag], &[Ask::Get, Ask::Load])
    });
}

#[test]
fn fills_without_their_token() {
    must_go_red(PlantedBug::FillWithoutToken, || {
        violations(Entrance::Typed, &[Upset::Key, Upset::Tag], &[Ask::Get, Ask::Fill])
    });
}

#[test]
fn expiries_that_do_not_bump_the_epoch() {
    must_go_red(PlantedBug::ExpireDoesNotBump, || {
        violations(Entrance::Typed, &[Upset::Expire], &[Ask::Get, Ask::Load])
    });
}

#[test]
fn old_values_without_the_comparison_of_stamps() {
    must_go_red(PlantedBug::NoStampCheck, || {
        violations(Entrance::Typed, &[Upset::Tag, Upset::Clear], &[Ask::Refreshing])
    });
}

#[test]
fn refreshes_without_the_fence() {
    must_go_red(PlantedBug::NoFence, || {
        violations(Entrance::Typed, &[Upset::Key, Upset::Put], &[Ask::Get, Ask::Refreshing])
    });
}

#[test]
fn bulk_loads_without_the_fence() {
    must_go_red(PlantedBug::NoFence, || {
        violations(Entrance::Typed, &[Upset::Key, Upset::Intent], &[Ask::Get, Ask::Bulk])
    });
}

#[test]
fn loads_that_a_prefix_overtakes_without_the_fence() {
    must_go_red(PlantedBug::NoFence, || {
        violations(Entrance::Typed, &[Upset::Prefix], &[Ask::Get, Ask::Load])
    });
}
