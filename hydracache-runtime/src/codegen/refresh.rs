//! The background refresh of an annotated function: refresh-ahead and stale-while-revalidate.

use std::future::Future;
use std::panic::{AssertUnwindSafe, catch_unwind};

use tokio::runtime::Handle;

use super::load::split;
use super::locate::Missed;
use super::named_loader::ArgumentsToSend;
use super::{CachedFn, Description, ErrorOf, OutputOf, Returned, ValueOf};
use crate::engine::LoadMode;
use crate::entry::Entry;
use crate::entry::options::CacheOptions;
use crate::load::lead_blocking;
use crate::load::leader::Leader;
use crate::load::task_scope::{InScope, TaskScope};
use crate::sync::Arc;

/// A background refresh that has not begun.
pub struct Refresh<F> {
    pub(super) function: F,
    pub(super) missed: Missed,
    pub(super) entry: Arc<Entry>,
}

impl<F> std::fmt::Debug for Refresh<F> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Refresh").field("entry", &self.entry).finish_non_exhaustive()
    }
}

impl<F: CachedFn> Refresh<F> {
    /// See [`Load::at_owner`].
    #[must_use]
    pub fn at_owner(mut self, write: impl FnOnce(&mut ArgumentsToSend)) -> Self {
        self.missed.find_owner(self.function.describe().values.site, write);
        self
    }

    fn lead(self, options: CacheOptions) -> Option<Leader<ValueOf<F>, ErrorOf<F>>> {
        let Description { values, sharing } = self.function.describe();
        let call = values.call(Ok(self.missed), options, sharing, LoadMode::Shared).ok();
        call?.begin_refresh(self.entry)
    }

    /// Refreshes in the tokio runtime of the caller, unless the key is being loaded.
    pub fn begin<Fut>(self, options: CacheOptions, loader: impl FnOnce() -> Fut)
    where
        F: CachedFn<Returned: Returned<Error: 'static> + 'static>,
        Fut: Future<Output = OutputOf<F>> + Send + 'static,
    {
        let Ok(runtime) = Handle::try_current() else { return };
        let Some(lead) = self.lead(options) else { return };
        // The caller already has its value, so a panic of the function fails only the refresh.
        let Ok(loading) = catch_unwind(AssertUnwindSafe(|| lead.begin_loader(loader))) else { return };
        let load = lead.run(loading, split::<F::Returned>);
        runtime.spawn(InScope::new(TaskScope::current(), async move { drop(load.await) }));
    }

    /// Refreshes on a thread that may block, unless the key is being loaded: one of tokio's, or a new one.
    pub fn begin_blocking(self, options: CacheOptions, loader: impl FnOnce() -> OutputOf<F> + Send + 'static)
    where
        F: CachedFn<Returned: Returned<Error: 'static> + 'static>,
    {
        let Description { values, sharing } = self.function.describe();
        let (missed, entry, scope) = (self.missed, self.entry, TaskScope::current());
        // The load begins on its own thread. If it began here, other callers would join a load that may wait
        // for a free thread.
        let refresh = move || {
            let call = values.call(Ok(missed), options, sharing, LoadMode::Shared).ok();
            if let Some(mut lead) = call.and_then(|call| call.begin_refresh(entry)) {
                drop(lead_blocking(&mut lead, || F::Returned::split(loader())));
            }
        };
        let load = move || scope.enter(refresh);
        match Handle::try_current() {
            Ok(runtime) => drop(runtime.spawn_blocking(load)),
            Err(_) => {
                let thread = std::thread::Builder::new().name("hydracache-refresh".into());
                // Without a thread there is no refresh.
                if let Err(error) = thread.spawn(load) {
                    tracing::warn!(%error, "a value could not be refreshed");
                }
            }
        }
    }
}
