//! Finds the cache and the key of a call.

use super::sent_arguments::ArgumentsToSend;
use crate::audit::Arguments;
use crate::audit::caches::auditor;
use crate::base::error::{Error, ErrorKind};
use crate::base::sync::{Arc, PlainMutex};
use crate::cache::HydraCache;
use crate::cache::key_ops::{KeyOps, Namespace};
use crate::codegen::probing::audit_arguments::AuditedCall;
use crate::engine::Function as _;
use crate::engine::{Claim, Engine, TaskScope};
use crate::event::{Count, Counters};
use crate::functions::descriptors::call_site::{CacheChoice, CallSite};
use crate::functions::runtime::function_state::FunctionState;
use crate::functions::runtime::with_function;
use crate::functions::runtime::with_problems;
use crate::key::overrides::Overrides;
use crate::key::{CallKey, Key, KeyBuf, KeyRef, Through};
use crate::load::{Bypass, Miss};
use crate::memory::InsertionCount;
use crate::problem::ProblemKind;
use crate::sharing::cluster::{PeerCall, Session};
use crate::sharing::session;

/// The log filters of users name this.
const LOG_TARGET: &str = "hydracache_runtime::codegen::locate";

/// What a load needs after a look-up found nothing. `Err` if the call runs without the cache.
pub(in crate::codegen) type Missed = Result<Miss, Option<Box<Bypass>>>;

impl Miss {
    /// Finds the owner of the key, if the cache belongs to a cluster. With a second tier, that one shares the
    /// loads.
    pub(in crate::codegen) fn find_owner(
        &mut self,
        site: &'static CallSite,
        write: impl FnOnce(&mut ArgumentsToSend),
    ) {
        let Claim { engine, key, .. } = &*self.claim;
        let Some(loads) = session(engine).and_then(Session::loads) else { return };
        let stays_here =
            site.has_name_collision() || Overrides::of_key(engine.id(), key.as_str()).memory_only;
        if engine.has_second_tier() || engine.validity.is_off() || TaskScope::answers_peer() || stays_here {
            return;
        }
        let Some(owner) = loads.owner(key.as_str(), site.name()) else { return };
        let mut arguments = ArgumentsToSend::new(site);
        write(&mut arguments);
        match arguments.finish() {
            Ok(arguments) => {
                let call = PeerCall::new(owner, key.as_str(), (site.name(), site.version()), arguments);
                self.extras().at_owner = Some(Box::new(call));
            }
            Err(error) => ops_of(&self.claim, site).report_problem(ProblemKind::ArgumentsNotSent, &error),
        }
    }

    #[inline]
    pub(in crate::codegen) fn audited_call(&self, site: &CallSite) -> Option<AuditedCall> {
        let auditor = auditor(&self.claim.engine)?;
        if !site.is_audited() {
            return None;
        }
        Some(AuditedCall {
            arguments: Arguments::default(),
            keeps: auditor.is_test() && !auditor.settings.only_hits,
        })
    }

    /// Lets a background load check that its context gives the same key.
    pub(in crate::codegen) fn keyed_by(&mut self, write_key: impl Fn(&mut KeyBuf) + Send + 'static) {
        // The lock makes the closure `Sync`.
        let write_key = PlainMutex::new(write_key);
        self.extras().same_key = Some(Arc::new(move |key| {
            let mut written = KeyBuf::new();
            write_key.lock()(&mut written);
            written.stored().is_ok_and(|written| written == key)
        }));
    }
}

pub(in crate::codegen) fn ops_of<'a>(claim: &'a Claim, site: &'static CallSite) -> KeyOps<'a> {
    let (engine, counters) = (&claim.engine, claim.counters.as_ref());
    KeyOps { engine, counters, namespace: Namespace::Of(site), version: site.version() }
}

/// The cache that a call uses, and the counters of its function.
pub(in crate::codegen) struct Located<'a> {
    pub(in crate::codegen) engine: &'a Arc<Engine>,
    pub(in crate::codegen) state: &'a FunctionState,
    counters: &'a Arc<Counters>,
    site: &'static CallSite,
}

impl Located<'_> {
    #[inline]
    pub(in crate::codegen) fn ops(&self) -> KeyOps<'_> {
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
pub(in crate::codegen) fn with<R>(
    site: &'static CallSite,
    cache: Option<&HydraCache>,
    work: impl FnOnce(Option<Located<'_>>) -> R,
) -> R {
    with_function(site, |state| {
        let Some(state) = state else { return work(None) };
        let Some(chosen) = cache.or(state.cache.as_ref()) else { return work(None) };
        if cache.is_some()
            && let Some(all) = &state.expression_caches
        {
            all.add(&chosen.engine);
        }
        state.size.reserve_in(&chosen.engine, site);
        work(Some(Located { engine: &chosen.engine, state, counters: state.counters(), site }))
    })
}

pub(in crate::codegen) fn announce_stale_window(site: &'static CallSite, cache: &HydraCache) {
    with_function(site, |state| state.map(|state| state.announce_stale_window(&cache.engine, site)));
}

/// The cache and the key of a call. Without a cache, with a key that is too long, or if an operator asked for
/// it, the call bypasses the cache and is counted as such.
#[allow(clippy::inline_always, reason = "its result is large, and each hit in the store calls it")]
#[inline(always)]
pub(in crate::codegen) fn reach<'a, 'k>(
    site: &'static CallSite,
    function: Option<Located<'a>>,
    written: &'k CallKey<'_>,
) -> Result<(Located<'a>, KeyRef<'k>), Option<Box<Bypass>>> {
    let Some(function) = function else {
        bypass_without_cache(site);
        return Err(None);
    };
    if function.state.is_bypassed() {
        return Err(bypass(&function, Some(written)));
    }
    if let Through::Transaction(name) = written.through() {
        report_undecided(site, name);
        return Err(bypass(&function, None));
    }
    match written.stored() {
        Ok(key) => {
            let key = function.engine.key(key);
            Ok((function, key))
        }
        Err(error) => {
            function.ops().report_problem(ProblemKind::Bypassed, &error);
            Err(Bypass::begin(&function.ops(), None, None))
        }
    }
}

/// The look-up of a `refresh`, which always misses.
#[cold]
pub(in crate::codegen) fn refreshed(
    site: &'static CallSite,
    cache: Option<&HydraCache>,
    written: &CallKey<'_>,
) -> Missed {
    with(site, cache, |function| match function {
        Some(function) if function.state.is_bypassed() => Err(bypass_refresh(&function, Some(written))),
        _ => reach(site, function, written).map(|(function, key)| missed(&function, key, written, None)),
    })
}

#[inline(never)]
pub(in crate::codegen) fn missed(
    function: &Located<'_>,
    key: KeyRef<'_>,
    written: &CallKey<'_>,
    absent_since: Option<InsertionCount>,
) -> Miss {
    let namespace = function.state.namespace(function.engine, function.site);
    let mut miss = Miss::new(&function.ops(), key, Some(namespace), absent_since);
    if let Some(tag) = written.tag_of_case_variants() {
        miss.extras().case_variants = Some(tag);
    }
    if function.site.key_reads_context() {
        miss.extras().reads_context_of = Some(tokio::task::try_id());
    }
    miss
}

#[cold]
pub(in crate::codegen) fn bypass(function: &Located<'_>, key: Option<&CallKey<'_>>) -> Option<Box<Bypass>> {
    bypass_key(
        &function.ops(),
        // A write on the pool names another key than that of a connection.
        key.filter(|key| key.through() == Through::Pool).and_then(|key| key.stored().ok()).map(Key::as_str),
        key.and_then(CallKey::tag_of_case_variants).as_deref(),
    )
}

/// The same for a `refresh`. Without a key, any entry of the function may be the outdated one.
#[cold]
pub(in crate::codegen) fn bypass_refresh(
    function: &Located<'_>,
    key: Option<&CallKey<'_>>,
) -> Option<Box<Bypass>> {
    function.engine.end_case_variants(key.and_then(CallKey::tag_of_case_variants).as_deref());
    let begun = bypass(function, key);
    // A key that is too long has no entry.
    let Ok(key) = key.map(CallKey::stored).transpose() else { return begun };
    Some(Bypass::of_refresh(begun, &function.ops(), key.map(Key::as_str)))
}

#[cold]
pub(in crate::codegen) fn bypass_key(
    ops: &KeyOps<'_>,
    key: Option<&str>,
    case_variants: Option<&str>,
) -> Option<Box<Bypass>> {
    ops.count(Count::Bypassed);
    let mut bypass = Bypass::begin(ops, key, None)?;
    bypass.add_tags(case_variants.map(Into::into).as_slice());
    Some(bypass)
}

#[cold]
pub(in crate::codegen) fn report_undecided(site: &'static CallSite, name: &str) {
    warn_of(site, ProblemKind::MayBeTransaction, &format_args!("its `{name}` may be in a transaction"));
}

/// Reports a problem of a call that does not know its cache yet.
#[cold]
pub(in crate::codegen) fn warn_of(site: &'static CallSite, kind: ProblemKind, why: &dyn std::fmt::Display) {
    let is_reported = with(site, None, |function| function.map(|it| it.ops().report_problem(kind, why)));
    if is_reported.is_none()
        && let Some(problem) =
            with_problems(|all| all.add(kind, site.name(), &format_args!("{why}, in {site}")))
    {
        tracing::warn!(target: LOG_TARGET, function = site.name(), "{problem}");
    }
}

#[cold]
fn bypass_without_cache(site: &'static CallSite) {
    with_function(site, |state| {
        if let Some(state) = state {
            state.counters().increment(Count::Bypassed);
        }
    });
    let why = std::fmt::from_fn(|f| write!(f, "{}", no_cache(site)));
    if let Some(problem) = with_problems(|all| all.add(ProblemKind::NoCache, site.name(), &why)) {
        tracing::error!(target: LOG_TARGET, "{problem}. Further cases are not logged");
    }
}

pub(in crate::codegen) fn no_cache(site: &'static CallSite) -> Error {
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
