//! One scenario for each rule. It succeeds, and fails as soon as the rule is switched off.

mod raft;
mod registry;
mod rule_1;
mod rule_10;
mod rule_11;
mod rule_2;
mod rule_3;
mod rule_4;
mod rule_5;
mod rule_6;
mod rule_7;
mod rule_8;
mod rule_9;
mod stage;

use hydracache_cluster::{PlantedBug, plant};

use crate::world::{Violation, World};

/// Plays the scenario without the bug and with it. Without one of the rules there must be a stale read, and
/// without a rule for raft or the registry the cluster must get stuck.
fn fails_only_with(bug: PlantedBug, rule: &str, scenario: fn() -> World) {
    let mut world = scenario();
    if let Some(violation) = world.violation.take().or(world.split.take()) {
        panic!("the protocol fails: {violation:?}\n{}", world.story());
    }
    let planted = plant(bug);
    let world = scenario();
    drop(planted);
    let expected = |violation: &Violation| match violation {
        Violation::StaleRead(_) => rule.starts_with("rule_"),
        Violation::Stuck(_) => !rule.starts_with("rule_"),
        Violation::Split(_) | Violation::LostEntries(_) => false,
    };
    let found = world.violation.as_ref();
    assert!(found.is_some_and(expected), "{bug:?} led to {found:?}\n{}", world.story());
}

#[test]
fn a_client_takes_part_in_the_flush_after_an_outage() {
    fails_only_with(PlantedBug::OutageKeepsValues, "rule_10", rule_10::client_reads_after_an_outage);
    fails_only_with(PlantedBug::OutageKeepsValues, "rule_10", rule_10::client_writes_in_an_outage);
}

macro_rules! scenarios {
    ($($bug:ident => $rule:ident::$name:ident,)*) => {
        $(
            #[test]
            fn $name() {
                fails_only_with(PlantedBug::$bug, stringify!($rule), $rule::$name);
            }
        )*

        /// The documentation of the protocol names the scenario of each rule.
        #[test]
        fn the_documentation_names_every_scenario() {
            let documentation = include_str!("../../../src/core/mod.rs");
            for (bug, name) in [$((stringify!($bug), stringify!($name)),)*] {
                assert!(documentation.contains(&format!("`{bug}` | `{name}`")), "{name} is missing for {bug}");
            }
        }

        /// Does not compile if a bug has no scenario.
        const _: fn(PlantedBug) = |bug| match bug {
            $(PlantedBug::$bug => {})*
        };
    };
}

scenarios! {
    InvalidationsIgnoreLoads => rule_1::load_overtaken_by_invalidation,
    ReportBeforeInvalidation => rule_1::read_after_report,
    SkippedEntriesAreIgnored => rule_1::value_cached_before_skipped_entries,
    StartIgnoresCheckpoint => rule_1::load_after_a_restart,
    FlushesIgnoreLoads => rule_1::load_overtaken_by_skipped_entries,
    ReadsNeedNoLease => rule_2::read_of_a_node_that_is_cut_off,
    LookUpBeforeLeaseCheck => rule_2::lease_renewed_during_a_read,
    JoinsNeedNoLease => rule_2::load_joined_without_a_lease,
    LeaseCheckUsesOldTime => rule_2::read_right_after_a_pause,
    LeaseBeginsWithGrant => rule_3::slow_grant,
    NoMarginForClockDrift => rule_3::clocks_that_drift,
    LeaderDoesNotAskMajority => rule_4::request_to_a_former_leader,
    EarlierAnswerCounts => rule_4::answer_to_an_earlier_question,
    HolderIsRecordedLate => rule_4::write_during_a_lease_request,
    HolderMayLag => rule_4::request_of_a_node_that_is_behind,
    FormerLeaderGrants => rule_4::client_of_a_former_leader,
    FinalBeforeCommit => rule_5::leader_dies_before_the_commit,
    FinalBeforeHolders => rule_5::holder_that_hears_nothing,
    RemovalEndsLeases => rule_5::removed_member_wakes_up,
    ProcessIdIsReused => rule_5::replaced_client_wakes_up,
    NewLeaderDoesNotWait => rule_6::lease_of_a_dead_leader,
    PeerNeedsNoLease => rule_7::peer_without_a_lease,
    PeerMayLag => rule_7::peer_that_is_behind,
    PositionIgnoresRunningEntry => rule_7::load_while_an_entry_is_applied,
    PositionBeforeLoad => rule_7::invalidation_before_the_load_is_registered,
    ClientGoesBack => rule_8::client_changes_to_a_member_that_is_behind,
    WritesAreNotSynced => rule_9::power_failure_after_the_commit,
    OldWritesAreNotSynced => rule_9::power_failure_after_a_crash,
    OutageKeepsValues => rule_10::writes_without_a_majority,
    LostNodeKeepsValues => rule_11::restart_of_a_writer_that_is_cut_off,
    ChangeIsNotSaved => raft::power_failure_after_a_removal,
    RemovedLeaderStays => raft::removed_member_is_elected,
    ChangeSettlesTooEarly => raft::removed_member_is_switched_off,
    LostSnapshotIsNotRepeated => raft::lost_snapshot,
    RepeatedJoinCounts => registry::late_join_of_a_replaced_process,
}
