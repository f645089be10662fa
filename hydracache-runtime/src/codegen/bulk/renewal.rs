//! The background refresh of a bulk function: another call of it, with owned arguments and the keys that are
//! due. So its keys and its body read the same context.

use std::pin::Pin;
use std::time::Duration;

use crate::codegen::request::{renew, renew_blocking};
use crate::engine::{Claim, Engine};
use crate::entry::Entry;
use crate::functions::call_site::CallSite;
use crate::load::background::{spawn_blocking_refresh, spawn_refresh};

/// How long the due keys of a function with `batch` wait for others.
const LONGEST_WAIT: Duration = Duration::from_millis(100);

/// A call that has not begun.
#[allow(missing_debug_implementations, reason = "it is only a future or a closure")]
pub struct Renewal(Work);

enum Work {
    Awaited(Pin<Box<dyn Future<Output = ()> + Send>>),
    Blocking(Box<dyn FnOnce() + Send>),
}

impl Renewal {
    /// For an async function.
    pub fn awaited(site: &'static CallSite, call: impl Future + Send + 'static) -> Self {
        Self(Work::Awaited(Box::pin(async move { drop(renew(site, call).await) })))
    }

    /// For a blocking function.
    pub fn blocking<T>(site: &'static CallSite, call: impl FnOnce() -> T + Send + 'static) -> Self {
        Self(Work::Blocking(Box::new(move || drop(renew_blocking(site, call)))))
    }

    pub(super) fn begin(self, engine: &Engine) {
        match self.0 {
            Work::Awaited(call) => spawn_refresh(engine, call),
            Work::Blocking(call) => spawn_blocking_refresh(engine, call),
        }
    }
}

/// For a function without refresh windows.
pub fn no_renewal<K>(_: Vec<K>) -> Option<Renewal> {
    None
}

/// How long the refresh of an entry may wait for other keys. Most of the time that callers still get the
/// entry is left for the query, and so is most of the time that other refreshes wait for it.
pub(super) fn longest_wait(claim: &Claim, entry: &Entry) -> Duration {
    let now = claim.engine.now();
    let left =
        entry.end(claim.policy.stale_while_revalidate).min(now.plus(claim.policy.wait_timeout)).since(now);
    LONGEST_WAIT.min(left / 4)
}
