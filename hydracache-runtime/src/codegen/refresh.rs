//! The background refresh of an annotated function: refresh-ahead and stale-while-revalidate.

use super::load::split;
use super::named_loader::ArgumentsToSend;
use super::{CachedFn, Description, OutputOf, Returned};
use crate::engine::LoadMode;
use crate::entry::Entry;
use crate::entry::options::CacheOptions;
use crate::key::KeyBuf;
use crate::load::Miss;
use crate::sync::Arc;

/// A background refresh that has not begun.
pub struct Refresh<F> {
    pub(super) function: F,
    pub(super) miss: Miss,
    pub(super) entry: Arc<Entry>,
}

impl<F> std::fmt::Debug for Refresh<F> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Refresh").field("entry", &self.entry).finish_non_exhaustive()
    }
}

impl<F: CachedFn> Refresh<F> {
    /// See [`Load::at_owner`](super::Load::at_owner).
    #[must_use]
    pub fn at_owner(mut self, write: impl FnOnce(&mut ArgumentsToSend)) -> Self {
        self.miss.find_owner(self.function.describe().values.site, write);
        self
    }

    /// See [`Load::keyed_by`](super::Load::keyed_by).
    #[must_use]
    pub fn keyed_by(mut self, write_key: impl Fn(&mut KeyBuf) + Send + 'static) -> Self {
        self.miss.keyed_by(write_key);
        self
    }

    /// Refreshes in the tokio runtime of the caller, unless the key is being loaded.
    pub fn begin<Fut>(self, options: CacheOptions, loader: impl FnOnce() -> Fut)
    where
        F: CachedFn<Returned: Returned<Error: 'static> + 'static>,
        Fut: Future<Output = OutputOf<F>> + Send + 'static,
    {
        let Description { values, error_cloner } = self.function.describe();
        if let Ok(call) = values.call(Ok(self.miss), options, error_cloner, LoadMode::Shared) {
            call.refresh(self.entry, loader, split::<F::Returned>);
        }
    }

    /// Refreshes on a thread that may block, unless the key is being loaded.
    pub fn begin_blocking(self, options: CacheOptions, loader: impl FnOnce() -> OutputOf<F> + Send + 'static)
    where
        F: CachedFn<Returned: Returned<Error: 'static> + 'static>,
    {
        let Description { values, error_cloner } = self.function.describe();
        if let Ok(call) = values.call(Ok(self.miss), options, error_cloner, LoadMode::Shared) {
            call.refresh_blocking(self.entry, || F::Returned::split(loader()));
        }
    }
}
