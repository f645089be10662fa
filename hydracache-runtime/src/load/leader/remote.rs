//! Values that another process has loaded: in the second tier, or at the owner of the key.

use std::time::Duration;

use super::Leader;
use super::record::Found;
use crate::cluster::{PeerCall, PeerValue, Session};
use crate::engine::flights::FlightResult;
use crate::engine::{Claim, LoadMode, Refreshed, SecondTier, TierAnswer, TierLookup};
use crate::entry::cached::Source;
use crate::entry::encoding::PostcardCodec;
use crate::entry::{Entry, Unfinished};
use crate::event::{Count, Obstacle};
use crate::key::is_private;
use crate::load::audit::{Check, is_due};
use crate::load::request::may_look_remotely;
use crate::load::{Function, Loaded, admit};
use crate::sync::Arc;

/// How long a load waits for another process that may be waiting for it.
const SHORT_WAIT: Duration = Duration::from_secs(1);

impl Leader {
    #[inline]
    pub(in crate::load) fn may_look_remotely(&self) -> bool {
        may_look_remotely(&self.claim, self.extras.as_deref())
    }

    /// `None`: the loader must run.
    pub(in crate::load) async fn look_remotely(&mut self) -> Option<Loaded> {
        match self.extras.as_mut().and_then(|extras| extras.at_owner.take()) {
            Some(call) => self.ask_owner(call).await,
            None => self.look_in_tier(true).await,
        }
    }

    /// The audit checks a value of another process like a hit.
    pub(in crate::load) fn check_of(&self, found: &Loaded) -> Option<Check> {
        let entry = found.entry.as_ref().filter(|entry| {
            is_due(&self.claim.engine, self.request.function, self.claim.key.as_ref(), entry)
        })?;
        Some(Check::new(&self.claim, &self.request, Arc::clone(entry), found.origin.source))
    }

    /// Whether a value that another process has loaded is not good enough. `may_depend`: it may be made of
    /// other values.
    fn needs_source(&self, may_depend: bool) -> bool {
        let may_add_tags = self.request.value_hook.is_some();
        self.reloads || admit::distrusts_remote(&self.claim, &self.writes, may_add_tags, may_depend)
    }

    /// Looks for the value in the second tier, if there is one. `None`: the loader must run.
    ///
    /// `alone`: the load serves no other key. Loads of several keys do not wait for other processes, which
    /// may wait for them.
    pub(in crate::load) async fn look_in_tier(&mut self, alone: bool) -> Option<Loaded> {
        let engine = Arc::clone(&self.claim.engine);
        let tier = engine.second_tier()?;
        if let Some(entry) = self.own_copy(tier).await {
            // The waiters look again, and find the entry too.
            self.claim.abandon(FlightResult::Abandoned);
            engine.track_entry(self.claim.key.as_str(), &entry);
            let age = engine.now().since(entry.created);
            return Some(Loaded::new(entry, Source::Joined, age));
        }
        let mut value = None;
        let store_lookup = {
            let (claim, format): (&Claim, _) = (&self.claim, self.request.format);
            let fingerprint = format.fingerprint(claim.settings.version);
            if fingerprint.is_some() && is_private(claim.key.as_str()) {
                claim.report_obstacle(Obstacle::NameCollision, &"another function has the same name");
            }
            let mut decodes = |bytes: &[u8]| {
                let decoded = format.decode(bytes, claim.engine.codec(), claim.settings.version);
                value = decoded.inspect_err(|error| claim.report_obstacle(Obstacle::NotDecoded, error)).ok();
                value.is_some()
            };
            let tags: Vec<&str> = claim.tag_versions.tag_names().collect();
            let waits = alone && self.may_wait();
            let lookup = TierLookup {
                key: claim.key.as_str(),
                fingerprint,
                tags: &tags,
                may_add_tags: self.request.value_hook.is_some(),
                reloads: self.needs_source(false),
                refreshes: self.claim.refreshes.as_ref().map(|entry| Refreshed::new(entry, engine.now())),
                wait_limit: &|| if waits { wait_limit(claim) } else { Duration::ZERO },
            };
            tier.look(&engine, lookup, &mut decodes).await
        };
        match store_lookup {
            TierAnswer::Load(write) => {
                self.claim.record_markers(write.seen());
                self.tier_write = write;
                // Another loader has created its future before the look-up, and may have read the source
                // then.
                self.tier_write.began_late = self.request.function.is_some_and(Function::is_lazy)
                    && engine.validity.seq() > self.claim.read_stamp.stamp;
            }
            // What it was made of may still change.
            TierAnswer::Found(found) if !found.inner.is_empty() && self.needs_source(true) => {}
            TierAnswer::Found(found) => {
                let value = value.expect("the tier finds only values that were decoded");
                let (record, loaded) =
                    (found.record, self.commit_value(value, Found::InTier(Box::new(found))));
                loaded.entry.as_ref().inspect(|entry| entry.set_record(record));
                return Some(loaded);
            }
        }
        self.claim.begin_load();
        None
    }

    /// A hedged load would wait for the claim of the load that it has left.
    fn may_wait(&self) -> bool {
        self.request.mode != LoadMode::WithoutWaiting && !self.claim.is_hedge && !self.claim.policy.alone
    }

    /// The entry in memory, if all that it lacks is a word of the tier about its markers.
    async fn own_copy(&mut self, tier: &SecondTier) -> Option<Arc<Entry>> {
        if self.claim.refreshes.is_some() || self.needs_source(true) {
            return None;
        }
        let (engine, key) = (&self.claim.engine, self.claim.key.as_ref());
        let present = engine.peek_valid(key)?;
        match present.near().filter(|near| near.expects_markers()) {
            // The tier is confirming the tags of its value. A new load would begin that wait again, so a busy
            // key would never be cached.
            Some(near) if self.may_wait() => tier.wait_for_markers(near).await,
            _ => tier.confirm(engine, key.as_str(), &present, self.claim.read_stamp).await,
        }
        let entry = engine.peek_valid(key).filter(|entry| engine.serves(&self.claim, entry, engine.now()))?;
        (entry.stored.decoded(self.request.format).is_some() && !self.needs_source(true)).then_some(entry)
    }

    /// Whether the tier gets a value that the memory has refused. The memory counts invalidations from before
    /// the look-up, which may have waited long, or met markers that another process has just created. The
    /// markers were read after that, and decide by themselves whether the value is valid.
    #[cold]
    pub(in crate::load) fn shares_refused(&self, entry: &Entry) -> bool {
        let (engine, key) = (&self.claim.engine, &self.claim.key);
        self.tier_write.began_late && engine.peek_valid(key.as_ref()).is_none() && self.fits_in_tier(entry)
    }

    /// Whether the tier takes a value that is not in memory.
    pub(super) fn fits_in_tier(&self, entry: &Entry) -> bool {
        let Claim { engine, key, .. } = &**self.claim;
        self.user_code(|| self.tier_write.stores(engine, entry))
            && !engine.is_unconfirmed(key.as_str(), &entry.tag_versions)
    }

    /// Asks the owner of the key for the value. `None`: the loader must run.
    ///
    /// The claim has begun before, so an invalidation that arrives meanwhile keeps the value out of the
    /// cache.
    async fn ask_owner(&mut self, call: PeerCall) -> Option<Loaded> {
        let engine = Arc::clone(&self.claim.engine);
        let loads = engine.session().and_then(Session::loads);
        let loads = loads.filter(|_| self.claim.refreshes.is_none() && !self.needs_source(true));
        if loads.is_some() && engine.has_follower.get().is_some() {
            let why = "the follower of the owner may not have read an outbox row that this node has applied";
            self.claim.report_obstacle(Obstacle::Followed, &why);
        } else if let Some(loads) = loads {
            match loads.load(call).await {
                Ok(sent) => {
                    if let Some(value) = self.read_answer(&sent) {
                        self.claim.count(Count::OwnerLoad);
                        return Some(self.commit_value(value, Found::AtOwner(Box::new(sent))));
                    }
                }
                Err(error) => {
                    tracing::debug!(%error, "the owner of the key did not return its value, which is loaded here");
                }
            }
        }
        self.claim.begin_load();
        None
    }

    /// The value that the owner has sent, if it is that of this key and of this type.
    fn read_answer(&self, sent: &PeerValue) -> Option<Unfinished> {
        let claim = &self.claim;
        if sent.fingerprint() != PeerValue::fingerprint_of(claim.key.as_str()) {
            let why = "it has computed another key from the arguments, does not cache the call, or runs a release before 0.1.4";
            claim.report_obstacle(Obstacle::Arguments, &why);
            return None;
        }
        let decoded = self.request.format.decode(sent.value(), &PostcardCodec, claim.settings.version);
        decoded.inspect_err(|error| claim.report_obstacle(Obstacle::NotDecoded, error)).ok()
    }
}

/// How long a load waits for that of another process.
fn wait_limit(claim: &Claim) -> Duration {
    let timeout = Duration::from_nanos(claim.policy.wait_timeout);
    if claim.may_block_others() { timeout.min(SHORT_WAIT) } else { timeout }
}
