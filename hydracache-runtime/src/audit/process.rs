//! What the audits of all caches know together: what they have covered, and their open alarms.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::Location;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread::{self, ThreadId};

use crate::base::sync::PlainMutex;

type Names = PlainMutex<BTreeSet<String>>;

static IS_USED: AtomicBool = AtomicBool::new(false);

/// The number of checks, by the name of the annotated function.
static CHECKS: PlainMutex<BTreeMap<String, u64>> = PlainMutex::new(BTreeMap::new());

/// The number of outdated values that tests have accepted because they expire, by the name of the function.
static PASSED: PlainMutex<BTreeMap<String, u64>> = PlainMutex::new(BTreeMap::new());

/// The functions with a value that could not be compared as a whole.
static NOT_COMPARABLE: Names = PlainMutex::new(BTreeSet::new());

/// The functions with a cached call that could not be repeated after a write.
static SKIPPED_AFTER_WRITE: Names = PlainMutex::new(BTreeSet::new());

/// The functions whose value has differed only in what serde skips.
static HIDDEN_DIFFERENCES: Names = PlainMutex::new(BTreeSet::new());

/// The functions with an argument that could not be cloned.
static NOT_CLONEABLE: Names = PlainMutex::new(BTreeSet::new());

/// The file and the line of each annotated write that has run.
static WRITES: PlainMutex<BTreeSet<(&str, u32)>> = PlainMutex::new(BTreeSet::new());

static ALARMS: PlainMutex<Vec<Arc<Alarm>>> = PlainMutex::new(Vec::new());

/// Whether any cache has ever had an audit. Other programs pay only for this test.
#[inline]
pub(crate) fn is_used() -> bool {
    IS_USED.load(Ordering::Relaxed)
}

pub(super) fn record_use() {
    IS_USED.store(true, Ordering::Relaxed);
}

pub(crate) fn record_check(function: &str) {
    *CHECKS.lock().entry(function.to_owned()).or_default() += 1;
}

pub(crate) fn checks_of(function: &str) -> u64 {
    CHECKS.lock().get(function).copied().unwrap_or(0)
}

pub(super) fn record_passed(function: &str) {
    *PASSED.lock().entry(function.to_owned()).or_default() += 1;
}

/// How many outdated values have passed, and the names of their functions.
pub(crate) fn passed() -> (u64, Vec<String>) {
    let mut values = 0;
    let mut functions = Vec::new();
    for (function, count) in PASSED.lock().iter() {
        values += count;
        functions.push(function.clone());
    }
    (values, functions)
}

pub(super) fn record_not_comparable(function: &str) {
    NOT_COMPARABLE.lock().insert(function.to_owned());
}

pub(crate) fn is_not_comparable(function: &str) -> bool {
    NOT_COMPARABLE.lock().contains(function)
}

pub(super) fn record_hidden_difference(function: &str) {
    HIDDEN_DIFFERENCES.lock().insert(function.to_owned());
    record_not_comparable(function);
}

pub(crate) fn has_hidden_difference(function: &str) -> bool {
    HIDDEN_DIFFERENCES.lock().contains(function)
}

pub(super) fn record_not_cloneable(function: &str) {
    NOT_CLONEABLE.lock().insert(function.to_owned());
}

pub(crate) fn is_not_cloneable(function: &str) -> bool {
    NOT_CLONEABLE.lock().contains(function)
}

pub(super) fn record_skipped_after_write(function: &str) {
    SKIPPED_AFTER_WRITE.lock().insert(function.to_owned());
}

pub(crate) fn was_skipped_after_write(function: &str) -> bool {
    SKIPPED_AFTER_WRITE.lock().contains(function)
}

#[inline]
pub(crate) fn record_write(place: &'static Location<'static>) {
    if is_used() {
        WRITES.lock().insert((place.file(), place.line()));
    }
}

pub(crate) fn has_written(file: &'static str, line: u32) -> bool {
    WRITES.lock().contains(&(file, line))
}

/// An entry that a write of a test has left outdated. The caller of the write may still invalidate it, so the
/// test fails only at its end.
#[derive(Debug)]
pub(crate) struct Alarm {
    message: String,
    thread: ThreadId,
    /// Identifies the audit of the test, see [`Audit::failure`](super::Audit).
    audit: Arc<OnceLock<String>>,
}

impl Alarm {
    /// Adds an alarm for the test of this thread and of `audit`. The test fails unless the alarm is cleared.
    pub(crate) fn raise(message: String, audit: &Arc<OnceLock<String>>) -> Arc<Self> {
        let alarm = Arc::new(Self { message, thread: thread::current().id(), audit: Arc::clone(audit) });
        ALARMS.lock().push(Arc::clone(&alarm));
        alarm
    }

    pub(super) fn clear(self: &Arc<Self>) {
        ALARMS.lock().retain(|other| !Arc::ptr_eq(other, self));
    }
}

/// Removes the alarms of this thread and of `audit`. Returns the first message.
pub(crate) fn take_alarms_of(audit: Option<&Arc<OnceLock<String>>>) -> Option<String> {
    let thread = thread::current().id();
    let is_own =
        |alarm: &Alarm| alarm.thread == thread || audit.is_some_and(|own| Arc::ptr_eq(own, &alarm.audit));
    let own: Vec<_> = ALARMS.lock().extract_if(.., |alarm| is_own(alarm)).collect();
    own.first().map(|alarm| alarm.message.clone())
}

/// The messages of the alarms that no test has taken.
#[cfg(not(any(hydracache_shuttle, target_family = "wasm")))]
pub(crate) fn open_alarms() -> Vec<String> {
    ALARMS.lock().iter().map(|alarm| alarm.message.clone()).collect()
}
