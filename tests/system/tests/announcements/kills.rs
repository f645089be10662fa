//! Replicas that are killed with `SIGKILL` inside their writes.

use std::thread;
use std::time::{Duration, Instant};

use hydracache::Runtime;
use hydracache_runtime::PlantedBug;
use test_tools::speed;
use test_tools::wait::{until, until_blocking};

use crate::bank::{End, Way, balance};
use crate::replica::{LATEST_COMMIT, Order, Place, Replica, Site};
use crate::{HUNG, SECOND, alone};

/// How long after a death its rows may be stale. With the default timeout, that is 15 s.
const REPAIR: Duration = LATEST_COMMIT.saturating_add(Duration::from_secs(5));

/// No write has this row.
const UNTOUCHED: u64 = 1000;

/// The rows that a replica still returns in their first version at the deadline.
fn stale_rows(reader: &mut Replica, rows: &[u64], deadline: Instant) -> Vec<u64> {
    let mut stale = rows.to_vec();
    until_blocking("the deadline", || {
        stale.retain(|id| reader.ask(Order::Read(*id)) == 0);
        stale.is_empty() || Instant::now() > deadline
    });
    stale
}

/// Two writers die, of which one has its caching switched off. Returns the promises that were broken.
fn deaths_inside_each_way_to_write(place: Place, bug: Option<PlantedBug>) -> Vec<String> {
    let Some(mut site) = Site::new(place, bug) else { return Vec::new() };
    let (mut reader, mut worker, mut writer) = (site.start(), site.start(), site.start());
    let (exits, idles) = (site.start(), site.start());
    site.setup.is_caching = false;
    let mut switched_off = site.start();
    let (failed, cancelled, imported) = (20, 21, 22);
    let mut exact = Vec::new();
    for (id, way) in (0..).zip(Way::EXACT) {
        writer.ask(Order::Begin(way, id));
        switched_off.ask(Order::Begin(way, id + 100));
        exact.extend([id, id + 100]);
    }
    writer.ask(Order::Begin(Way::Import, imported));
    writer.ask(Order::Begin(Way::Tag, failed));
    writer.ask(Order::End(End::Fails, failed));
    writer.ask(Order::Begin(Way::Tag, cancelled));
    writer.ask(Order::End(End::IsCancelled, cancelled));
    for &id in exact.iter().chain(&[imported, failed, UNTOUCHED]) {
        reader.warm(id);
    }

    let mut broken = Vec::new();
    for &id in &exact {
        // An earlier job has cached the old row again.
        worker.ask(Order::Job(id));
        site.rows.commit(id);
        if worker.ask(Order::Job(id)) == 0 {
            broken.push(format!("a job reads the old row {id}"));
        }
    }
    site.rows.commit(imported);
    if place != Place::Cluster {
        assert!(exact.iter().all(|id| reader.hits(*id)), "only the process that catches up reloads");
    }

    exits.exit();
    drop((idles, writer, switched_off));
    let deadline = Instant::now() + if bug.is_some() { REPAIR } else { speed::limit(REPAIR).min(HUNG / 2) };
    // These commits land after the death.
    site.rows.commit(failed);
    site.rows.commit(cancelled);
    let rows = [&exact[..], &[imported, failed, cancelled]].concat();
    broken.extend(stale_rows(&mut reader, &rows, deadline).iter().map(|id| format!("row {id} stays stale")));
    if bug.is_none() {
        until_blocking("a repair is counted", || reader.ask(Order::Repairs) + worker.ask(Order::Repairs) > 0);
        // A cluster flushes after any lost node.
        assert!(place == Place::Cluster || reader.hits(UNTOUCHED), "no end of a process costs other rows");
    }
    broken
}

#[test]
fn on_a_tier_both_promises_hold() {
    assert_eq!(deaths_inside_each_way_to_write(Place::Tier, None), [""; 0]);
}

#[test]
fn on_a_bus_both_promises_hold() {
    assert_eq!(deaths_inside_each_way_to_write(Place::Bus, None), [""; 0]);
}

#[test]
fn on_the_disk_both_promises_hold() {
    assert_eq!(deaths_inside_each_way_to_write(Place::Disk, None), [""; 0]);
}

#[test]
fn in_a_cluster_both_promises_hold() {
    assert_eq!(deaths_inside_each_way_to_write(Place::Cluster, None), [""; 0]);
}

/// What a process reads first, if it starts after all others have died.
fn first_read_after_all_have_died(place: Place, bug: Option<PlantedBug>) -> Option<u64> {
    let mut site = Site::new(place, bug)?;
    let (mut reader, mut writer) = (site.start(), site.start());
    reader.warm(7);
    reader.exit();
    writer.ask(Order::Begin(Way::Tag, 7));
    site.rows.commit(7);
    drop(writer);
    // Leases count real time.
    thread::sleep(REPAIR);
    Some(site.start().ask(Order::Read(7)))
}

/// Whether a commit is repaired that lands at the last moment, after a new process has cached the old row.
fn is_the_latest_commit_repaired(place: Place, bug: Option<PlantedBug>) -> bool {
    let mut site = Site::new(place, bug).unwrap();
    let mut writer = site.start();
    writer.ask(Order::Begin(Way::Tag, 7));
    drop(writer);
    thread::sleep(LATEST_COMMIT);
    let mut reader = site.start();
    reader.warm(7);
    site.rows.commit(7);
    stale_rows(&mut reader, &[7], Instant::now() + REPAIR).is_empty()
}

/// Runs a check for each case. They mostly wait, so they run at the same time.
fn each<T: Send>(cases: impl IntoIterator<Item = T>, check: impl Fn(T) + Sync) {
    thread::scope(|scope| cases.into_iter().for_each(|case| drop(scope.spawn(|| check(case)))));
}

#[test]
fn a_tier_is_repaired_before_the_first_read_of_a_new_process() {
    each([Place::Tier, Place::Disk], |place| {
        assert_ne!(first_read_after_all_have_died(place, None), Some(0), "{place:?}");
    });
}

#[test]
#[ignore = "only in the soak"]
fn the_planted_bugs_of_a_tier_are_detected() {
    let bugs = [
        (PlantedBug::CatchUpIgnoresOpenWrites, "a job reads"),
        (PlantedBug::FoundWriteIsForgotten, "a job reads"),
        (PlantedBug::AnnouncementNeverExpires, "row 0 stays"),
        (PlantedBug::RepairOnlyCloses, "row 0 stays"),
        (PlantedBug::WriteInDoubtIsClosed, "row 20 stays"),
    ];
    for place in [Place::Tier, Place::Disk] {
        for (bug, expected) in bugs {
            let broken = deaths_inside_each_way_to_write(place, Some(bug));
            assert!(broken.iter().any(|one| one.contains(expected)), "{place:?}, {bug:?}: {broken:?}");
        }
        // A bus repeats its repair a second later, which hides this bug in the histories.
        assert!(is_the_latest_commit_repaired(place, None), "{place:?}");
        assert!(!is_the_latest_commit_repaired(place, Some(PlantedBug::LeaseEndsBeforeCommit)), "{place:?}");
        // By chance, the new process may read the list before its first call.
        let bug = Some(PlantedBug::TierIsUsedBeforeItsList);
        assert!((0..10).any(|_| first_read_after_all_have_died(place, bug) == Some(0)), "{place:?}");
    }
}

#[test]
fn a_death_covers_a_target_from_the_result_and_those_that_are_pending() {
    let cases = [Place::Tier, Place::Bus].map(|place| [(place, Way::Late), (place, Way::Lagging)]);
    each(cases.concat(), |(place, way)| {
        let Some(mut site) = Site::new(place, None) else { return };
        let (mut reader, mut writer) = (site.start(), site.start());
        reader.warm(7);
        writer.ask(Order::Begin(way, 7));
        site.rows.commit(7);
        if way == Way::Lagging {
            writer.ask(Order::End(End::Returns, 7));
        }
        // Neither write waits for its announcement, but this one does, and it is sent later.
        writer.ask(Order::Begin(Way::Tag, 8));
        assert_eq!(reader.ask(Order::Job(7)), 0, "`catch_up` leaves a wide target alone");
        drop(writer);
        assert_eq!(stale_rows(&mut reader, &[7], Instant::now() + HUNG / 2), [0; 0], "{place:?}, {way:?}");
    });
}

#[test]
fn a_clean_exit_sends_what_is_pending_and_leaves_no_open_write() {
    each([Place::Tier, Place::Bus, Place::Disk, Place::Cluster], |place| {
        let Some(mut site) = Site::new(place, None) else { return };
        let (mut reader, mut writer) = (site.start(), site.start());
        reader.warm(7);
        writer.ask(Order::Begin(Way::Lagging, 7));
        site.rows.commit(7);
        writer.ask(Order::End(End::Returns, 7));
        assert_eq!(reader.ask(Order::Job(7)), 0, "{place:?}");
        writer.ask(Order::Begin(Way::Tag, 8));
        writer.ask(Order::End(End::Fails, 8));
        writer.exit();
        let ended = Instant::now();
        assert_eq!(reader.ask(Order::Job(7)), 1, "{place:?}");
        until_blocking("a lease has passed", || reader.ask(Order::Repairs) > 0 || ended.elapsed() > REPAIR);
        assert_eq!(reader.ask(Order::Repairs), 0, "{place:?}");
    });
}

#[test]
fn writes_that_outlast_their_lease_or_change_nothing_cost_no_load() {
    each([Place::Tier, Place::Bus, Place::Disk], |place| {
        let Some(mut site) = Site::new(place, None) else { return };
        let (mut reader, mut writer) = (site.start(), site.start());
        reader.warm(7);
        reader.warm(8);
        let (loads, began) = (reader.ask(Order::Loads), Instant::now());
        writer.ask(Order::Begin(Way::Tag, 7));
        until_blocking("a lease has passed", || {
            writer.ask(Order::Begin(Way::Needless, 8));
            writer.ask(Order::End(End::Returns, 8));
            assert_eq!([7, 8].map(|id| reader.ask(Order::Read(id))), [0, 0]);
            began.elapsed() > REPAIR
        });
        assert_eq!((reader.ask(Order::Loads), reader.ask(Order::Repairs)), (loads, 0), "{place:?}");
    });
}

#[test]
fn each_of_twenty_receivers_reloads_at_most_three_times_after_a_death() {
    for place in [Place::Tier, Place::Bus] {
        let Some(mut site) = Site::new(place, None) else { return };
        let mut writer = site.start();
        alone(async || {
            site.rows.use_here();
            let all = [(); 20].map(|()| Runtime::builder().cache(site.setup.cache()).build().unwrap());
            let misses = || all.each_ref().map(|one| one.sync_scope(balance::stats).misses);
            for one in &all {
                let is_hit =
                    async || one.scope(async { (balance(7).await, balance::stats().hits) }).await.1 > 0;
                one.catch_up().await.unwrap();
                until("the row is cached", is_hit).await;
            }
            writer.ask(Order::Begin(Way::Tag, 7));
            site.rows.commit(7);
            drop(writer);
            let (before, mut last_stale) = (misses(), Instant::now());
            // The last receiver looks at its open writes a second after the first, and repairs a second
            // later.
            until("all repairs are over", async || {
                for one in &all {
                    if one.scope(balance(7)).await == 0 {
                        last_stale = Instant::now();
                    }
                }
                last_stale.elapsed() > 3 * SECOND
            })
            .await;
            let reloads: Vec<_> = misses().iter().zip(before).map(|(now, before)| now - before).collect();
            // A receiver repairs too if it looks before the first repair has reached it. On a busy machine,
            // that takes longer.
            let most = if speed::is_checked() { 3 } else { 10 };
            assert!(reloads.iter().all(|count| (1..=most).contains(count)), "{place:?}: {reloads:?}");
        });
    }
}
