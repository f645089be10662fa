//! Each [`PlantedBug`] breaks one rule of the engine. Each test runs a scenario without the bug, which must
//! succeed, and with it, which must fail.
//!
//! The bugs apply to the whole process, so the tests run one at a time.

#![cfg(all(feature = "planted-bugs", feature = "test-util"))]
#![allow(clippy::unwrap_used, reason = "a test that unwraps what is not there has failed")]

#[path = "../support/mod.rs"]
mod support;

mod drops;
mod erasure;
mod extra_loads;
mod hot_caches;
mod lag;
mod leases;
mod nested;
mod schedules;
mod second_tier;
mod stress;

use std::sync::{Mutex, MutexGuard, PoisonError};

use hydracache_runtime::{PlantedBug, plant};

/// How often a scenario runs until it detects a bug.
const TRIES: u32 = 100;

/// Locked by the running test.
static TURN: Mutex<()> = Mutex::new(());

fn turn() -> MutexGuard<'static, ()> {
    TURN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Counts the violations in `scenario`: there must be none without `bug`, and at least one with it.
fn must_go_red(bug: PlantedBug, scenario: impl Fn() -> u64) {
    let _turn = turn();
    assert_eq!(scenario(), 0, "without the bug");
    let planted = plant(bug);
    // Threads may miss the short moment of a bug by chance, but not this often.
    let wrong = (0..TRIES).map(|_| scenario()).find(|&wrong| wrong > 0).unwrap_or(0);
    drop(planted);
    assert!(wrong > 0, "{bug:?} was not detected");
    assert_eq!(scenario(), 0, "without the bug again");
}

/// Every bug needs a test here that detects it.
#[test]
fn every_bug_has_a_test() {
    for bug in PlantedBug::ALL {
        let covered = match bug {
            PlantedBug::NoFence
            | PlantedBug::NoStampCheck
            | PlantedBug::NoFloor
            | PlantedBug::JoinerChecksArrival
            | PlantedBug::FillWithoutToken
            | PlantedBug::ExpireDoesNotBump
            | PlantedBug::ZonedFillMissesWrite
            | PlantedBug::OutdatedAbsence => schedules::COVERED.contains(&bug),
            PlantedBug::EndlessBudget => extra_loads::COVERED.contains(&bug),
            PlantedBug::ErasureTakesNewerValue => erasure::COVERED.contains(&bug),
            PlantedBug::DropUnderLock => drops::COVERED.contains(&bug),
            PlantedBug::HotCacheKeepsRemoved
            | PlantedBug::RemovedEntryIsNotMarked
            | PlantedBug::ReplacedEntryIsNotMarked
            | PlantedBug::HotCacheIgnoresTime
            | PlantedBug::HotCacheIgnoresView
            | PlantedBug::HotCacheIgnoresFunction => hot_caches::COVERED.contains(&bug),
            PlantedBug::LookupBeforeLease | PlantedBug::JoinWithoutLease | PlantedBug::ArrivalBeforeLease => {
                leases::COVERED.contains(&bug)
            }
            PlantedBug::EndlessLease
            | PlantedBug::CatchUpKeepsUnreported
            | PlantedBug::LateWaiterIsNotChecked
            | PlantedBug::TierReadBeforeInvalidation
            | PlantedBug::NoMarkerCheck
            | PlantedBug::MarkersAfterLoad
            | PlantedBug::OverwriteIgnoresOthers
            | PlantedBug::LikelyTagIsTrusted
            | PlantedBug::NoEpochCheck => second_tier::COVERED.contains(&bug),
            PlantedBug::ProvisionalValueStays
            | PlantedBug::ProvisionalValueIsShared
            | PlantedBug::LateWaiterTakesProvisional => lag::COVERED.contains(&bug),
            // The race of processes in `hydracache/tests/disk` detects it.
            PlantedBug::DiskKeepsRemovedMarkers
            // The races and simulations in `hydracache/tests/running_writes` detect these.
            | PlantedBug::DisturbedCallKeepsWaiting
            | PlantedBug::NoLoadIsSpoiled
            | PlantedBug::GateNeverCloses
            | PlantedBug::MissOvertakesQueue
            | PlantedBug::CrowdedLoadIsUsual
            | PlantedBug::GateNeverGivesUp
            | PlantedBug::LaterWriteHidesFromWaiter
            | PlantedBug::WritesShareNoLoad
            | PlantedBug::WriteTakesAnswerOfOtherWrite
            | PlantedBug::LateWaiterIgnoresDeadline
            | PlantedBug::NothingIsHidden
            | PlantedBug::HidingKeepsCheckpoint
            | PlantedBug::CancelledWriteShowsEarly
            | PlantedBug::OuterValueIsNotHidden
            | PlantedBug::MissTakesHidden
            | PlantedBug::WaiterTakesHidden
            // The histories and the kills in `tests/system/tests/announcements` detect these.
            | PlantedBug::BodyBeforeAnnouncement
            | PlantedBug::AnnouncementIsNotRenewed
            | PlantedBug::LeaseEndsBeforeCommit
            | PlantedBug::ClosedBeforeInvalidation
            | PlantedBug::WriteInDoubtIsClosed
            | PlantedBug::TransactionIsNotAnnounced
            | PlantedBug::AnnouncementNeverExpires
            | PlantedBug::RepairOnlyCloses
            | PlantedBug::TierIsUsedBeforeItsList
            | PlantedBug::CatchUpIgnoresOpenWrites
            | PlantedBug::FoundWriteIsForgotten
            | PlantedBug::LaterWritePostpones
            | PlantedBug::DrainLeavesPending
            // Threads rarely meet in the short moments of these bugs. Models detect them.
            | PlantedBug::MarkedBeforeVersion
            | PlantedBug::LogHasNoGaps
            | PlantedBug::LogEndAfterCheck
            | PlantedBug::HidingClosesEarly
            | PlantedBug::ShownAfterRemoval
            | PlantedBug::ReplacedHidingIsNew
            | PlantedBug::SilentConcurrentLoad
            | PlantedBug::WaiterFollowsEarlierLoad
            | PlantedBug::SilentEndOfTurn
            | PlantedBug::HeirIsNotWoken
            | PlantedBug::RecordedBeforeChange
            | PlantedBug::StampAfterLook
            | PlantedBug::OtherCachesNotTold
            | PlantedBug::WaiterIgnoresDependencies
            | PlantedBug::FlightBeforeEnd
            | PlantedBug::KeyJoinsStartedBatch
            | PlantedBug::TargetsOneByOne
            | PlantedBug::FailureWithoutRecord
            | PlantedBug::ClaimAfterWrite
            | PlantedBug::WriteLeavesPinned
            | PlantedBug::MarkerSeenDuringLoad
            | PlantedBug::ValueSurvivesOtherWrite
            | PlantedBug::NumberBeforeVersion
            | PlantedBug::HotCacheIgnoresSubscribers => true,
            _ => nested::COVERED.contains(&bug),
        };
        assert!(covered, "{bug:?}");
    }
}
