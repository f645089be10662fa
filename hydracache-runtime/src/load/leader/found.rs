//! A value that another process has loaded. The load policy decides on it, as on an entry in memory.
//!
//! | the value is | then |
//! |---|---|
//! | fresh | It is the outcome of the load. |
//! | due for a refresh, or stale within `stale_while_revalidate` | The caller gets it, and the load goes on in the background. |
//! | older | It is kept for `stale_on_error`. The leader asks the tier for a newer one, or for the right to load. |

use super::Leader;
use super::record::Described;
use crate::base::sync::Arc;
use crate::engine::flights::FlightResult;
use crate::engine::{Elsewhere, RemoteValue, track_stale};
use crate::entry::cached::Source;
use crate::entry::load_policy::{Decision, decide};
use crate::entry::{Entry, Unfinished};
use crate::event::{CacheEventKind, Count};
use crate::load::checks::allows_refresh;
use crate::load::{Loaded, commit};

/// What follows a look into other processes.
pub(in crate::load) enum Taken {
    /// The load has ended with this value.
    Value(Loaded),
    /// The load has ended with a value that the caller or a later hit is going to refresh.
    Due(Loaded),
    /// The value was not fresh enough, so the leader must look again. If the caller has got a value for the
    /// `meanwhile`, the leader does so without it.
    Outdated,
    /// The loader must run.
    Missing,
}

impl Leader {
    /// Acts on the result of a look into other processes. `may_continue` says that the load can go on after
    /// its caller has got a value.
    pub(in crate::load) fn take_found(&mut self, found: Elsewhere, may_continue: bool) -> Taken {
        match found {
            Elsewhere::InMemory(entry) => {
                self.claim.reporter().record_shared_value();
                // The waiters look again, and find the entry too.
                self.claim.abandon(FlightResult::Abandoned);
                self.claim.engine.tracker().track_entry(self.claim.key.as_key(), &entry);
                Taken::Value(self.with_age(entry, Source::Joined))
            }
            Elsewhere::Found(value, found) => self.take_value(value, found, may_continue),
            Elsewhere::Missing(write) => {
                self.remote_write = write;
                self.claim.begin_load();
                Taken::Missing
            }
        }
    }

    /// Applies the table at the top of this file to a value that another process has loaded.
    fn take_value(&mut self, value: Unfinished, mut found: RemoteValue, may_continue: bool) -> Taken {
        // The hook of the call does not run again if it has run during the look-up.
        let mut described = match found.overrides.take().and_then(|known| known.downcast().ok()) {
            Some(overrides) => self.describe_with(Some(*overrides)),
            None => self.describe(&value),
        };
        described.spec.life = Some(Box::new(found.life));

        // A due value is refreshed by this load if that can go on, or else by a caller that has offered to.
        let has_caller = self.claim.refreshes.is_none();
        let left_to_caller = match &self.extras {
            Some(extras) if !may_continue => extras.looking.due.clone(),
            _ => None,
        };
        let may_refresh = has_caller && (may_continue || left_to_caller.is_some());
        let times = described.spec.times(self.claim.read_stamp);
        let decision = match decide(times, &self.claim.options.policy, found.life.read_at) {
            // The owner has decided by the same policy.
            _ if found.source == Source::Owner => Decision::Hit,
            Decision::HitAndRefresh if !may_refresh => Decision::Hit,
            Decision::StaleAndRefresh if !may_refresh => Decision::Load,
            decision => decision,
        };
        if decision == Decision::Hit {
            return Taken::Value(self.commit_found(value, &mut described, found));
        }

        // A stale value is served only while the store holds it, so that an invalidation can end it.
        let (entry, is_stored) = self.keep_older_value(value, described, found);
        let is_served = is_stored
            && (decision != Decision::Load
                || (may_continue && self.claim.extra_loads().skips_soft_timeout(&entry)))
            && allows_refresh(self.claim.key.as_ref(), &entry);
        let mut meanwhile = None;
        if is_served {
            let served = self.serve_due(&entry, decision);
            if let Some(due) = left_to_caller {
                *due.lock() = Some(entry);
                self.claim.abandon(FlightResult::Abandoned);
                return Taken::Due(served);
            }
            let goes_on = self.become_refresh(&entry);
            if !goes_on {
                self.claim.abandon(FlightResult::Abandoned);
                return Taken::Due(served);
            }
            meanwhile = Some(served);
        }
        let looking = &mut self.extras.get_or_insert_default().looking;
        looking.outdated = Some(entry);
        looking.count += 1;
        looking.meanwhile = meanwhile;
        Taken::Outdated
    }

    /// Turns the load into a refresh of `entry`. Returns `false` if the budget allows none. A refresh that
    /// must wait for its permit gives up its claim, so that no miss waits for the queue.
    fn become_refresh(&mut self, entry: &Arc<Entry>) -> bool {
        let Some(refreshing) = self.claim.extra_loads().ask_to_refresh(std::slice::from_ref(entry)) else {
            return false;
        };
        if refreshing.must_wait() {
            self.claim.abandon(FlightResult::Abandoned);
        } else {
            self.claim.count(Count::Refresh);
        }
        self.extras.get_or_insert_default().refreshing = Some(refreshing);
        true
    }

    /// Commits a fresh value of another process as the outcome of the load.
    fn commit_found(&mut self, value: Unfinished, described: &mut Described, found: RemoteValue) -> Loaded {
        let id = found.record;
        let (record, source) = self.record_of_value(value, described, Some(found));
        // A background refresh has no caller, so it is no hit and has spared nobody a load.
        if self.claim.refreshes.is_none() {
            if source == Source::Tier {
                self.claim.count(Count::TierHit);
            }
            self.claim.reporter().record_shared_value();
        }
        let entry = commit(self, record);
        if let Some(id) = id {
            entry.set_record(id);
        }
        self.with_age(entry, source)
    }

    /// Stores a value that is not fresh enough to end the load, so that callers can get it as a stale one.
    /// The claim stays open. Returns the entry, and whether the memory has taken it.
    fn keep_older_value(
        &self,
        value: Unfinished,
        described: Described,
        found: RemoteValue,
    ) -> (Arc<Entry>, bool) {
        let Described { mut spec, wanted, lacks_tags, .. } = described;
        let claim = &self.claim;
        // The `false` says that the value is not the outcome of the load.
        (found.limit)(claim, &mut spec, false);
        let built = self.user_code(|| {
            claim.engine.entry_maker().entry(
                claim.key.as_key(),
                value,
                claim.stamp_of_older_value(),
                &mut spec,
            )
        });
        let fits = built.is_ok();
        let (Ok(entry) | Err((entry, _))) = built;
        if let Some(id) = found.record {
            entry.set_record(id);
        }
        if found.life.is_manually_expired {
            entry.end_freshness(found.life.fresh_until);
        }
        let is_of_use = claim.engine.now() < entry.end(claim.options.policy.keep());
        let is_wanted = fits && is_of_use && !lacks_tags && matches!(wanted, Ok(true));
        let is_stored = is_wanted
            && !self.writes.reach_entry(claim.key.as_key(), &entry)
            && claim.store_older_value(&entry);
        (entry, is_stored)
    }

    /// Counts and returns a value of the second tier that is stale, or due for a refresh.
    fn serve_due(&self, entry: &Arc<Entry>, decision: Decision) -> Loaded {
        self.claim.count(Count::TierHit);
        self.claim.engine.tracker().track_entry(self.claim.key.as_key(), entry);
        if decision == Decision::HitAndRefresh {
            self.claim.reporter().record_shared_value();
            return self.with_age(Arc::clone(entry), Source::Tier);
        }
        track_stale(entry);
        self.claim.count(Count::StaleAnswer);
        self.claim.emit(CacheEventKind::StaleServed, Some(entry));
        self.with_age(Arc::clone(entry), Source::Stale)
    }

    fn with_age(&self, entry: Arc<Entry>, source: Source) -> Loaded {
        let age = self.claim.engine.now().since(entry.created);
        Loaded::new(entry, source, age)
    }
}
