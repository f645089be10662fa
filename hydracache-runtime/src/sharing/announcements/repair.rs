//! Invalidates the targets of the writes of other processes.

use std::panic::{AssertUnwindSafe, catch_unwind};

use super::format::OpenTarget;
use crate::engine::{AtomicInvalidation, Engine, Frame, Initiator};
use crate::event::Count;
use crate::invalidation::CacheInvalidation;
use crate::key::tag::Reserved;
use crate::problem::ProblemKind;

/// The publishers of the events.
const OPEN_WRITE: Initiator<'static> = Initiator::Node("an open write");
const SILENT_WRITER: Initiator<'static> = Initiator::Node("a silent writer");

/// How many targets a report names.
const SHOWN_TARGETS: usize = 5;

/// Invalidates the targets of open writes, in this process alone.
pub(crate) fn invalidate_here(engine: &Engine, targets: &[CacheInvalidation]) {
    let _atomic = AtomicInvalidation::new(targets.iter().map(|what| (&engine.invalidating, what)));
    for what in targets {
        // A target over the limits cannot exist in this cache.
        outside_of_loads(|| drop(engine.writer().invalidate_locally(what, OPEN_WRITE)));
    }
}

/// Invalidates the targets of a write whose lease has ended, in all processes.
pub(super) fn invalidate_everywhere(engine: &Engine, targets: &[OpenTarget]) {
    let all: Vec<_> = targets.iter().map(|target| target.what.clone()).collect();
    outside_of_loads(|| engine.writer().invalidate_all(&all, SILENT_WRITER).fire());
}

/// The caller may be a load, which must not count as the writer. And a store of the user may panic.
fn outside_of_loads(invalidate: impl FnOnce()) {
    if catch_unwind(AssertUnwindSafe(|| Frame::empty().enter(invalidate))).is_err() {
        tracing::error!("an invalidation for a write of another process panicked");
    }
}

/// Tells operators that a writer has fallen silent.
pub(super) fn report(engine: &Engine, targets: &[OpenTarget]) {
    let targets = shown(targets);
    engine.tally.count(None, Count::RepairedWrite);
    tracing::warn!(cache = engine.config().name, targets, "repaired the write of a process that fell silent");
    let why = format_args!("a process fell silent while it wrote {targets}");
    engine.reporter().report_problem(None, "", ProblemKind::SilentWriter, &why);
}

fn shown(targets: &[OpenTarget]) -> String {
    let mut all: Vec<_> = targets.iter().map(|target| &target.what).collect();
    if all.iter().any(|what| !what.is_internal()) {
        all.retain(|what| !what.is_internal());
    }
    let show = |what: &&CacheInvalidation| match what.text() {
        Some(text) if let Some(start) = Reserved::Start.strip(text) => format!("`{start}*`"),
        Some(text) => format!("`{text}`"),
        None => "any value".to_owned(),
    };
    let mut names: Vec<_> = all.iter().take(SHOWN_TARGETS).map(show).collect();
    if all.len() > SHOWN_TARGETS {
        names.push(format!("and {} more", all.len() - SHOWN_TARGETS));
    }
    names.join(", ")
}
