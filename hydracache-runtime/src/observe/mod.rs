//! What a cache records for the people who operate it. The layer `insight` turns it into reports.
//!
//! A cache records only after [`observe`] was called, which the actuator and the audit do. Hits never write
//! to these records, except to the sample of accesses while somebody looks at it.
//!
//! | file | records |
//! |---|---|
//! | `recording.rs` | all of them, from what the core tells its [`Observer`](crate::engine::Observer) |
//! | `absences.rs` | why a key is not in the cache, for the reasons of misses |
//! | `broken.rs` | what has ended the last value of a key, if no invalidation of its own did |
//! | `recent.rs` | the latest removed entries and misses |
//! | `accesses.rs` | a sample of accesses, to simulate other cache sizes |
//! | `reloads.rs` | stored values, to compare them with the value before |
//! | `catch_ups.rs` | the waits of `catch_up` |
//! | `tracer.rs` | nothing: it passes invalidations and their misses on |
//! | `seen_tags.rs` | the tags that entries have had |
//! | `journal.rs` | invalidations and failed loads of all caches, with their author |

mod absences;
mod accesses;
mod broken;
mod catch_ups;
pub(crate) mod journal;
mod recent;
mod recording;
mod reloads;
mod seen_tags;
mod tracer;

use std::sync::OnceLock;

use crate::base::time::clock::Tick;
use crate::dependency::Name;
use crate::entry::{Entry, EntryFacts};
use crate::event::MissReason;
use crate::key::{KeyRef, StoreKey};

pub(crate) use absences::{Absence, Absences};
pub(crate) use accesses::{Access, AccessLog};
pub(crate) use catch_ups::CatchUps;
pub(crate) use recent::Recent;
pub(crate) use recording::{broken_dependency, has_lagged, observe, usual_entries, why_unusable};
pub(crate) use reloads::Reloads;
pub(crate) use tracer::Tracer;

/// How many removed entries a cache can explain in detail.
const REMOVED: usize = 512;

/// How many misses are listed.
const MISSES: usize = 64;

/// The records of one cache.
#[derive(Debug)]
pub(crate) struct Recorder {
    pub(crate) absences: Absences,
    pub(crate) removed: Recent<Removed>,
    pub(crate) tracer: OnceLock<Box<dyn Tracer>>,
    pub(crate) catch_ups: CatchUps,
    pub(crate) misses: Recent<Missed>,
    pub(crate) reloads: Reloads,
    seen_tags: seen_tags::SeenTags,
    /// The dependency whose invalidation has ended the last value of a key.
    pub(crate) broken: broken::Broken<Name>,
    /// The keys whose last value was provisional.
    pub(crate) lagged: broken::Broken<()>,
    accesses: OnceLock<AccessLog>,
}

/// An entry that left the cache.
#[derive(Debug, Clone)]
pub(crate) struct Removed {
    pub(crate) key: StoreKey,
    pub(crate) at: Tick,
    pub(crate) reason: MissReason,
    pub(crate) entry: EntryFacts,
}

/// A read that found no usable value.
#[derive(Debug, Clone)]
pub(crate) struct Missed {
    pub(crate) key: StoreKey,
    pub(crate) at: Tick,
    pub(crate) reason: MissReason,
    /// What the last value was made of and was invalidated.
    pub(crate) broken: Option<Name>,
}

impl Recorder {
    /// Records for a cache of about this many entries.
    pub(crate) fn new(entries: u64) -> Self {
        Self {
            absences: Absences::new(entries),
            removed: Recent::new(REMOVED),
            tracer: OnceLock::new(),
            catch_ups: CatchUps::default(),
            misses: Recent::new(MISSES),
            seen_tags: seen_tags::SeenTags::new(),
            reloads: Reloads::default(),
            broken: broken::Broken::new(),
            lagged: broken::Broken::new(),
            accesses: OnceLock::new(),
        }
    }

    fn found_invalid(&self, key: KeyRef<'_>, entry: &Entry) {
        if let Some(tracer) = self.tracer.get() {
            tracer.found_invalid(key, entry);
        }
    }

    /// The log of sampled accesses. Its memory is allocated on the first call.
    pub(crate) fn accesses(&self) -> &AccessLog {
        self.accesses.get_or_init(AccessLog::default)
    }
}
