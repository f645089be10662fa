//! [`Auditor`]: the audit of one cache. It limits the checks, and keeps differences during their grace
//! period.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use super::pace;
use super::report::{AuditFinding, AuditReport, AuditedFunction};
use super::settings::{Audit, Mode};
use crate::entry::Entry;
use crate::key::StoreKey;
use crate::sync::{Arc, PlainMutex};
use crate::time::clock::{Tick, nanos};

/// The most checks of one function in a second of a sample.
const PER_SECOND: u8 = 5;

/// The limit of names in a report. Keys of the manual API may have any number of first segments.
const MAX_NAMES: usize = 2_000;

/// The most entries that wait for the end of their grace period.
const MAX_SUSPECTS: usize = 10_000;

#[derive(Debug)]
pub(crate) struct Auditor {
    pub(crate) settings: Audit,
    pub(crate) grace: Duration,
    functions: PlainMutex<BTreeMap<String, Tally>>,
    /// By the number of the load of their entry, with the number of its answers.
    suspects: PlainMutex<HashMap<(u64, StoreKey), (Suspect, u32)>>,
}

#[derive(Debug, Default)]
struct Tally {
    found: AuditedFunction,
    /// The current second, and the checks in it.
    recent: (u64, u8),
}

/// An answer that differs from the source. Its invalidation may be on its way.
#[derive(Debug)]
pub(crate) struct Suspect {
    pub(crate) function: String,
    pub(crate) key: StoreKey,
    pub(crate) entry: Arc<Entry>,
    /// The value is from another process, so it need not be in the store.
    pub(crate) is_remote: bool,
    pub(crate) noticed: Tick,
    /// Tells the values of two runs apart.
    pub(crate) difference: String,
    pub(crate) finding: Option<AuditFinding>,
}

impl Auditor {
    pub(crate) fn new(settings: Audit, has_own_clock: bool) -> Self {
        let usual = if has_own_clock && settings.mode == Mode::Test {
            Duration::ZERO
        } else {
            Duration::from_secs(1)
        };
        Self {
            grace: settings.grace.unwrap_or(usual),
            settings,
            functions: PlainMutex::default(),
            suspects: PlainMutex::default(),
        }
    }

    pub(crate) fn is_dry_run(&self) -> bool {
        self.settings.mode == Mode::DryRun
    }

    /// One in this many hits is checked.
    #[inline]
    pub(crate) fn one_in(&self) -> u32 {
        if let Mode::OneIn(hits) = self.settings.mode { hits } else { 1 }
    }

    /// Counts a hit. Returns whether it should ask to be [admitted](Self::admits).
    #[inline]
    pub(crate) fn is_due(&self) -> bool {
        self.one_in() == 1 || pace::count(self.one_in())
    }

    /// Whether the function may load for one more check.
    pub(crate) fn admits(&self, function: &str, now: Tick) -> bool {
        let Mode::OneIn(hits) = self.settings.mode else { return true };
        pace::restart(hits);
        let second = now.raw() / 1_000_000_000;
        self.tally(function, |Tally { recent, .. }| {
            *recent = (second, if recent.0 == second { recent.1.saturating_add(1) } else { 1 });
            recent.1 <= PER_SECOND
        })
    }

    pub(crate) fn record_checked(&self, function: &str) {
        self.tally(function, |tally| tally.found.checked += 1);
    }

    pub(crate) fn record_not_repeatable(&self, function: &str, answers: u32) {
        self.tally(function, |tally| tally.found.not_repeatable += u64::from(answers));
    }

    /// Whether an earlier answer with this entry waits for the end of its grace period.
    pub(crate) fn is_suspect(&self, key: &StoreKey, entry: &Entry) -> bool {
        self.suspects.lock().contains_key(&(entry.reading, key.clone()))
    }

    /// Begins the grace period of an answer. `is_repeatable`: a second run gave the same value.
    pub(crate) fn suspect(&self, suspect: Suspect, is_repeatable: bool) {
        let (id, mut suspects) = ((suspect.entry.reading, suspect.key.clone()), self.suspects.lock());
        let has_room = suspects.len() < MAX_SUSPECTS;
        match suspects.get_mut(&id) {
            Some((known, answers)) if is_repeatable || known.difference == suspect.difference => {
                *answers += 1;
            }
            Some((known, answers)) => {
                self.record_not_repeatable(&suspect.function, std::mem::take(answers) + 1);
                known.difference.clone_from(&suspect.difference);
            }
            None if has_room => _ = suspects.insert(id, (suspect, 1)),
            // It cannot be judged, so it does not count as checked either.
            None => self.tally(&suspect.function, |tally| tally.found.checked -= 1),
        }
    }

    /// Judges the answers whose grace period is over.
    pub(crate) fn judge(&self, now: Tick, is_served: impl Fn(&Suspect) -> bool) {
        let is_due = |suspect: &Suspect| suspect.noticed.plus(nanos(self.grace)) <= now;
        let due: Vec<_> = self.suspects.lock().extract_if(|_, (suspect, _)| is_due(suspect)).collect();
        for (_, (suspect, answers)) in due {
            if answers > 0 && is_served(&suspect) {
                self.record_outdated(&suspect, answers);
            }
        }
    }

    pub(crate) fn record_outdated(&self, suspect: &Suspect, answers: u32) {
        let is_first = self.tally(&suspect.function, |Tally { found, .. }| {
            found.add_outdated(answers, suspect.noticed.since(suspect.entry.created));
            suspect.finding.clone().is_some_and(|finding| found.latest.replace(finding).is_none())
        });
        if is_first {
            tracing::warn!(
                function = suspect.function,
                "the audit has found an outdated answer; further ones are only counted"
            );
        }
    }

    pub(crate) fn report(&self) -> AuditReport {
        let named =
            |(name, tally): (&String, &Tally)| AuditedFunction { name: name.clone(), ..tally.found.clone() };
        let functions: Vec<_> = self.functions.lock().iter().map(named).collect();
        AuditReport {
            dry_run: self.is_dry_run(),
            checked: functions.iter().map(|function| function.checked).sum(),
            outdated: functions.iter().map(|function| function.outdated).sum(),
            functions,
        }
    }

    fn tally<R>(&self, function: &str, work: impl FnOnce(&mut Tally) -> R) -> R {
        let mut all = self.functions.lock();
        if let Some(known) = all.get_mut(function) {
            return work(known);
        }
        let name = if all.len() < MAX_NAMES { function } else { "others" };
        work(all.entry(name.to_owned()).or_default())
    }
}
