//! Values that another process has loaded: in the second tier, or at the owner of the key.

use super::Leader;
use super::record::Found;
use crate::cluster::{PeerCall, PeerValue, Session};
use crate::engine::flights::FlightResult;
use crate::engine::{Claim, LoadMode, SecondTier, TierAnswer, TierLookup};
use crate::entry::Entry;
use crate::entry::cached::Source;
use crate::entry::encoding::PostcardCodec;
use crate::event::{Count, Obstacle};
use crate::key::is_private;
use crate::load::audit::{Check, is_due};
use crate::load::{Loaded, admit};
use crate::sync::Arc;

impl<T: Clone + Send + Sync + 'static, E> Leader<T, E> {
    /// Whether the value may exist in the second tier, or at the owner of the key.
    #[inline]
    pub(in crate::load) fn may_look_remotely(&self) -> bool {
        self.claim.engine.second_tier().is_some()
            || self.extras.as_ref().is_some_and(|all| all.at_owner.is_some())
    }

    /// `None`: the loader must run.
    pub(in crate::load) async fn look_remotely(&mut self) -> Option<Loaded<T>> {
        match self.extras.as_mut().and_then(|extras| extras.at_owner.take()) {
            Some(call) => self.ask_owner(call).await,
            None => self.look_in_tier(true).await,
        }
    }

    /// The audit checks a value of another process like a hit.
    pub(in crate::load) fn check_of(&self, found: &Loaded<T>) -> Option<Check<T>> {
        let entry = found
            .entry()
            .filter(|_| is_due(&self.claim.engine, self.request.function, self.claim.key.as_ref()))?;
        Some(Check::new(&self.claim, &self.request, Arc::clone(entry), found.origin().source))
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
    pub(in crate::load) async fn look_in_tier(&mut self, alone: bool) -> Option<Loaded<T>> {
        let engine = Arc::clone(&self.claim.engine);
        let tier = engine.second_tier()?;
        if let Some(entry) = self.wait_for_lease(tier).await {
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
            let lookup = TierLookup {
                key: claim.key.as_str(),
                fingerprint,
                tags: &tags,
                may_add_tags: self.request.value_hook.is_some(),
                reloads: self.needs_source(false),
                waits: alone && self.may_wait(),
            };
            tier.look(&engine, lookup, &mut decodes).await
        };
        match store_lookup {
            TierAnswer::Load(write) => self.tier_write = write,
            // What it was made of may still change.
            TierAnswer::Found(found) if !found.inner.is_empty() && self.needs_source(true) => {}
            TierAnswer::Found(found) => {
                let value = value.expect("the tier finds only values that were decoded");
                return Some(self.commit_value(value, Found::InTier(Box::new(found))));
            }
        }
        self.claim.begin_load();
        None
    }

    /// A hedged load would wait for the claim of the load that it has left.
    fn may_wait(&self) -> bool {
        self.request.mode != LoadMode::WithoutWaiting && !self.claim.is_hedge
    }

    /// The entry of the last load, if it could not be used yet because the tier had to confirm the tags of
    /// its value. A new load would begin that wait again, so a busy key would never be cached.
    async fn wait_for_lease(&mut self, tier: &SecondTier) -> Option<Arc<Entry>> {
        if self.request.value_hook.is_none() || self.needs_source(true) || !self.may_wait() {
            return None;
        }
        let (engine, key) = (&self.claim.engine, self.claim.key.as_ref());
        let near = engine.peek_valid(key)?.near().filter(|near| near.expects_markers()).cloned()?;
        tier.wait_for_markers(&near).await;
        let entry = engine.peek_valid(key).filter(|entry| entry.is_fresh(|| engine.now()))?;
        (entry.stored.decoded(&self.request.format).is_some() && !self.needs_source(true)).then_some(entry)
    }

    /// Asks the owner of the key for the value. `None`: the loader must run.
    ///
    /// The claim has begun before, so an invalidation that arrives meanwhile keeps the value out of the
    /// cache.
    async fn ask_owner(&mut self, call: PeerCall) -> Option<Loaded<T>> {
        let engine = Arc::clone(&self.claim.engine);
        let loads = engine.session().and_then(Session::loads);
        if let Some(loads) = loads.filter(|_| !self.needs_source(true)) {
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
    fn read_answer(&self, sent: &PeerValue) -> Option<T> {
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
