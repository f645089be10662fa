use std::fs;
use std::sync::mpsc::{Receiver, channel};

use proptest::collection::vec;
use proptest::prelude::*;
use tempfile::TempDir;

use super::changes::{read_record, write_record};
use super::value_file::{Lifetime, ValueFile};
use super::*;
use crate::base::sync::block_on;
use crate::base::time::clock::SystemClock;

const HOUR: Duration = Duration::from_hours(1);

thread_local! {
    /// Each test has its own, because names can share a marker.
    static FOLDER: TempDir = tempfile::tempdir().unwrap();
}

fn unstarted() -> DiskTier {
    FOLDER.with(|folder| DiskTier::open(folder))
}

#[cfg(feature = "test-util")]
crate::tier_suite!(suite, || unstarted());

fn file(name: &str) -> PathBuf {
    unstarted().path.join("hydracache-disk-1").join(name)
}

fn root() -> system::Root {
    system::Root::open(&file("")).unwrap()
}

/// A small tier, and its reports.
fn started() -> (DiskTier, Receiver<String>) {
    let (tier, (send, reported)) = (unstarted().max_bytes(LEAST_MAX_BYTES), channel());
    let report = move |name: Option<&str>| drop(send.send(name.unwrap().to_owned()));
    tier.start(NearCopies::new(Arc::new(SystemClock::new()), HOUR, Arc::new(report))).unwrap();
    block_on(tier.read(None, &[])).unwrap();
    (tier, reported)
}

fn store(tier: &DiskTier, name: &str, ttl: Duration) {
    assert!(block_on(tier.replace(name, b"", Some((Bytes::from_static(b"value"), ttl)))).unwrap());
}

fn has(tier: &DiskTier, name: &str) -> bool {
    block_on(tier.read(Some(name), &[])).unwrap().value.is_some()
}

fn lease(tier: &DiskTier) -> crate::NearLease {
    block_on(tier.read(None, &[])).unwrap().lease.unwrap()
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_cut_or_changed_value_file_is_refused(name: String, record: Vec<u8>, at: usize, flipped in 1..=u8::MAX) {
        let value = ValueFile { lifetime: Lifetime::from_now(HOUR), record: record.into() };
        let mut bytes = value.write(&name);
        let read = |bytes: &[u8], name: &str| ValueFile::read(&Bytes::copy_from_slice(bytes), name);
        prop_assert_eq!(read(&bytes, &name), Some(value));
        prop_assert_eq!(read(&bytes, &[&name, "x"].concat()), None);
        prop_assert_eq!(read(&[&bytes[..], &[0]].concat(), &name), None);
        let at = at % bytes.len();
        prop_assert_eq!(read(&bytes[..at], &name), None);
        bytes[at] ^= flipped;
        prop_assert_eq!(read(&bytes, &name), None);
    }

    #[test]
    fn a_cut_or_changed_record_of_a_change_is_refused(name: String, writer: u64, at: usize, flipped in 1..=u8::MAX) {
        let mut bytes = Vec::new();
        write_record(&mut bytes, writer, &name);
        prop_assert_eq!(read_record(&mut &bytes[..]), Some((writer, &*name)));
        let at = at % bytes.len();
        prop_assert_eq!(read_record(&mut &bytes[..at]), None);
        bytes[at] ^= flipped;
        prop_assert_eq!(read_record(&mut &bytes[..]), None);
    }

    #[test]
    fn random_bytes_are_no_file_of_the_tier(bytes in vec(any::<u8>(), 0..600)) {
        prop_assert_eq!(ValueFile::read(&[b"HCv1", &bytes[..]].concat().into(), ""), None);
        prop_assert_eq!(read_record(&mut &bytes[..]), None);
        fs::create_dir_all(file("")).unwrap();
        for name in ["markers", "usage"] {
            fs::write(file(name), &bytes).unwrap();
        }
        prop_assert!(markers::Markers::open(&root(), LEAST_MAX_BYTES).unwrap().is_none());
        prop_assert_eq!(usage::Usage::peek(&file("")), None);
    }
}

#[test]
fn a_file_from_the_future_has_no_time_left() {
    let times = [u64::MAX - 1, u64::MAX].map(u64::to_le_bytes).concat();
    let lifetime = Lifetime::of_head(&[&b"HCv1checksum"[..], &times].concat()).unwrap();
    assert_eq!(lifetime.remaining(), None);
}

#[test]
fn expired_values_are_evicted_before_older_ones() {
    let (tier, _) = started();
    let names: Vec<String> = (0..50).map(|number| format!("old {number}")).collect();
    for name in &names {
        store(&tier, name, HOUR);
    }
    for number in 0..500 {
        store(&tier, &number.to_string(), Duration::from_micros(1));
    }
    assert!(names.iter().all(|name| has(&tier, name)));
}

#[test]
fn a_value_that_is_read_outlasts_newer_ones() {
    let (tier, _) = started();
    store(&tier, "read", HOUR);
    store(&tier, "not read", HOUR);
    for number in 0..400 {
        store(&tier, &number.to_string(), HOUR);
        // The times of files are coarse, and eviction takes any of those with the same time.
        if number % 50 == 0 {
            let now =
                || fs::write(file("clock"), "x").and_then(|()| file("clock").metadata()?.modified()).unwrap();
            let before = now();
            while now() == before {}
        }
        assert!(has(&tier, "read"));
    }
    assert!(!has(&tier, "not read") && has(&tier, "399"));
}

#[test]
fn counts_that_a_killed_process_left_too_high_are_corrected() {
    let (tier, _) = started();
    store(&tier, "old", HOUR);
    let lock = usage::FolderLock::open(&root()).unwrap();
    block_on(lock.lock()).unwrap().set_usage(&usage::Usage([u64::MAX; usage::SUBFOLDERS])).unwrap();
    store(&tier, "new", HOUR);
    assert!(has(&tier, "old") && tier.size().unwrap().bytes < 64 << 10);
}

#[test]
fn a_held_lock_stops_neither_reads_nor_invalidations() {
    let ((tier, _), names) = (started(), ["cache:t:users".to_owned()]);
    store(&tier, "value", HOUR);
    let before = block_on(tier.create(&names, HOUR)).unwrap().markers;
    let lock = usage::FolderLock::open(&root()).unwrap();
    let _of_a_stopped_process = block_on(lock.lock()).unwrap();
    block_on(tier.change(&names, HOUR)).unwrap();
    assert!(has(&tier, "value"));
    assert_ne!(block_on(tier.read(None, &names)).unwrap().markers, before);
}

#[test]
fn a_held_lock_delays_only_the_first_store() {
    let (tier, _) = started();
    let replace = || tier.replace("value", b"", Some((Bytes::new(), HOUR)));
    let lock = usage::FolderLock::open(&root()).unwrap();
    let of_a_stopped_process = block_on(lock.lock()).unwrap();
    assert!(block_on(replace()).is_err());
    assert!(futures_util::FutureExt::now_or_never(replace()).unwrap().is_err());
    drop(of_a_stopped_process);
    assert!(block_on(replace()).unwrap());
}

#[test]
fn a_report_may_call_the_tier() {
    let (tier, (send, leases)) = (Arc::new(unstarted().max_bytes(LEAST_MAX_BYTES)), channel());
    let inner = Arc::downgrade(&tier);
    let report = move |_: Option<&str>| {
        drop(send.send(block_on(inner.upgrade().unwrap().read(None, &[])).unwrap().lease));
    };
    tier.start(NearCopies::new(Arc::new(SystemClock::new()), HOUR, Arc::new(report))).unwrap();
    lease(&tier);
    block_on(started().0.change(&["marker".to_owned()], HOUR)).unwrap();
    assert!(leases.recv().unwrap().is_none());
}

#[test]
fn a_full_file_of_changes_is_begun_anew_under_a_new_lease() {
    let ((reader, reported), (writer, _)) = (started(), started());
    let first = lease(&reader);
    for number in 0..200 {
        let names = [format!("{number:01000}")];
        block_on(writer.change(&names, HOUR)).unwrap();
        lease(&reader);
        assert!(reported.try_iter().any(|name| name == names[0]));
        assert!(fs::metadata(file("changes")).unwrap().len() <= 64 << 10);
    }
    assert!(!lease(&reader).is(&first));
}

#[test]
fn a_damaged_file_of_changes_ends_the_lease() {
    let ((reader, reported), (writer, _)) = (started(), started());
    let first = lease(&reader);
    fs::write(file("changes"), "half a rec").unwrap();
    assert!(!lease(&reader).is(&first));
    block_on(writer.change(&["later".to_owned()], HOUR)).unwrap();
    lease(&reader);
    assert_eq!(reported.try_recv().as_deref(), Ok("later"));
}

#[cfg(feature = "test-util")]
#[test]
fn a_fault_that_has_passed_is_withdrawn_after_a_write() {
    let (tier, clock) = (unstarted().max_bytes(LEAST_MAX_BYTES), crate::testing::ManualClock::new());
    tier.start(NearCopies::new(Arc::new(clock.clone()), HOUR, Arc::new(|_| ()))).unwrap();
    let too_large = Bytes::from(vec![0; usize::try_from(LEAST_MAX_BYTES).unwrap()]);
    assert!(!block_on(tier.replace("large", b"", Some((too_large, HOUR)))).unwrap());
    let full_disk = Err::<(), _>(std::io::ErrorKind::StorageFull.into());
    tier.folder().unwrap().problems.reported(full_disk).unwrap_err();
    clock.advance(HOUR);
    assert_eq!(tier.problems().len(), 2);

    store(&tier, "small", HOUR);
    std::assert_matches!(&tier.problems()[..], [lasting] if lasting.to_string().contains("too large"));
}

#[test]
fn a_table_for_a_much_smaller_limit_is_a_limitation() {
    assert_eq!(started().0.limitations(), [""; 0]);
    let large = unstarted();
    large.start(NearCopies::new(Arc::new(SystemClock::new()), HOUR, Arc::new(|_| ()))).unwrap();
    lease(&large);
    assert!(large.limitations()[0].contains("much smaller `max_bytes`"));
}

/// Tags that share a slot of the smallest table, and the offset of that slot, as the stored format fixes it.
fn tags_of_one_slot() -> (Vec<String>, u64) {
    let tags = (0..).map(|number| format!("cache:t:{number}"));
    (
        tags.filter(|tag| xxhash_rust::xxh3::xxh3_128(tag.as_bytes()).is_multiple_of(1536)).take(4).collect(),
        512 * 16,
    )
}

fn markers_of(tier: &DiskTier, names: &[String]) -> Vec<Marker> {
    block_on(tier.create(names, HOUR)).unwrap().markers.into_iter().map(Option::unwrap).collect()
}

#[test]
fn a_release_without_pins_sees_each_change_and_its_own_are_seen() {
    let ((tier, _), (tags, offset)) = (started(), tags_of_one_slot());
    let table = system::open(&file("markers"), system::Access::Write).unwrap();
    let slot = || {
        let mut slot = [0; 16];
        system::read_at(&table, &mut slot, offset).map(|_| slot).unwrap()
    };
    // Its invalidation writes the whole slot, and its `refresh` the head.
    for written in [16, 10] {
        let (first, first_slot) = (markers_of(&tier, &tags), slot());
        block_on(tier.change(&tags[..1], HOUR)).unwrap();
        let second = markers_of(&tier, &tags);
        assert!(slot() != first_slot && second[0] != first[0] && second[1..] == first[1..]);
        let mut new = slot();
        new[8..].iter_mut().for_each(|byte| *byte ^= 0x55);
        system::write_at(&table, &new[..written], offset).unwrap();
        block_on(tier.change(&tags[..1], HOUR)).unwrap();
        assert!(markers_of(&tier, &tags).iter().all(|now| !first.contains(now) && !second.contains(now)));
    }
}

#[test]
fn outdated_pins_bring_no_marker_back() {
    let ((tier, _), (tags, _)) = (started(), tags_of_one_slot());
    let (before, pins) = (markers_of(&tier, &tags), fs::read(file("pins")).unwrap());
    block_on(tier.change(&tags[..1], HOUR)).unwrap();
    fs::write(file("pins"), pins).unwrap();
    assert_ne!(markers_of(&tier, &tags)[0], before[0]);
}

#[test]
fn no_marker_returns_while_the_names_of_a_slot_race_and_the_lock_is_deleted() {
    let (tags, lock) = (tags_of_one_slot().0, &file("usage"));
    thread::scope(|scope| {
        for own in tags.chunks(1) {
            let (tier, _) = started();
            scope.spawn(move || {
                let mut ended = std::collections::HashSet::new();
                for round in 0..1_000 {
                    // The others may keep the lock for too long.
                    let read = block_on(tier.create(own, HOUR)).ok().and_then(|read| read.markers[0]);
                    assert!(read.is_none_or(|marker| ended.insert(marker)));
                    block_on(tier.change(own, HOUR)).unwrap();
                    if round % 100 == 99 {
                        drop(fs::remove_file(lock));
                        drop(block_on(tier.replace("opens the new lock", b"", None)));
                    }
                }
            });
        }
    });
}

/// Two writers that have both read the slot before either has changed it, as after the deletion of the lock.
#[test]
fn two_changes_of_one_state_differ_in_more_than_their_time() {
    let (tags, (tier, _)) = (tags_of_one_slot().0, started());
    block_on(tier.create(&tags, HOUR)).unwrap();
    let before = ["markers", "pins"].map(|name| (file(name), fs::read(file(name)).unwrap()));
    let [first, second] = [(); 2].map(|()| {
        for (path, bytes) in &before {
            let file = fs::OpenOptions::new().write(true).open(path);
            std::io::Write::write_all(&mut file.unwrap(), bytes).unwrap();
        }
        block_on(tier.change(&tags[..1], HOUR)).unwrap();
        markers_of(&tier, &tags)[0]
    });
    assert_ne!(first.as_bytes()[8..], second.as_bytes()[8..]);
}
