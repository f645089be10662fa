//! `fetch` and `refresh`: calls of the annotated function that ask its look-up for something special.
//!
//! The body of an annotated function contains the only look-up. `fetch` and `refresh` call that function and
//! pass their request to the look-up in a thread-local. It is set only while the function runs or its future
//! is polled, and it names the function, so no other call can take it.

use std::cell::Cell;
use std::future::{Future, poll_fn};
use std::mem::DropGuard;
use std::pin::pin;

use crate::base::sync::thread_local;
use crate::codegen::{CachedFn, Entries, OutputOf, Returned};
use crate::entry::cached::Origin;
use crate::functions::descriptors::call_site::CallSite;
use crate::key::Key;
use crate::key::digest::fingerprint_of_key;

/// What a look-up is asked for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::codegen) enum Request {
    /// Also report the source and age of the value.
    Fetch,
    /// Load without looking for a cached value.
    Refresh,
    /// Refresh the entries of a bulk function in the background.
    Renew,
    /// Return only the row of the one key of this bulk call.
    One,
}

thread_local! {
    static REQUESTED: Cell<Option<(&'static CallSite, Request)>> = const { Cell::new(None) };
    static REPORTED: Cell<Report> = const { Cell::new(Report::NONE) };
}

/// What a look-up tells `fetch`.
#[derive(Debug, Clone, Copy)]
pub(in crate::codegen) struct Report {
    origin: Option<Origin>,
    /// See [`fingerprint_of_key`].
    pub(in crate::codegen) key: Option<u64>,
}

impl Report {
    const NONE: Self = Self { origin: None, key: None };

    /// Sets the origin in the report of this thread. Without a `key`, the one that was reported before stays:
    /// a miss reports its key first, and its origin only after the load.
    #[cold]
    #[inline(never)]
    fn add(origin: Option<Origin>, key: Option<&str>) {
        REPORTED.with(|reported| {
            reported.set(Self { origin, key: key.map(fingerprint_of_key).or(reported.get().key) });
        });
    }

    /// The source and age of the value. If none was reported, the function did not use the cache.
    pub(in crate::codegen) fn origin(self) -> Origin {
        self.origin.unwrap_or(Origin::UNCACHED)
    }
}

impl Request {
    /// Whether a call may have a request. Only a look-up in the store takes it.
    #[inline]
    pub(in crate::codegen) fn is_pending() -> bool {
        REQUESTED.with(Cell::get).is_some()
    }

    /// Takes the request for a function. An ordinary call has none.
    #[inline]
    pub(in crate::codegen) fn take(site: &'static CallSite) -> Option<Self> {
        let (asked, request) = REQUESTED.with(Cell::get)?;
        // Another cached function may be called before the look-up of the one that was asked.
        if !std::ptr::eq(asked, site) {
            return None;
        }
        REQUESTED.with(|requested| requested.set(None));
        Some(request)
    }

    /// Reports the key of a miss to `fetch`.
    #[inline]
    pub(in crate::codegen) fn report_key(request: Option<Self>, key: Key<'_>) {
        if request == Some(Self::Fetch) {
            Report::add(None, Some(key.as_str()));
        }
    }

    /// Reports a hit to `fetch`.
    #[inline]
    pub(in crate::codegen) fn report_hit(request: Option<Self>, key: Key<'_>, origin: Origin) {
        if request == Some(Self::Fetch) {
            Report::add(Some(origin), Some(key.as_str()));
        }
    }

    /// The function that reports the end of a load to `fetch`. Other calls need none.
    #[inline]
    pub(in crate::codegen) fn reporter(request: Option<Self>) -> Option<fn(Origin)> {
        if request == Some(Self::Fetch) { Some(|origin| Report::add(Some(origin), None)) } else { None }
    }
}

/// A request on its way to the look-up.
struct Pending {
    site: &'static CallSite,
    /// `None` after the look-up has taken it.
    request: Option<Request>,
    reported: Report,
}

impl Pending {
    fn new(site: &'static CallSite, request: Request) -> Self {
        Self { site, request: Some(request), reported: Report::NONE }
    }

    /// Runs the function, or polls its future once, with the request in place until the look-up has taken it.
    /// Another attribute of the function may wait before the look-up.
    fn run<T>(&mut self, work: impl FnOnce() -> T) -> T {
        // The call may be a part of the loader of another `fetch`, whose report must survive this one.
        let outer = REPORTED.with(|reported| reported.replace(self.reported));
        let result = match self.request {
            None => work(),
            Some(request) => {
                let earlier = REQUESTED.with(|requested| requested.replace(Some((self.site, request))));
                // The earlier request returns even after a panic. Otherwise a later call would take this one.
                let _restore =
                    DropGuard::new(earlier, |earlier| REQUESTED.with(|requested| requested.set(earlier)));
                let result = work();
                // Later polls must not offer the request again, or a recursive call would take it.
                let is_taken = REQUESTED.with(Cell::get).is_none();
                if is_taken {
                    self.request = None;
                }
                result
            }
        };
        self.reported = REPORTED.with(|reported| reported.replace(outer));
        result
    }

    /// Awaits the call. The thread-locals are set for each poll, because other tasks use the thread between.
    async fn wait<Fut: Future>(&mut self, call: Fut) -> Fut::Output {
        let mut call = pin!(call);
        poll_fn(|context| self.run(|| call.as_mut().poll(context))).await
    }
}

/// Awaits a call of the function. Returns its output with the source and age of the value.
pub(in crate::codegen) async fn with_origin<Fut: Future>(
    site: &'static CallSite,
    call: Fut,
) -> (Fut::Output, Report) {
    let mut pending = Pending::new(site, Request::Fetch);
    let output = pending.wait(call).await;
    (output, pending.reported)
}

/// Like [`with_origin`], for a blocking function.
pub(in crate::codegen) fn with_origin_blocking<T>(
    site: &'static CallSite,
    call: impl FnOnce() -> T,
) -> (T, Report) {
    let mut pending = Pending::new(site, Request::Fetch);
    let output = pending.run(call);
    (output, pending.reported)
}

/// The return type of `fetch`.
type FetchedOf<F> = <<F as CachedFn>::Returned as Returned>::Fetched;

impl<F: CachedFn> Entries<'_, F> {
    /// Returns the value with its source and age. `call` is a call of the function.
    pub fn fetch(self, call: impl Future<Output = OutputOf<F>>) -> impl Future<Output = FetchedOf<F>> {
        let call = with_origin(self.function.describe().values.site, call);
        async move {
            let (output, report) = call.await;
            F::Returned::fetched(output, report.origin())
        }
    }

    /// Like [`fetch`](Self::fetch), for a blocking function.
    pub fn fetch_blocking(self, call: impl FnOnce() -> OutputOf<F>) -> FetchedOf<F> {
        let (output, report) = with_origin_blocking(self.function.describe().values.site, call);
        F::Returned::fetched(output, report.origin())
    }
}

/// Loads without looking for a cached value, and stores the result. `call` is a call of the function.
pub async fn refresh<Fut: Future>(site: &'static CallSite, call: Fut) -> Fut::Output {
    Pending::new(site, Request::Refresh).wait(call).await
}

/// Like [`refresh`], for a blocking function.
pub fn refresh_blocking<T>(site: &'static CallSite, call: impl FnOnce() -> T) -> T {
    Pending::new(site, Request::Refresh).run(call)
}

/// Awaits a call of a bulk function with one key, whose result must have no row of another key.
pub async fn for_one_key<Fut: Future>(site: &'static CallSite, call: Fut) -> Fut::Output {
    Pending::new(site, Request::One).wait(call).await
}

/// Like [`for_one_key`], for a blocking function.
pub fn for_one_key_blocking<T>(site: &'static CallSite, call: impl FnOnce() -> T) -> T {
    Pending::new(site, Request::One).run(call)
}

/// Turns a call of a bulk function into a background refresh of its keys.
pub(in crate::codegen) async fn renew<Fut: Future>(site: &'static CallSite, call: Fut) -> Fut::Output {
    Pending::new(site, Request::Renew).wait(call).await
}

/// Like [`renew`], for a blocking function.
pub(in crate::codegen) fn renew_blocking<T>(site: &'static CallSite, call: impl FnOnce() -> T) -> T {
    Pending::new(site, Request::Renew).run(call)
}
