//! The background refresh of an annotated function: refresh-ahead and stale-while-revalidate.

use super::load::{Load, Pending, Prepared, returns};
use super::locate::ops_of;
use super::reach::Missed;
use crate::base::platform::MaybeSend;
use crate::base::sync::Arc;
use crate::codegen::function::Values;
use crate::codegen::{CachedFn, Description, OutputOf, Returned};
use crate::engine::LoadMode;
use crate::entry::Entry;
use crate::entry::options::CacheOptions;
use crate::key::KeyBuf;
use crate::load::driver::{Awaited, refresh_blocking};
use crate::load::{DueEntry, Miss, refresh};

/// A background refresh that has not begun.
pub struct Refresh<F> {
    pub(in crate::codegen) function: F,
    pub(in crate::codegen) due: Box<Due>,
}

/// An entry that is due for its refresh.
pub(in crate::codegen) struct Due {
    pub(in crate::codegen) values: Values,
    pub(in crate::codegen) miss: Miss,
    pub(in crate::codegen) entry: Arc<Entry>,
}

/// A refresh that follows a miss, if the second tier turns out to have a value that is due.
pub struct RefreshIfDue<R: Returned> {
    pub(in crate::codegen) description: Description<R>,
    pub(in crate::codegen) pending: Box<IfDue>,
}

/// A [`RefreshIfDue`] without the types of its function.
pub(in crate::codegen) struct IfDue {
    pub(in crate::codegen) values: Values,
    pub(in crate::codegen) miss: Miss,
    pub(in crate::codegen) entry: DueEntry,
}

impl<F: CachedFn, R> Load<F, R> {
    /// For a load that cannot go on without its caller. If the cache has a second tier, `keep` returns the
    /// arguments for a refresh.
    #[inline]
    pub fn or_refresh<A>(
        &mut self,
        keep: impl FnOnce() -> Option<A>,
    ) -> Option<(RefreshIfDue<F::Returned>, A)> {
        if !self.pending.may_find_due() {
            return None;
        }
        // The arguments come first. After `if_due`, the load relies on a refresh that needs them.
        let arguments = keep()?;
        Some((
            RefreshIfDue { description: self.function.describe(), pending: self.pending.if_due()? },
            arguments,
        ))
    }
}

impl Pending {
    /// Whether the load asks a second tier, and a value from there could be refreshed in the background.
    fn may_find_due(&self) -> bool {
        let Missed::Load(miss) = &self.miss else { return false };
        miss.claim.engine.uses_second_tier() && self.values.may_refresh()
    }

    /// Gives the load a place in which it leaves an entry of the second tier that is due. The result shares
    /// that place, and has a miss of its own for the refresh.
    fn if_due(&mut self) -> Option<Box<IfDue>> {
        let values = self.values;
        let Missed::Load(miss) = &mut self.miss else { return None };
        let entry = miss.extras().looking.due.insert(DueEntry::default()).clone();
        Some(Box::new(IfDue { values, miss: miss.again(&ops_of(&miss.claim, values.site)), entry }))
    }
}

impl IfDue {
    /// The refresh, if the load has left an entry that is due.
    #[allow(
        clippy::boxed_local,
        reason = "the caller is compiled for each function, and moves only a pointer"
    )]
    fn take(self: Box<Self>) -> Option<Box<Due>> {
        let entry = self.entry.lock().take()?;
        Some(Box::new(Due { values: self.values, miss: self.miss, entry }))
    }
}

impl<R: Returned> RefreshIfDue<R> {
    /// The refresh, if the load has found a value that is due. Call this after the load has returned.
    #[inline]
    pub fn take(self) -> Option<Refresh<Description<R>>> {
        Some(Refresh { due: self.pending.take()?, function: self.description })
    }
}

impl<R: Returned> std::fmt::Debug for RefreshIfDue<R> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RefreshIfDue").field("miss", &self.pending.miss).finish_non_exhaustive()
    }
}

/// Selects at compile time whether an argument can be kept for such a refresh.
#[derive(Debug)]
pub struct Spare<'a, T>(pub &'a T);

impl<T: Clone> Spare<'_, T> {
    /// A clone of the argument.
    pub fn spare(&self) -> Option<T> {
        Some(self.0.clone())
    }
}

/// Selected for an argument that is not `Clone`.
pub trait NoSpare<T> {
    /// No clone. Without one there is no background refresh, and the caller loads a stale value again itself.
    fn spare(&self) -> Option<T> {
        None
    }
}

impl<T> NoSpare<T> for Spare<'_, T> {}

impl Due {
    /// Prepares the load of the refresh. `None` if the options are invalid.
    #[allow(
        clippy::boxed_local,
        reason = "the caller is compiled for each function, and moves only a pointer"
    )]
    fn prepare(self: Box<Self>, mut options: CacheOptions) -> Option<Box<refresh::Refresh>> {
        match self.values.call(Missed::Load(self.miss), &mut options, LoadMode::Shared) {
            Prepared::Load(call) => Some(Box::new(refresh::Refresh { call, entry: self.entry })),
            Prepared::Bypass(_) => None,
        }
    }
}

impl<F> std::fmt::Debug for Refresh<F> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Refresh").field("entry", &self.due.entry).finish_non_exhaustive()
    }
}

impl<F: CachedFn> Refresh<F> {
    /// See [`Load::keyed_by`](crate::codegen::Load::keyed_by).
    #[must_use]
    pub fn keyed_by(mut self, write_key: impl Fn(&mut KeyBuf) + Send + 'static) -> Self {
        self.due.miss.keyed_by(write_key);
        self
    }

    /// Refreshes in the tokio runtime of the caller, unless the key is being loaded.
    pub fn begin<Fut>(self, options: CacheOptions, loader: impl FnOnce() -> Fut)
    where
        F: CachedFn<Returned: Returned<Error: 'static> + 'static>,
        Fut: Future<Output = OutputOf<F>> + MaybeSend + 'static,
    {
        if let Some(refresh) = self.due.prepare(options) {
            Awaited::new(loader).refresh(refresh, &returns(self.function.describe(), None));
        }
    }

    /// Refreshes on a thread that may block, unless the key is being loaded.
    pub fn begin_blocking(self, options: CacheOptions, loader: impl FnOnce() -> OutputOf<F> + Send + 'static)
    where
        F: CachedFn<Returned: Returned<Error: 'static> + 'static>,
    {
        if let Some(refresh) = self.due.prepare(options) {
            refresh_blocking(refresh, loader, returns(self.function.describe(), None));
        }
    }
}
