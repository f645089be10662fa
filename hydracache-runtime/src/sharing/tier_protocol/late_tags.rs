//! Tags that a load learns from its value. Their markers are read after the load, so something else must
//! prove that nobody has invalidated them during it. Either of these does:
//!
//! - The epoch of the tag has not changed. But the rows of a list have nearly all epochs, so any write
//!   disturbs that proof.
//! - This process has seen the same marker before the load began. A marker never gets an earlier value again.
//!   So after a load that unrelated writes have disturbed, the next one is stored.

use foldhash::HashMap;

use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::PlainMutex;
use crate::key::tag::implied;
use crate::lease::{Marker, SeenMarkers};
use crate::sharing::tier_storage::Names;

/// How many markers are remembered before all are forgotten. The tags of the two largest records fit.
const REMEMBERED: usize = 100_000;

/// The markers that were read after disturbed loads.
#[derive(Default)]
pub(super) struct LateMarkers(PlainMutex<Seen>);

#[derive(Default)]
struct Seen {
    /// The number of such reads so far, which serves as a clock.
    time: u64,
    /// By the hash of its tag: a marker, and when it was first seen.
    markers: HashMap<u64, ([u8; 16], u64)>,
}

/// What was known when a load began.
#[derive(Debug)]
pub(super) struct BeforeLoad {
    /// Empty if the value cannot add tags.
    pub(super) epochs: Vec<Marker>,
    /// The value of [`Seen::time`].
    time: u64,
}

impl BeforeLoad {
    /// Whether the epoch of a tag is as it was before the load. `marker` and `epochs` were read after it.
    fn has_epoch_of(&self, tag: &str, marker: Option<Marker>, epochs: &[Option<Marker>]) -> bool {
        // The marker of an absence is made of all epochs, see `absences.rs`.
        if implied::is_absence(tag) {
            return marker.is_some() && marker == Marker::of_all(&self.epochs);
        }
        let epoch = Names::epoch_of(tag);
        self.epochs.get(epoch).is_some_and(|before| epochs.get(epoch) == Some(&Some(*before)))
    }
}

impl LateMarkers {
    /// Records the epochs and the time at the start of a load. Call it before the source is used.
    pub(super) fn begin_load(&self, epochs: &[Marker]) -> BeforeLoad {
        // A load without epochs cannot add tags, so it does not need the lock.
        let time = if epochs.is_empty() { 0 } else { self.0.lock().time };
        BeforeLoad { epochs: epochs.to_vec(), time }
    }

    /// Whether no tag was invalidated during the load. Their `markers` and then the `epochs` were read after
    /// it.
    pub(super) fn hold(
        &self,
        before: &BeforeLoad,
        tags: &[&str],
        (markers, epochs): (&[Option<Marker>], &[Option<Marker>]),
    ) -> bool {
        let all = || tags.iter().copied().zip(markers.iter().copied());
        if all().all(|(tag, marker)| before.has_epoch_of(tag, marker, epochs)) {
            return true;
        }
        let mut seen = self.0.lock();
        seen.time += 1;
        if seen.markers.len() + tags.len() > REMEMBERED {
            seen.markers.clear();
        }
        // The loop goes on after a tag without a proof, because the next load needs all markers remembered.
        let mut hold = true;
        for (tag, marker) in all() {
            let since = match marker {
                Some(marker) => seen.since_when(tag, marker),
                None => u64::MAX,
            };
            let is_older =
                since <= before.time || (planted(PlantedBug::MarkerSeenDuringLoad) && since < seen.time);
            hold &= is_older || before.has_epoch_of(tag, marker, epochs);
        }
        hold
    }
}

impl Seen {
    /// Remembers a marker, and returns when it was first seen.
    fn since_when(&mut self, tag: &str, marker: Marker) -> u64 {
        let bytes = *marker.as_bytes();
        let (known, since) = self.markers.entry(SeenMarkers::hash(tag)).or_insert((bytes, self.time));
        if *known != bytes {
            *known = bytes;
            *since = self.time;
        }
        *since
    }
}

#[cfg(all(test, hydracache_shuttle, feature = "test-util", feature = "planted-bugs"))]
mod models {
    use super::*;
    use crate::base::sync::{Arc, AtomicU64, Ordering::SeqCst};
    use crate::testing::models::{explore, must_detect};

    /// A row, the marker of its tag, and the epoch that it shares with other tags.
    #[derive(Default)]
    struct World {
        row: AtomicU64,
        marker: AtomicU64,
        epoch: AtomicU64,
        late: LateMarkers,
    }

    fn read(marker: &AtomicU64) -> Marker {
        Marker::from_bytes(u128::from(marker.load(SeqCst)).to_le_bytes())
    }

    /// Returns the record, if the load stores one.
    fn load(world: &World) -> Option<(u64, Marker)> {
        let before = world.late.begin_load(&[read(&world.epoch); 16]);
        let (row, marker) = (world.row.load(SeqCst), read(&world.marker));
        let epochs = [Some(read(&world.epoch)); 16];
        world.late.hold(&before, &["row"], (&[Some(marker)], &epochs)).then_some((row, marker))
    }

    fn loads_beside_writes() {
        let world = Arc::new(World::default());
        let readers = [(); 2].map(|()| {
            let world = Arc::clone(&world);
            shuttle::thread::spawn(move || [load(&world), load(&world)])
        });
        // The write of the row stands between two unrelated ones.
        for step in [&world.epoch, &world.row, &world.epoch, &world.marker, &world.epoch] {
            step.fetch_add(1, SeqCst);
        }
        for (row, marker) in
            readers.into_iter().flat_map(|reader| reader.join().expect("a reader does not panic")).flatten()
        {
            assert!(row == 1 || marker != read(&world.marker), "the old row has a valid record");
        }
    }

    #[test]
    fn no_old_row_is_stored_under_its_new_marker() {
        explore(loads_beside_writes);
    }

    #[test]
    fn a_marker_from_during_the_load_is_noticed() {
        must_detect(PlantedBug::MarkerSeenDuringLoad, loads_beside_writes);
    }
}
