//! The look-up of an annotated function in the store: the first two steps of `load/mod.rs`.

use tokio::runtime::Handle;

use super::hot_cache::offer;
use super::locate::{Missed, bypass, missed, reach, with};
use super::request::Request;
use super::{CachedFn, Description, Entries, Load, OutputOf, Refresh};
use crate::entry::Entry;
use crate::entry::cached::{Origin, Source};
use crate::key::KeyBuf;
use crate::load::{Bypass, ReadAction, decide, look_up};
use crate::sync::Arc;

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

/// Both results. The look-up builds the one that its caller wants, because a conversion would copy the value.
trait Answer<F: CachedFn> {
    /// Whether the load policy of the function decides what a hit is.
    const WINDOWS: bool;

    fn hit(found: OutputOf<F>, refresh: Option<Refresh<F>>) -> Self;

    fn miss(load: Load<F>) -> Self;
}

impl<F: CachedFn> Answer<F> for Lookup<F> {
    const WINDOWS: bool = false;

    fn hit(found: OutputOf<F>, _: Option<Refresh<F>>) -> Self {
        Self::Hit(found)
    }

    fn miss(load: Load<F>) -> Self {
        Self::Miss(load)
    }
}

impl<F: CachedFn> Answer<F> for LookupInWindows<F> {
    const WINDOWS: bool = true;

    fn hit(found: OutputOf<F>, refresh: Option<Refresh<F>>) -> Self {
        match refresh {
            None => Self::Hit(found),
            Some(refresh) => Self::HitAndRefresh(found, refresh),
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
        let found = self.look_in_hot_cache_and_windows(|key| write_key(of_key, key));
        found.map_or_else(|| self.find(write_key, of_key), LookupInWindows::Hit)
    }

    /// Looks up the value of a call in the store.
    #[inline]
    pub fn look_in_store<K>(self, write_key: impl FnOnce(K, &mut KeyBuf), of_key: K) -> Lookup<F> {
        self.find(write_key, of_key)
    }

    /// Like [`look_in_store`](Self::look_in_store), with refresh windows.
    #[inline]
    pub fn look_in_store_and_windows<K>(
        self,
        write_key: impl FnOnce(K, &mut KeyBuf),
        of_key: K,
    ) -> LookupInWindows<F> {
        self.find(write_key, of_key)
    }

    /// Not inlined, so that a thread-local hit stays short.
    #[inline(never)]
    fn find<K, A: Answer<F>>(self, write_key: impl FnOnce(K, &mut KeyBuf), of_key: K) -> A {
        let site = self.function.describe().values.site;
        let request = Request::take(site);
        if self.declined || request == Some(Request::Refresh) {
            let miss =
                if self.declined { self.decline(write_key, of_key) } else { self.skip(write_key, of_key) };
            return A::miss(Load::new(self.function, miss, request));
        }
        let mut written = KeyBuf::with_compact();
        write_key(of_key, &mut written);
        let function = self.function;
        with(site, self.cache, |located| {
            // Calls `describe` again in the closure, so that the compiler sees constants.
            let Description { values, error_cloner } = function.describe();
            let (located, key) = match reach(values.site, located, &written) {
                Ok(reached) => reached,
                Err(bypass) => return A::miss(Load::new(function, Err(bypass), request)),
            };
            let (ops, policy) = (located.ops(), A::WINDOWS.then(|| located.state.load_policy(values.site)));
            let output = |result, entry: &Entry, source| {
                Request::finish::<F::Returned>(request, result, Some(key.as_str()), || Origin {
                    source,
                    age: ops.age(entry),
                })
            };
            let lookup = look_up(&ops, key, policy);
            let missed = || missed(&located, key, &written, lookup.absent_since());
            let background = || !values.site.is_async() || Handle::try_current().is_ok();
            match decide(&ops, key, &lookup, &values.format, policy, |_| true, background) {
                ReadAction::Value { value, entry, source, refreshes } => {
                    offer(&located, key, &written, entry, &values);
                    let refresh = (A::WINDOWS && refreshes).then(|| Refresh {
                        function,
                        miss: missed(),
                        entry: Arc::clone(entry),
                    });
                    return A::hit(output(Ok(value.clone()), entry, source), refresh);
                }
                ReadAction::Error(shared, entry) => {
                    if let Some(error) = (error_cloner.clone_out)(&shared) {
                        ops.hit(key, entry);
                        return A::hit(output(Err(error), entry, Source::Hit), None);
                    }
                }
                ReadAction::Check(entry) => {
                    return A::miss(Load::new(function, Ok(missed().checking(entry)), request));
                }
                ReadAction::Rejected(_) | ReadAction::Load => {}
            }
            A::miss(Load::new(function, Ok(missed()), request))
        })
    }

    /// The key of a call as a miss, without looking for its value.
    pub(super) fn skip<K>(&self, write_key: impl FnOnce(K, &mut KeyBuf), of_key: K) -> Missed {
        let site = self.function.describe().values.site;
        let mut written = KeyBuf::new();
        write_key(of_key, &mut written);
        with(site, self.cache, |function| {
            reach(site, function, &written).map(|(function, key)| missed(&function, key, &written, None))
        })
    }

    /// A call that bypasses the cache, because `when` or `enabled` is false.
    #[cold]
    pub(super) fn decline<K>(&self, write_key: impl FnOnce(K, &mut KeyBuf), of_key: K) -> Missed {
        let (site, mut written) = (self.function.describe().values.site, KeyBuf::new());
        let has_key = Bypass::is_needed() && !site.has_guarded_key();
        if has_key {
            write_key(of_key, &mut written);
        }
        Err(with(site, self.cache, |function| bypass(&function?, has_key.then_some(&written))))
    }
}
