//! A value that another process has loaded. The load policy decides on it, as on an entry in memory.
//!
//! | the value is | then |
//! |---|---|
//! | fresh | It is the outcome of the load. |
//! | due for a refresh, or stale within `stale_while_revalidate` | The caller gets it, and the load goes on in the background. |
//! | older | It is kept for `stale_on_error`. The leader asks the tier for a newer one, or for the right to load. |

use std::any::Any;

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
    /// The same for a value that the caller or a later hit is going to refresh.
    Due(Loaded),
    /// Look again. If there is a `meanwhile`, do so without the caller.
    Outdated,
    /// The loader must run.
    Missing,
}

type TakeValue = fn(&mut Leader, Unfinished, RemoteValue, bool) -> Taken;

/// Each [`RemoteValue`] brings this pointer along, so that a program without sharing lacks the code.
pub(crate) const TAKE_VALUE: &(dyn Any + Send + Sync) = &(Leader::take_value as TakeValue);

impl Leader {
    /// `may_continue`: the load can go on after its caller has got a value.
    pub(in crate::load) fn take_found(&mut self, found: Elsewhere, may_continue: bool) -> Taken {
        match found {
            Elsewhere::InMemory(entry) => {
                self.claim.record_shared_value();
                // The waiters look again, and find the entry too.
                self.claim.abandon(FlightResult::Abandoned);
                self.claim.engine.track_entry(self.claim.key.as_key(), &entry);
                Taken::Value(self.with_age(entry, Source::Joined))
            }
            Elsewhere::Found(value, found) => {
                let take = *found.take.downcast_ref::<TakeValue>().expect("it is `TAKE_VALUE`");
                take(self, value, found, may_continue)
            }
            Elsewhere::Missing(write) => {
                self.remote_write = write;
                self.claim.begin_load();
                Taken::Missing
            }
        }
    }

    fn take_value(&mut self, value: Unfinished, mut found: RemoteValue, may_continue: bool) -> Taken {
        let mut described = match found.overrides.take().and_then(|known| known.downcast().ok()) {
            Some(overrides) => self.describe_with(Some(*overrides)),
            None => self.describe(&value),
        };
        described.spec.life = Some(found.life);
        let has_caller = self.claim.refreshes.is_none();
        let due = match &self.extras {
            Some(extras) if !may_continue => extras.looking.due.clone(),
            _ => None,
        };
        let may_refresh = has_caller && (may_continue || due.is_some());
        let decision =
            match decide(described.spec.times(self.claim.read_stamp), &self.claim.policy, found.life.read_at)
            {
                // The owner has decided by the same policy.
                _ if found.source == Source::Owner => Decision::Hit,
                Decision::HitAndRefresh if !may_refresh => Decision::Hit,
                Decision::StaleAndRefresh if !may_refresh => Decision::Load,
                decision => decision,
            };
        if decision == Decision::Hit {
            return Taken::Value(self.commit_found(value, &mut described, found));
        }
        let (entry, is_stored) = self.keep_older_value(value, described, found);
        let is_served = is_stored
            && (decision != Decision::Load || (may_continue && self.claim.skips_soft_timeout(&entry)))
            && allows_refresh(self.claim.key.as_ref(), &entry);
        let meanwhile = match (is_served.then(|| self.serve_due(&entry, decision)), due) {
            (Some(served), Some(due)) => {
                *due.lock() = Some(entry);
                self.claim.abandon(FlightResult::Abandoned);
                return Taken::Due(served);
            }
            (Some(served), None) if !self.become_refresh(&entry) => {
                self.claim.abandon(FlightResult::Abandoned);
                return Taken::Due(served);
            }
            (served, _) => served,
        };
        let looking = &mut self.extras.get_or_insert_default().looking;
        (looking.outdated, looking.count, looking.meanwhile) = (Some(entry), looking.count + 1, meanwhile);
        Taken::Outdated
    }

    /// Whether the load goes on as a refresh. One that must wait for its permit gives up its claim.
    fn become_refresh(&mut self, entry: &Arc<Entry>) -> bool {
        let Some(refreshing) = self.claim.ask_to_refresh(std::slice::from_ref(entry)) else { return false };
        if refreshing.must_wait() {
            self.claim.abandon(FlightResult::Abandoned);
        } else {
            self.claim.count(Count::Refresh);
        }
        self.extras.get_or_insert_default().refreshing = Some(refreshing);
        true
    }

    fn commit_found(&mut self, value: Unfinished, described: &mut Described, found: RemoteValue) -> Loaded {
        let id = found.record;
        let (record, source) = self.record_of_value(value, described, Some(found));
        if source == Source::Tier && self.claim.refreshes.is_none() {
            self.claim.count(Count::TierHit);
        }
        if self.claim.refreshes.is_none() {
            self.claim.record_shared_value();
        }
        let entry = commit(self, record);
        if let Some(id) = id {
            entry.set_record(id);
        }
        self.with_age(entry, source)
    }

    /// Returns the entry, and whether it is in the memory now.
    fn keep_older_value(
        &self,
        value: Unfinished,
        described: Described,
        found: RemoteValue,
    ) -> (Arc<Entry>, bool) {
        let (Described { mut spec, wanted, lacks_tags, .. }, claim) = (described, &self.claim);
        (found.limit)(claim, &mut spec, false);
        let built = self.user_code(|| {
            claim.engine.entry(claim.key.as_key(), value, claim.stamp_of_older_value(), &mut spec)
        });
        let fits = built.is_ok();
        let (Ok(entry) | Err((entry, _))) = built;
        if let Some(id) = found.record {
            entry.set_record(id);
        }
        if found.life.is_manually_expired {
            entry.end_freshness(found.life.fresh_until);
        }
        let is_of_use = claim.engine.now() < entry.end(claim.policy.keep());
        let is_wanted = fits && is_of_use && !lacks_tags && matches!(wanted, Ok(true));
        let is_stored = is_wanted
            && !self.writes.reach_entry(claim.key.as_key(), &entry)
            && claim.store_older_value(&entry);
        (entry, is_stored)
    }

    fn serve_due(&self, entry: &Arc<Entry>, decision: Decision) -> Loaded {
        self.claim.count(Count::TierHit);
        self.claim.engine.track_entry(self.claim.key.as_key(), entry);
        if decision == Decision::HitAndRefresh {
            self.claim.record_shared_value();
            return self.with_age(Arc::clone(entry), Source::Tier);
        }
        track_stale(entry);
        self.claim.count(Count::StaleServed);
        self.claim.emit(CacheEventKind::StaleServed, Some(entry));
        self.with_age(Arc::clone(entry), Source::Stale)
    }

    fn with_age(&self, entry: Arc<Entry>, source: Source) -> Loaded {
        let age = self.claim.engine.now().since(entry.created);
        Loaded::new(entry, source, age)
    }
}
