//! How sure a comparison must be of a gap.

use super::absences::Cached;
use crate::model::effects::Use;
use crate::program::Read;

/// A rule that may be wrong about a right program must not apply to `Sure`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Certainty {
    /// The program gets the benefit of each doubt. Only these gaps fail the test.
    Sure,
    /// Whatever is not proved to be safe. The summary lists it, and the fix mode covers it.
    Unproved,
    /// Whatever is not proved to be safe among the uses that are only possible.
    Possible,
}

impl Certainty {
    pub(super) fn uses_of<'r, 'a>(self, read: &'r Read<'a>) -> &'r [&'a Use] {
        if self == Self::Possible { &read.possible_uses } else { &read.uses }
    }

    pub(super) fn counts(self, absence: Cached) -> bool {
        absence == Cached::Yes || (absence == Cached::Possibly && self != Self::Sure)
    }
}
