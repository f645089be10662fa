//! Values that another process has loaded: in the second tier, or at the owner of the key.

use super::build::Found;
use super::check::is_due;
use super::leader::Leader;
use super::params::Failure;
use super::{Loaded, commit};
use crate::cluster::{PeerCall, Session};
use crate::engine::{LoadMode, TierAnswer, TierLookup, own_write};
use crate::entry::read::{decode, decode_from_peer};
use crate::event::Count;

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
        let looked = {
            let claim = &self.claim;
            let tags: Vec<&str> = claim.cells.tag_names().collect();
            let lookup = TierLookup {
                key: claim.key.as_str(),
                fingerprint: self.params.format.fingerprint(claim.settings.version),
                tags: &tags,
                may_add_tags: self.params.value_hook.is_some(),
                reloads: self.needs_source() || self.claim.refreshes.is_some(),
                waits: alone && self.params.mode != LoadMode::WithoutWaiting,
            };
            tier.look(&engine, lookup).await
        };
        match looked {
            TierAnswer::Load(write) => self.tier_write = write,
            // What it was made of may still change.
            TierAnswer::Found(found)
                if !found.inner.is_empty() && (engine.doubts_anything() || own_write::is_running()) => {}
            TierAnswer::Found(found) => {
                match decode(&found.payload, &self.params.format, engine.codec(), self.claim.settings.version)
                {
                    Ok(value) => {
                        return Some(commit(self, value, Found::InTier(Box::new(found))));
                    }
                    Err(error) => {
                        tracing::debug!(%error, "a value of the second tier could not be decoded and is loaded");
                        self.claim.count(Count::DecodeFailure);
                        tier.note_unreadable();
                    }
                }
            }
        }
        self.claim.begin_load();
        None
    }

    /// Asks the owner of the key for the value. `None`: the loader must run.
    ///
    /// The claim has begun before, so an invalidation that arrives meanwhile keeps the value out of the
    /// cache.
    async fn ask_owner(&mut self, call: PeerCall) -> Option<Loaded<T>> {
        let engine = self.engine();
        let loads = engine.session().and_then(Session::loads);
        if let Some(loads) = loads.filter(|_| !self.needs_source() && !own_write::is_running()) {
            let value = loads.load(call).await.and_then(|sent| {
                let (format, version) = (&self.params.format, self.claim.settings.version);
                let value = decode_from_peer(sent.value(), sent.fingerprint(), format, version)?;
                Ok((value, Box::new(sent)))
            });
            match value {
                Ok((value, sent)) => {
                    self.claim.count(Count::OwnerLoad);
                    return Some(commit(self, value, Found::AtOwner(sent)));
                }
                Err(error) => {
                    tracing::debug!(%error, "the owner of the key did not return its value, which is loaded here");
                }
            }
        }
        self.claim.begin_load();
        None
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
