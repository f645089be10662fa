//! Whether a call gets as far as its key in a cache, and how it goes on without a value.

use super::bypass::{bypass, bypass_refresh};
use super::locate::{Located, with};
use super::warnings::{bypass_without_cache, report_connection};
use crate::base::sync::{Arc, PlainMutex};
use crate::cache::HydraCache;
use crate::engine::context::frame;
use crate::functions::descriptors::call_site::CallSite;
use crate::key::{CallKey, KeyBuf, KeyRef, Through};
use crate::load::{Bypass, Miss};
use crate::memory::InsertionCount;
use crate::problem::ProblemKind;

/// How a call goes on after its look-up has returned no value.
#[derive(Debug)]
pub(in crate::codegen) enum Missed {
    /// The call loads its key for the cache.
    Load(Miss),
    /// The call runs the body without the cache. It has a record only if a loader or a write around the call
    /// needs one, or if it is a `refresh`.
    Bypass(Option<Box<Bypass>>),
}

/// Whether a call gets as far as its key in a cache.
pub(in crate::codegen) enum Reached<'a, 'k> {
    Key(Located<'a>, KeyRef<'k>),
    /// See [`Missed::Bypass`].
    Bypass(Option<Box<Bypass>>),
}

/// The cache and the key of a call. The call bypasses the cache instead if there is none, if an operator has
/// switched the function off, if the key has the type of a transaction, or if the key is too long.
#[allow(clippy::inline_always, reason = "its result is large, and each hit in the store calls it")]
#[inline(always)]
pub(in crate::codegen) fn reach<'a, 'k>(
    site: &'static CallSite,
    function: Option<Located<'a>>,
    call_key: &'k CallKey<'_>,
) -> Reached<'a, 'k> {
    let Some(function) = function else {
        bypass_without_cache(site);
        return Reached::Bypass(None);
    };
    if function.state.is_bypassed() {
        return Reached::Bypass(bypass(&function, Some(call_key)));
    }
    if let Through::Transaction(name) = call_key.through() {
        report_connection(site, name);
        return Reached::Bypass(bypass(&function, None));
    }
    match call_key.stored() {
        Ok(key) => {
            let key = function.engine.key(key);
            Reached::Key(function, key)
        }
        Err(error) => {
            function.ops().report_problem(ProblemKind::Bypassed, &error);
            frame::record_unknown_read();
            Reached::Bypass(Bypass::begin(&function.ops(), None, None))
        }
    }
}

/// The look-up of a `refresh`, which always misses.
#[cold]
pub(in crate::codegen) fn refreshed(
    site: &'static CallSite,
    cache: Option<&HydraCache>,
    call_key: &CallKey<'_>,
) -> Missed {
    with(site, cache, |function| match function {
        // The function is switched off here, but other processes would go on using the old value.
        Some(function) if function.state.is_bypassed() => {
            Missed::Bypass(bypass_refresh(&function, Some(call_key)))
        }
        _ => match reach(site, function, call_key) {
            Reached::Key(function, key) => Missed::Load(missed(&function, key, call_key, None)),
            Reached::Bypass(record) => Missed::Bypass(record),
        },
    })
}

/// Collects what the load of a key needs. `absent_since` is from the look-up, if there was one.
#[inline(never)]
pub(in crate::codegen) fn missed(
    function: &Located<'_>,
    key: KeyRef<'_>,
    call_key: &CallKey<'_>,
    absent_since: Option<InsertionCount>,
) -> Miss {
    let namespace = function.state.namespace(function.engine, function.site);
    let mut miss = Miss::new(&function.ops(), key, Some(namespace), absent_since);
    if let Some(tag) = call_key.tag_of_case_variants() {
        miss.extras().case_variants = Some(tag);
    }
    if function.site.key_reads_context() {
        miss.extras().reads_context_of = Some(tokio::task::try_id());
    }
    miss
}

impl Miss {
    /// Lets a background load check that its context gives the same key.
    pub(in crate::codegen) fn keyed_by(&mut self, write_key: impl Fn(&mut KeyBuf) + Send + 'static) {
        // The lock makes the closure `Sync`.
        let write_key = PlainMutex::new(write_key);
        self.extras().same_key = Some(Arc::new(move |key| {
            let mut call_key = KeyBuf::new();
            write_key.lock()(&mut call_key);
            call_key.stored().is_ok_and(|call_key| call_key == key)
        }));
    }
}
