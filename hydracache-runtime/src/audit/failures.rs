//! Checks whose loader has failed. Is the row gone, or is the source down?
//!
//! An outage fails other keys too, and a key recovers from it. So an error counts as the answer of the source
//! only if it lasts, other keys load between its checks, and no key of the function has recovered meanwhile.
//!
//! That rule is for production, where the error must last for the grace period and [`ROUNDS`] checks. A test
//! fails if every run of one check returns an error, or of two checks in the manual API.

use std::collections::HashMap;

use super::suspects::{EntryId, MAX_WATCHED, Suspect};

/// How many failures in a row are needed, each after a successful check of another key.
const ROUNDS: u32 = 3;

/// What is known about the source of a function.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct SourceHealth {
    /// The checks that have returned a value.
    pub(super) successes: u64,
    /// The successful checks of an entry whose check before had failed.
    pub(super) recoveries: u64,
}

#[derive(Debug)]
struct Failing {
    /// The first answer of the rounds, with the number of all that are not counted as outdated yet.
    first: Suspect,
    /// Counts up to [`ROUNDS`].
    rounds: u32,
    /// The health of the source at the latest failure of this entry.
    health: SourceHealth,
}

#[derive(Debug, Default)]
pub(super) struct Failures(HashMap<EntryId, Failing>);

impl Failures {
    /// Records a failure. If the error has lasted for `lasting` nanoseconds, returns the number of all
    /// answers with it. In a test, where `lasting` is `None`, the second failure is enough.
    pub(super) fn add(
        &mut self,
        answer: &Suspect,
        health: SourceHealth,
        lasting: Option<u64>,
    ) -> Option<u32> {
        let has_room = self.0.len() < MAX_WATCHED;
        let Some(known) = self.0.get_mut(&answer.id()) else {
            if has_room {
                self.0.insert(answer.id(), Failing { first: answer.clone(), rounds: 1, health });
            }
            return None;
        };
        let has_other_recovered = known.health.recoveries != health.recoveries;
        let has_other_loaded = known.health.successes != health.successes;
        if has_other_recovered {
            // Errors of this source come and go, so the evidence starts again.
            known.rounds = 1;
            known.first.noticed = answer.noticed;
        } else if has_other_loaded && known.rounds < ROUNDS {
            known.rounds += 1;
        }
        known.health = health;
        known.first.answers += 1;
        let has_lasted = match lasting {
            Some(span) => known.rounds == ROUNDS && known.first.noticed.plus(span) <= answer.noticed,
            None => true,
        };
        if has_lasted { Some(std::mem::take(&mut known.first.answers)) } else { None }
    }

    /// Forgets the failures of an entry whose check has succeeded. Returns whether it had any.
    pub(super) fn recover(&mut self, id: &EntryId) -> bool {
        self.0.remove(id).is_some()
    }

    /// Forgets the entries that are gone. Drop the result without a lock.
    pub(super) fn prune(&mut self, is_served: impl Fn(&Suspect) -> bool) -> Vec<Suspect> {
        self.0.extract_if(|_, known| !is_served(&known.first)).map(|(_, known)| known.first).collect()
    }
}
