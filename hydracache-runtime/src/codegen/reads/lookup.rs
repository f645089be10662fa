//! The look-up of an annotated function in the store: the first two steps of `load/mod.rs`.

use std::time::Duration;

use super::bypass::{bypass, bypass_refresh};
use super::hot_cache::offer;
use super::load::Pending;
use super::locate::{Located, with};
use super::reach::{Missed, Reached, missed, reach, refreshed};
use super::refresh::Due;
use super::request::Request;
use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::codegen::function::Values;
use crate::codegen::{CachedFn, Description, Entries, Load, OutputOf, Refresh, Returned};
use crate::engine::interfaces::loader::ErrorSlot;
use crate::entry::Entry;
use crate::entry::cached::{Origin, Source};
use crate::entry::database::Database;
use crate::entry::load_policy::LoadPolicy;
use crate::functions::descriptors::call_site::CallSite;
use crate::key::{CallKey, KeyBuf, KeyRef};
use crate::load::driver::result_of;
use crate::load::error_sharing::Slot;
use crate::load::{self, Bypass, Failure, KeyOps, Loaded, ReadAction, decide, look_up, look_up_in};

/// The result of a look-up.
#[allow(missing_debug_implementations, reason = "the return type of a function need not implement it")]
pub enum Lookup<F: CachedFn> {
    /// A fresh value, in the return type of the function.
    Hit(OutputOf<F>),
    /// No fresh value: the call must load it.
    Miss(Load<F>),
}

/// The result of a look-up with refresh windows.
#[allow(missing_debug_implementations, reason = "the return type of a function need not implement it")]
pub enum LookupInWindows<F: CachedFn> {
    /// A value, which may be stale, or a cached error.
    Hit(OutputOf<F>),
    /// A value that must be refreshed in the background.
    HitAndRefresh(OutputOf<F>, Refresh<F>),
    /// Nothing that can be returned: the call must load the value.
    Miss(Load<F>),
}

/// [`Lookup`] or [`LookupInWindows`]. The look-up builds the one that its caller wants, because a conversion
/// would copy the value.
trait Answer<F: CachedFn> {
    /// Whether the load policy of the function decides what a hit is.
    const WINDOWS: bool;

    fn hit(found: OutputOf<F>, function: F, due: Option<Box<Due>>) -> Self;

    fn miss(load: Load<F>) -> Self;
}

impl<F: CachedFn> Answer<F> for Lookup<F> {
    const WINDOWS: bool = false;

    fn hit(found: OutputOf<F>, _: F, _: Option<Box<Due>>) -> Self {
        Self::Hit(found)
    }

    fn miss(load: Load<F>) -> Self {
        Self::Miss(load)
    }
}

impl<F: CachedFn> Answer<F> for LookupInWindows<F> {
    const WINDOWS: bool = true;

    fn hit(found: OutputOf<F>, function: F, due: Option<Box<Due>>) -> Self {
        match due {
            None => Self::Hit(found),
            Some(due) => Self::HitAndRefresh(found, Refresh { function, due }),
        }
    }

    fn miss(load: Load<F>) -> Self {
        Self::Miss(load)
    }
}

impl<F: CachedFn> Entries<'_, F> {
    /// Looks up the value of a call in the thread-local cache and in the store. `write_key` writes its key
    /// from `of_key`, for each of them.
    #[inline]
    pub fn look<K: Copy>(self, write_key: impl Fn(K, &mut KeyBuf) + Copy, of_key: K) -> Lookup<F> {
        match self.look_in_hot_cache(|key| write_key(of_key, key)) {
            Some(found) => Lookup::Hit(found),
            None => self.look_in_store(write_key, of_key),
        }
    }

    /// Like [`look`](Self::look), with refresh windows. Async functions refresh only inside a tokio runtime;
    /// blocking ones always can.
    #[inline]
    pub fn look_in_windows<K: Copy>(
        self,
        write_key: impl Fn(K, &mut KeyBuf) + Copy,
        of_key: K,
    ) -> LookupInWindows<F> {
        match self.look_in_hot_cache_and_windows(|key| write_key(of_key, key)) {
            Some(found) => LookupInWindows::Hit(found),
            None => self.find(write_key, of_key),
        }
    }

    /// Looks up the value of a call in the store.
    #[inline]
    pub fn look_in_store<K: Copy>(self, write_key: impl Fn(K, &mut KeyBuf), of_key: K) -> Lookup<F> {
        self.find(write_key, of_key)
    }

    /// Like [`look_in_store`](Self::look_in_store), with refresh windows.
    #[inline]
    pub fn look_in_store_and_windows<K: Copy>(
        self,
        write_key: impl Fn(K, &mut KeyBuf),
        of_key: K,
    ) -> LookupInWindows<F> {
        self.find(write_key, of_key)
    }

    /// The part of a look-up in the store that needs the types of the function: it writes the key, and
    /// clones the value. [`Search`] does the rest. Not inlined, so that a thread-local hit stays short.
    #[inline(never)]
    fn find<K: Copy, A: Answer<F>>(self, write_key: impl Fn(K, &mut KeyBuf), of_key: K) -> A {
        let Self { function, cache, declined } = self;
        let Description { values, error_cloner, .. } = function.describe();
        let search = Search::new(values, cache, declined, A::WINDOWS, F::Returned::SHOWS_ORIGIN);
        let mut key = values.site.stem.begin_key();
        let mut error = Slot::new(&error_cloner);
        // A key that may be one number is first written without its text. If it turns out to be something
        // else, a second turn writes it again.
        let mut lacks_key = search.has_key;
        while lacks_key {
            write_key(of_key, &mut key);
            lacks_key = key.lacks_text();
        }
        let found = match function.database() {
            None => search.run(&key, &mut error),
            database => search.run_on_pool(database, &key, &mut error),
        };
        match found {
            HitOrMiss::Miss(pending) => A::miss(Load::new(function, pending)),
            HitOrMiss::Hit(answer, origin, due) => {
                A::hit(F::Returned::join(result_of(&answer, &mut None, &mut error), origin), function, due)
            }
        }
    }
}

/// A look-up in the store, without the types of the function.
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts of a call")]
struct Search<'c> {
    values: Values,
    cache: Option<&'c HydraCache>,
    request: Option<Request>,
    /// Whether `when` or `enabled` is false for the call.
    declined: bool,
    /// Whether the load policy of the function decides what a hit is.
    in_windows: bool,
    needs_age: bool,
    /// Whether the caller must write the key.
    has_key: bool,
}

/// What a [`Search`] has found.
enum HitOrMiss {
    /// A value or a cached error, with the refresh that the value needs.
    Hit(load::Answer, Origin, Option<Box<Due>>),
    Miss(Pending),
}

impl<'c> Search<'c> {
    /// Takes the request that `fetch` or `refresh` may have left for this call.
    #[inline]
    fn new(
        values: Values,
        cache: Option<&'c HydraCache>,
        declined: bool,
        in_windows: bool,
        shows_age: bool,
    ) -> Self {
        let request = Request::take(values.site);
        let needs_age = shows_age || request.is_some();
        let has_key = !declined || declined_has_key(values.site, request == Some(Request::Refresh));
        Self { values, cache, request, declined, in_windows, needs_age, has_key }
    }

    /// Looks the key up, unless the call is declined or a `refresh`. A cached error is put into `error`.
    fn run(&self, call_key: &KeyBuf, error: &mut dyn ErrorSlot) -> HitOrMiss {
        self.run_with(look_up, call_key, error)
    }

    /// As [`run`](Self::run), for a call with a pool. It is separate, so that other calls pay nothing for it.
    fn run_on_pool(
        &self,
        database: Option<Database>,
        call_key: &KeyBuf,
        error: &mut dyn ErrorSlot,
    ) -> HitOrMiss {
        self.run_with(|ops, key, policy| look_up_in(ops, key, policy, database), call_key, error)
    }

    #[inline]
    fn run_with(
        &self,
        look_up: impl FnOnce(&KeyOps<'_>, KeyRef<'_>, Option<&LoadPolicy>) -> load::Lookup,
        call_key: &KeyBuf,
        error: &mut dyn ErrorSlot,
    ) -> HitOrMiss {
        let site = self.values.site;
        let call_key = &CallKey::new(call_key, &site.stem);
        let is_refresh = self.request == Some(Request::Refresh);
        if self.declined {
            return self.miss(decline(site, self.cache, self.has_key.then_some(call_key), is_refresh));
        }
        if is_refresh {
            return self.miss(refreshed(site, self.cache, call_key));
        }
        with(site, self.cache, |located| match reach(site, located, call_key) {
            Reached::Bypass(record) => self.miss(Missed::Bypass(record)),
            Reached::Key(located, key) => self.ask_store(look_up, &located, key, call_key, error),
        })
    }

    /// Steps 1 and 2 of a call: looks up the entry, and decides what to do with it.
    #[inline]
    fn ask_store(
        &self,
        look_up: impl FnOnce(&KeyOps<'_>, KeyRef<'_>, Option<&LoadPolicy>) -> load::Lookup,
        located: &Located<'_>,
        key: KeyRef<'_>,
        call_key: &CallKey<'_>,
        error: &mut dyn ErrorSlot,
    ) -> HitOrMiss {
        let values = &self.values;
        let ops = located.ops();
        let policy = if self.in_windows { Some(located.state.load_policy(values.site)) } else { None };
        let lookup = look_up(&ops, key, policy);
        let missed = || missed(located, key, call_key, lookup.absent_since());
        match decide(&ops, key, &lookup, values.format, policy, |_| true, || values.may_refresh()) {
            ReadAction::Value { entry, source, refreshes } => {
                offer(located, key, call_key, entry, values);
                let due = if refreshes {
                    Some(Box::new(Due { values: *values, miss: missed(), entry: Arc::clone(entry) }))
                } else {
                    None
                };
                let origin = self.report_hit(&ops, key, entry, source);
                return HitOrMiss::Hit(Ok(Loaded { entry: lookup.into_entry(), origin }), origin, due);
            }
            ReadAction::Error(shared, entry) => {
                // A cached error is a hit only if the call can have it in its own type of error.
                let is_received = error.receive(&shared);
                if is_received {
                    ops.hit(key, entry);
                    let origin = self.report_hit(&ops, key, entry, Source::Hit);
                    return HitOrMiss::Hit(Err(Failure::Loader), origin, None);
                }
            }
            // The audit needs the loader to check this hit, and only a miss gets that.
            ReadAction::Check(entry) => return self.miss(Missed::Load(missed().checking(entry))),
            ReadAction::Rejected(_) | ReadAction::Load => {}
        }
        self.miss(Missed::Load(missed()))
    }

    /// Returns the source and age of a hit, and tells them to `fetch` if that has made the call.
    #[inline]
    fn report_hit(&self, ops: &KeyOps<'_>, key: KeyRef<'_>, entry: &Entry, source: Source) -> Origin {
        let age = if self.needs_age { ops.age(entry) } else { Duration::ZERO };
        let origin = Origin { source, age };
        Request::report_hit(self.request, key.as_key(), origin);
        origin
    }

    #[inline]
    fn miss(&self, miss: Missed) -> HitOrMiss {
        HitOrMiss::Miss(Pending { values: self.values, miss, request: self.request })
    }
}

/// Whether a call for which `when` or `enabled` is false must still write its key: to invalidate it, or for
/// the loader around the call. A guarded key is never written then, because its expression may panic.
pub(in crate::codegen) fn declined_has_key(site: &CallSite, is_refresh: bool) -> bool {
    (is_refresh || Bypass::is_needed()) && !site.has_guarded_key()
}

/// A call that bypasses the cache, because `when` or `enabled` is false, or because it is in a transaction.
#[cold]
pub(in crate::codegen) fn decline(
    site: &'static CallSite,
    cache: Option<&HydraCache>,
    key: Option<&CallKey<'_>>,
    is_refresh: bool,
) -> Missed {
    // Without conditions the cause is a transaction, whose reads say nothing about the cached value.
    let begin = if is_refresh && site.has_conditions() { bypass_refresh } else { bypass };
    let record = with(site, cache, |function| begin(&function?, key));
    Missed::Bypass(record)
}
