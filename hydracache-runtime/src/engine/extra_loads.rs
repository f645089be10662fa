//! Extra loads: those that the cache starts by itself. Each function has one small budget for them, so that a
//! slow source does not get more work because it is slow.
//!
//! | extra load | without a permit |
//! |---|---|
//! | a background refresh | It is skipped. A later hit tries again, and values take turns. |
//! | a hedged load | Its caller goes on waiting, at most until its wait timeout. |
//! | the own query of a member of a slow batch | The same. |

use std::time::Duration;

use super::{Claim, Engine};
use crate::base::sync::Arc;
use crate::base::time::sleep::{first_of, system_sleep};
use crate::entry::Entry;
use crate::event::{Budget, Obstacle, Permit};

/// How often a call that waits for a permit asks again without being woken.
pub(crate) const ASK_FOR_PERMIT_EVERY: Duration = Duration::from_millis(250);

impl Claim {
    /// Runs no user code, so it may be called under the lock of a key.
    pub(super) fn try_permit(&self) -> Option<Permit> {
        self.engine.budget(Some(self)).take(self.engine.config.max_extra_loads)
    }

    /// A refusal is reported.
    pub(crate) fn permit(&self) -> Option<Permit> {
        let permit = self.try_permit();
        if permit.is_none() {
            self.report_deferred();
        }
        permit
    }

    /// The permit for one refresh of these entries, whose refreshes the caller has claimed. Without a permit,
    /// they are left to later hits.
    pub(crate) fn permit_to_refresh(&self, entries: &[Arc<Entry>]) -> Option<Permit> {
        let oldest = entries.iter().min_by_key(|entry| entry.created)?;
        let turns = &self.engine.budget(Some(self)).turns;
        if turns.must_give_way(oldest.created, oldest.refusals_seen()) {
            // The claims stay, so that a second hit right after this one gives way too.
            self.report_deferred();
            return None;
        }
        let permit = self.permit();
        if permit.is_none() {
            turns.record_refusal(oldest.created, self.engine.now());
            for entry in entries {
                entry.skip_refresh();
            }
        }
        permit
    }

    pub(super) fn has_budget(&self) -> bool {
        self.engine.budget(Some(self)).has_room(self.engine.config.max_extra_loads)
    }

    #[cold]
    pub(crate) fn report_deferred(&self) {
        let why = format_args!("{} were running already", self.engine.config.max_extra_loads);
        self.report_obstacle(Obstacle::ExtraLoads, &why);
    }
}

impl Engine {
    /// Loads without a function share one budget.
    fn budget<'a>(&'a self, of: Option<&'a Claim>) -> &'a Arc<Budget> {
        &of.and_then(|claim| claim.counters.as_deref()).unwrap_or(&self.tally.direct).budget
    }

    /// Waits for a permit. A call that bypasses the cache has no claim.
    pub(crate) async fn next_permit(&self, claim: Option<&Claim>) -> Permit {
        if let Some(permit) = claim.and_then(Claim::permit) {
            return permit;
        }
        loop {
            let released = self.budget(claim).listen();
            if let Some(permit) = self.budget(claim).take(self.config.max_extra_loads) {
                return permit;
            }
            // A call that is no longer polled may have got the wake-up.
            first_of(released, system_sleep(ASK_FOR_PERMIT_EVERY)).await;
        }
    }
}
