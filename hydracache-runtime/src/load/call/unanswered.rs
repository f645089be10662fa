//! What a loader learns of a cached call inside it that was cancelled.

use crate::base::sync::Arc;
use crate::base::time::clock::{Tick, nanos};
use crate::engine::context::frame;
use crate::engine::{Claim, Engine};

/// Guards a call inside a loader while that call waits. If the call is cancelled, as by a timeout, the loader
/// may return a substitute. That value must expire as it would after an error of the call.
#[derive(Default)]
pub(in crate::load) struct Unanswered(Option<(Arc<Engine>, Tick)>);

impl Unanswered {
    /// Arms the guard, if a loader tracks the call. Call it before the call may wait.
    #[inline]
    pub(in crate::load) fn begin(&mut self, claim: &Claim) {
        if frame::is_tracked() && self.0.is_none() {
            let ttl = claim.options.settings.after_failure().ttl;
            self.0 = ttl.map(|ttl| (Arc::clone(&claim.engine), claim.read_stamp.at.plus(nanos(ttl))));
        }
    }

    /// Disarms the guard, because the call has its answer.
    #[inline]
    pub(in crate::load) fn end(&mut self) {
        self.0 = None;
    }
}

impl Drop for Unanswered {
    #[inline]
    fn drop(&mut self) {
        if let Some((engine, end)) = &self.0 {
            frame::with_reads(|reads| reads.track(|all| all.add_end(engine.tracker().version_table(), *end)));
        }
    }
}
