//! Finds the cache and the key of a call.

use super::named_loader::ArgumentsToSend;
use crate::cache::HydraCache;
use crate::cache::key_ops::{KeyOps, Namespace};
use crate::cluster::{PeerCall, Session};
use crate::engine::{Arrival, Engine};
use crate::entry::Entry;
use crate::error::{Error, ErrorKind};
use crate::event::{Count, Counters, Obstacle};
use crate::functions::call_site::{CacheChoice, CallSite};
use crate::functions::function_state::FunctionState;
use crate::functions::runtime::with_function;
use crate::key::{KeyBuf, KeyRef, StoreKey};
use crate::load::Bypass;
use crate::load::task_scope::TaskScope;
use crate::memory::{KeySpace, Noted};
use crate::sync::Arc;
use crate::tag::TagCell;

/// What a load needs after a look-up found nothing. `Err` if the call runs without the cache.
pub(super) type Miss = Result<Missed, Option<Box<Bypass>>>;

/// The cache and the key that a call missed.
#[derive(Debug)]
pub(super) struct Missed {
    pub(super) engine: Arc<Engine>,
    pub(super) counters: Arc<Counters>,
    pub(super) key: StoreKey,
    /// See [`Missing`](crate::engine::Missing).
    pub(super) absent_since: Option<Noted>,
    /// The cell of the function's namespace.
    pub(super) namespace: Arc<TagCell>,
    /// The result must be valid as of this moment.
    pub(super) arrival: Arrival,
    /// The same call at the owner of the key, if that is another node of the cluster.
    pub(super) at_owner: Option<Box<PeerCall>>,
    /// The tag that the key shares with its other spellings.
    pub(super) spellings: Option<Box<str>>,
    /// The entry of a hit that the audit checks.
    pub(super) checked: Option<Arc<Entry>>,
}

impl Missed {
    /// Finds the owner of the key, if the cache belongs to a cluster. With a second tier, that one shares the
    /// loads.
    pub(super) fn find_owner(&mut self, site: &'static CallSite, write: impl FnOnce(&mut ArgumentsToSend)) {
        let Some(loads) = self.engine.session().and_then(Session::loads) else { return };
        if self.engine.second_tier().is_some() || TaskScope::answers_peer() || site.has_namesake() {
            return;
        }
        let key = self.key.as_str();
        let Some(owner) = loads.owner(key, site.name()) else { return };
        let mut arguments = ArgumentsToSend::new(site);
        write(&mut arguments);
        match arguments.finish() {
            Ok(arguments) => {
                let function = (site.name(), site.version());
                self.at_owner = Some(Box::new(PeerCall::new(owner, key, function, arguments)));
            }
            Err(error) => self.ops(site).report_obstacle(Obstacle::Arguments, &error),
        }
    }

    pub(super) fn ops(&self, site: &'static CallSite) -> KeyOps<'_> {
        KeyOps {
            engine: &self.engine,
            counters: Some(&self.counters),
            namespace: Namespace::Of(site),
            version: site.version(),
        }
    }
}

/// The cache that a call uses, and the counters of its function.
pub(super) struct Located<'a> {
    pub(super) engine: &'a Arc<Engine>,
    pub(super) state: &'a FunctionState,
    counters: &'a Arc<Counters>,
    site: &'static CallSite,
    /// The function in the front of the thread.
    pub(super) space: KeySpace,
}

impl Located<'_> {
    #[inline]
    pub(super) fn ops(&self) -> KeyOps<'_> {
        KeyOps {
            engine: self.engine,
            counters: Some(self.counters),
            namespace: Namespace::Of(self.site),
            version: self.site.version(),
        }
    }
}

/// Calls `work` with the cache of a function, or with `None` if the runtime has no cache for it.
#[inline]
pub(super) fn with<R>(
    site: &'static CallSite,
    cache: Option<&HydraCache>,
    work: impl FnOnce(Option<Located<'_>>) -> R,
) -> R {
    with_function(site, |state| {
        let Some(state) = state else { return work(None) };
        let Some(chosen) = cache.or(state.cache.as_ref()) else { return work(None) };
        // Another cache may be chosen for each call, so its entries do not belong to the function.
        let space = if cache.is_none() { state.space } else { KeySpace::NONE };
        work(Some(Located { engine: &chosen.engine, state, counters: state.counters(), site, space }))
    })
}

/// The cache and the key of a call. Without a cache, with a key that is too long, or if an operator asked for
/// it, the call bypasses the cache and is counted as such.
#[inline]
pub(super) fn reach<'a, 'k>(
    site: &'static CallSite,
    function: Option<Located<'a>>,
    written: &'k KeyBuf,
) -> Result<(Located<'a>, KeyRef<'k>), Option<Box<Bypass>>> {
    let Some(function) = function else {
        bypass_without_cache(site);
        return Err(None);
    };
    if function.state.is_bypassed() {
        return Err(bypass(&function, Some(written)));
    }
    match written.stored() {
        Ok(text) => {
            let key = function.engine.key(text);
            Ok((function, key))
        }
        Err(error) => {
            function.ops().report_obstacle(Obstacle::InvalidCall, &error);
            Err(Bypass::begin(&function.ops(), None, None))
        }
    }
}

#[cold]
pub(super) fn missed(
    function: &Located<'_>,
    key: KeyRef<'_>,
    written: &KeyBuf,
    absent_since: Option<Noted>,
) -> Missed {
    Missed {
        absent_since,
        engine: Arc::clone(function.engine),
        counters: Arc::clone(function.counters),
        key: key.to_owned(),
        namespace: function.state.namespace(function.engine, function.site),
        arrival: function.engine.arrive(),
        at_owner: None,
        checked: None,
        spellings: written.tag_of_spellings(),
    }
}

#[cold]
pub(super) fn bypass(function: &Located<'_>, key: Option<&KeyBuf>) -> Option<Box<Bypass>> {
    bypass_key(
        &function.ops(),
        key.and_then(|key| key.stored().ok()),
        key.and_then(KeyBuf::tag_of_spellings).as_deref(),
    )
}

#[cold]
pub(super) fn bypass_key(
    ops: &KeyOps<'_>,
    key: Option<&str>,
    spellings: Option<&str>,
) -> Option<Box<Bypass>> {
    ops.count(Count::Bypassed);
    let bypass = Bypass::begin(ops, key, None)?;
    bypass.note_tags(spellings.map(Into::into).as_slice());
    Some(bypass)
}

#[cold]
fn bypass_without_cache(site: &'static CallSite) {
    with_function(site, |state| {
        if let Some(state) = state {
            state.counters().raise(Count::Bypassed);
        }
    });
    if site.complains_first() {
        let error = no_cache(site);
        tracing::error!(%error, "calls of this function bypass the cache; further ones are counted, but not logged");
    }
}

pub(super) fn no_cache(site: &'static CallSite) -> Error {
    Error::new(
        ErrorKind::Configuration,
        match site.cache() {
            CacheChoice::Named(name) => format!(
                "{site} uses the cache `{name}`, which the current runtime does not have; add `.named(\"{name}\", cache)`"
            ),
            _ => format!(
                "{site} is in a library that was loaded after the first annotated call, so the current runtime does not \
                 know it; load the library earlier"
            ),
        },
    )
}
