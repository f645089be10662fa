//! [`ListedHidings`]: hides the targets of a commit list.

use std::mem;
use std::panic::Location;

use crate::cache::pending_invalidation::PendingInvalidation;
use crate::engine::Hiding;

/// Targets that were added at one place.
struct Group {
    place: &'static Location<'static>,
    targets: Vec<PendingInvalidation>,
    _hiding: Option<Hiding>,
}

/// Dropping it shows the targets again.
#[derive(Default)]
pub(super) struct ListedHidings {
    open: Vec<Group>,
    /// What is hidden only once the transaction may commit.
    waiting: Vec<(PendingInvalidation, &'static Location<'static>)>,
}

impl ListedHidings {
    /// Each check of an entry may ask all hidings. So groups of a similar size are merged, which leaves a
    /// logarithmic number for each place.
    pub(super) fn hide(&mut self, mut targets: Vec<PendingInvalidation>, place: &'static Location<'static>) {
        // These close only after the merged hiding is open.
        let mut replaced = Vec::new();
        while let Some(at) = self.open.iter().rposition(|group| group.place == place)
            && self.open[at].targets.len() <= targets.len()
        {
            let mut group = self.open.remove(at);
            targets.append(&mut group.targets);
            replaced.push(group);
        }
        let hiding = PendingInvalidation::hide(targets.iter(), place);
        self.open.push(Group { place, targets, _hiding: hiding });
    }

    pub(super) fn hide_later(&mut self, pending: PendingInvalidation, place: &'static Location<'static>) {
        self.waiting.push((pending, place));
    }

    pub(super) fn hide_waiting(&mut self) {
        let mut waiting = mem::take(&mut self.waiting);
        while let Some(&(_, place)) = waiting.first() {
            let of_place = waiting.extract_if(.., |(_, other)| *other == place);
            self.hide(of_place.map(|(pending, _)| pending).collect(), place);
        }
    }
}
