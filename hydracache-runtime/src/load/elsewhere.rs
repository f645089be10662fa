//! Values that another process has loaded: in the second tier, or at the owner of the key.

use super::build::Found;
use super::check::is_due;
use super::leader::Leader;
use super::params::Failure;
use super::{Loaded, commit};
use crate::cluster::{PeerCall, PeerValue, Session};
use crate::engine::{Claim, LoadMode, SecondTier, TierAnswer, TierLookup, own_write};
use crate::entry::Entry;
use crate::entry::cached::Source;
use crate::entry::encoding::PostcardCodec;
use crate::event::{Count, Obstacle};
use crate::flights::FlightResult;
use crate::key::is_private;
use crate::sync::Arc;

impl<T: Clone + Send + Sync + 'static, E> Leader<T, E> {
    /// Whether a value that another process has loaded is not good enough.
    fn needs_source(&self) -> bool {
        let (claim, may_add_tags) = (&self.claim, self.params.value_hook.is_some());
        self.reloads
            || claim.engine.is_in_doubt(claim.key.as_str(), &claim.cells)
            || (may_add_tags && (claim.engine.doubts_any_tag() || own_write::outdates_any_tag()))
    }

    /// Looks for the value in the second tier, if there is one. `None`: the loader must run.
    ///
    /// `alone`: the load serves no other key. Loads of several keys do not wait for other processes, which
    /// may wait for them.
    pub(crate) async fn look_in_tier(&mut self, alone: bool) -> Option<Loaded<T>> {
        let engine = self.engine();
        let tier = engine.second_tier()?;
        if let Some(entry) = self.wait_for_lease(tier).await {
            // The waiters look again, and find the entry too.
            self.claim.finish(None, FlightResult::Abandoned);
            engine.note_entry(self.claim.key.as_str(), &entry);
            let age = engine.now().since(entry.created);
            return Some(Loaded::new(entry, Source::Joined, age));
        }
        let mut value = None;
        let looked = {
            let (claim, format): (&Claim, _) = (&self.claim, self.params.format);
            let fingerprint = format.fingerprint(claim.settings.version);
            if fingerprint.is_some() && is_private(claim.key.as_str()) {
                claim.report_obstacle(Obstacle::Namesake, &"another function has the same name");
            }
            let mut decodes = |bytes: &[u8]| {
                let decoded = format.decode(bytes, claim.engine.codec(), claim.settings.version);
                value = decoded.inspect_err(|error| claim.report_obstacle(Obstacle::NotDecoded, error)).ok();
                value.is_some()
            };
            let tags: Vec<&str> = claim.cells.tag_names().collect();
            let lookup = TierLookup {
                key: claim.key.as_str(),
                fingerprint,
                tags: &tags,
                may_add_tags: self.params.value_hook.is_some(),
                reloads: self.needs_source() || self.claim.refreshes.is_some(),
                waits: alone && self.params.mode != LoadMode::WithoutWaiting,
            };
            tier.look(&engine, lookup, &mut decodes).await
        };
        match looked {
            TierAnswer::Load(write) => self.tier_write = write,
            // What it was made of may still change.
            TierAnswer::Found(found)
                if !found.inner.is_empty() && (engine.doubts_anything() || own_write::is_running()) => {}
            TierAnswer::Found(found) => {
                let value = value.expect("the tier finds only values that were decoded");
                return Some(commit(self, value, Found::InTier(Box::new(found))));
            }
        }
        self.claim.begin_load();
        None
    }

    /// The entry of the last load, if it could not be used yet because the tier had to confirm the tags of
    /// its value. A new load would begin that wait again, so a busy key would never be cached.
    async fn wait_for_lease(&mut self, tier: &SecondTier) -> Option<Arc<Entry>> {
        let wants_source = self.needs_source() || self.claim.refreshes.is_some() || own_write::is_running();
        if self.params.value_hook.is_none() || wants_source || self.params.mode == LoadMode::WithoutWaiting {
            return None;
        }
        let (engine, key) = (&self.claim.engine, self.claim.key.as_ref());
        let near = engine.peek_valid(key)?.near().filter(|near| near.expects_markers()).cloned()?;
        tier.wait_for_markers(&near).await;
        let entry = engine.peek_valid(key).filter(|entry| entry.is_fresh(|| engine.now()))?;
        (entry.stored.decoded(&self.params.format).is_some() && !self.needs_source()).then_some(entry)
    }

    /// Asks the owner of the key for the value. `None`: the loader must run.
    ///
    /// The claim has begun before, so an invalidation that arrives meanwhile keeps the value out of the
    /// cache.
    async fn ask_owner(&mut self, call: PeerCall) -> Option<Loaded<T>> {
        let engine = self.engine();
        let loads = engine.session().and_then(Session::loads);
        if let Some(loads) = loads.filter(|_| !self.needs_source() && !own_write::is_running()) {
            match loads.load(call).await {
                Ok(sent) => {
                    if let Some(value) = self.read_answer(&sent) {
                        self.claim.count(Count::OwnerLoad);
                        return Some(commit(self, value, Found::AtOwner(Box::new(sent))));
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
        let decoded = self.params.format.decode(sent.value(), &PostcardCodec, claim.settings.version);
        decoded.inspect_err(|error| claim.report_obstacle(Obstacle::NotDecoded, error)).ok()
    }

    /// Lets the audit check a value that was found elsewhere, like a hit.
    pub(super) async fn check_found(
        &self,
        found: Loaded<T>,
        load: impl Future<Output = Result<T, E>>,
    ) -> Result<Loaded<T>, Failure<E>> {
        let engine = &self.claim.engine;
        if let (Some(audited), Some(auditor), Some(entry)) =
            (&self.params.audit, engine.auditor(), found.entry())
            && is_due(engine, auditor, audited.function, self.claim.key.as_ref())
        {
            let check = audited.check(&self.claim, entry.clone(), found.origin().source);
            return check.run(load, None).await.map_err(Failure::Loader);
        }
        Ok(found)
    }

    /// Whether the value may exist elsewhere: in the second tier, or at the owner of the key.
    #[inline]
    pub(super) fn may_look_elsewhere(&self) -> bool {
        self.params.at_owner.is_some() || self.claim.engine.second_tier().is_some()
    }

    pub(super) async fn look_elsewhere(&mut self) -> Option<Loaded<T>> {
        match self.params.at_owner.take() {
            Some(call) => self.ask_owner(*call).await,
            None => self.look_in_tier(true).await,
        }
    }
}
