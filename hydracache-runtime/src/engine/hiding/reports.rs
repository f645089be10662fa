//! Reports of writes that hide too long.

use std::time::Duration;

use crate::base::time::clock::nanos;
use crate::engine::Engine;
use crate::problem::ProblemKind;

/// A write that hides for longer is reported.
const LONG_WRITE: Duration = Duration::from_secs(10);

/// The sweeper calls it.
pub(in crate::engine) fn report_long_writes(engine: &Engine) {
    for hider in engine.hidings.snapshot().iter().filter(|hider| hider.is_reported_here) {
        if engine.now() > hider.write.since.plus(nanos(LONG_WRITE)) {
            let place = hider.write.place;
            let why = format_args!("the write at {place} has run for over {LONG_WRITE:?}");
            engine.reporter().report_problem(None, &place.to_string(), ProblemKind::LongWrite, &why);
        }
    }
}
