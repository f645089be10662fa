//! All of a bulk call that knows its types: it owns the keys and the loader, and lends them to a [`BulkRun`].
//!
//! See `load/driver.rs`. What knows only the keys and the error is shared by many functions.

use std::hash::Hash;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures_util::future::{BoxFuture, FutureExt as _};

use super::spelling::{Spelling, Spellings, find_respelled};
use super::{BulkRun, Values};
use crate::base::error::Error;
use crate::base::platform::{MaybeSend, sendable};
use crate::base::sync::Arc;
use crate::engine::interfaces::loader::ErrorSlot;
use crate::engine::interfaces::loader::{BulkLoader, Cancel};
use crate::entry::value::{MemoryValue, ValueFormat};
use crate::entry::{Entry, Unfinished};
use crate::load::error_sharing::{ErrorCloner, Slot};

/// The keys that have a value, in their order.
pub(crate) type KeyedEntries<K> = Vec<(K, Arc<Entry>)>;

/// A loader of many keys.
pub(crate) struct BulkBody<L, F, V> {
    /// Gets the stored form of the first key, the keys, and whether they bypass the cache.
    load: L,
    future: Option<Pin<Box<F>>>,
    format: ValueFormat<V>,
}

impl<L, F, V> BulkBody<L, F, V> {
    pub(crate) fn new<K>(format: ValueFormat<V>, load: L) -> Self
    where
        L: FnMut(&str, Vec<K>, bool) -> F,
    {
        Self { load, future: None, format }
    }
}

/// The future of a bulk call.
pub(crate) struct BulkDriver<K, E, L, F, V> {
    keys: Keys<K, E>,
    body: BulkBody<L, F, V>,
    /// For an [adoptable](super::Execution::Adoptable) run.
    detach: Option<fn(&mut Self, BulkRun) -> BoxFuture<'static, ()>>,
}

/// The part of a call that does not know its loader.
pub(crate) struct Keys<K, E> {
    pub(crate) run: BulkRun,
    /// The keys must be distinct, and in the order in which the run has got them.
    pub(crate) all: Vec<K>,
    pub(crate) errors: ErrorCloner<E>,
}

impl<K, E, L, F, V> BulkDriver<K, E, L, F, V> {
    pub(crate) fn in_place(keys: Keys<K, E>, body: BulkBody<L, F, V>) -> Self {
        Self { keys, body, detach: None }
    }

    /// Whether the call has returned no rows, because only the source can answer it: a key is missing, and a
    /// row that nobody has asked for may be its answer.
    pub(crate) fn needs_source(&self) -> bool {
        self.keys.run.needs_source
    }

    /// Gives up a call that has not returned or [needs the source](Self::needs_source), as dropping it does.
    /// Returns its distinct keys.
    pub(crate) fn into_keys(mut self) -> Vec<K> {
        std::mem::take(&mut self.keys.all)
    }
}

impl<K, L, F, V, M> BulkDriver<K, Error, L, F, V>
where
    K: Eq + Hash + Clone + Send + 'static,
    F: Future<Output = Result<M, Error>> + MaybeSend + 'static,
    M: IntoIterator<Item = (K, V)>,
    V: MemoryValue,
{
    pub(crate) fn adoptable(keys: Keys<K, Error>, body: BulkBody<L, F, V>) -> Self {
        Self { keys, body, detach: Some(Self::detach) }
    }

    /// Takes the future of the loader for the background. The closure stays, because it may borrow.
    fn detach(&mut self, run: BulkRun) -> BoxFuture<'static, ()> {
        let load: fn(&str, Vec<K>, bool) -> F = |_, _, _| unreachable!("an adopted load has begun");
        let BulkBody { future, format, .. } = &mut self.body;
        let body = BulkBody { load, future: future.take(), format: *format };
        let keys = Keys { run, all: std::mem::take(&mut self.keys.all), errors: self.keys.errors };
        Box::pin(sendable!(BulkDriver::in_place(keys, body).map(drop)))
    }
}

impl<K, E, L, F, V> Unpin for BulkDriver<K, E, L, F, V> {}

impl<K: Eq + Hash + Clone, E, L, F, V> Future for BulkDriver<K, E, L, F, V>
where
    BulkBody<L, F, V>: BulkSource<K, E>,
{
    type Output = Result<KeyedEntries<K>, E>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let this = &mut *self;
        this.keys.poll(&mut this.body, context)
    }
}

impl<K, E, L, F, V> Drop for BulkDriver<K, E, L, F, V> {
    fn drop(&mut self) {
        // Without a future of the loader, there is nothing to cancel or to continue.
        if self.body.future.is_none() {
            return;
        }
        let Some(orphan) = self.keys.run.leave(&mut self.body) else { return };
        if let Some(detach) = self.detach {
            let (run, task) = *orphan;
            task.spawn(detach(self, run));
        }
    }
}

impl<K: Eq + Hash + Clone, E> Keys<K, E> {
    /// Lends the keys and the loader to the run for one poll. At the end, pairs each key with its value.
    fn poll(
        &mut self,
        body: &mut dyn BulkSource<K, E>,
        context: &mut Context<'_>,
    ) -> Poll<Result<KeyedEntries<K>, E>> {
        let error = Slot::new(&self.errors);
        let mut loader = Lent { keys: &self.all, body, rows: Values::default(), error };
        let Poll::Ready(result) = self.run.poll(&mut loader, context) else { return Poll::Pending };
        let entries = result.map_err(|failure| loader.error.take(&failure))?;
        // The loader borrows the keys, which are moved out next.
        drop(loader);
        if self.run.needs_source {
            return Poll::Ready(Ok(Vec::new()));
        }
        let pairs = std::mem::take(&mut self.all).into_iter().zip(entries);
        Poll::Ready(Ok(pairs.filter_map(|(key, entry)| Some((key, entry?))).collect()))
    }
}

/// A [`BulkBody`] without the types of its loader and its values.
pub(crate) trait BulkSource<K, E>: Cancel {
    fn start(&mut self, first_key: &str, keys: Vec<K>, bypasses: bool);

    /// Adds the rows when the loader returns. Its future is dropped when it returns or panics.
    fn poll(&mut self, rows: &mut Values<K, Unfinished>, context: &mut Context<'_>) -> Poll<Result<(), E>>;
}

impl<L, F, V> Cancel for BulkBody<L, F, V> {
    fn cancel(&mut self) {
        self.future = None;
    }
}

impl<K: Eq + Hash, E, L, F, V, M> BulkSource<K, E> for BulkBody<L, F, V>
where
    L: FnMut(&str, Vec<K>, bool) -> F,
    F: Future<Output = Result<M, E>>,
    M: IntoIterator<Item = (K, V)>,
{
    fn start(&mut self, first_key: &str, keys: Vec<K>, bypasses: bool) {
        self.future = Some(Box::pin((self.load)(first_key, keys, bypasses)));
    }

    fn poll(&mut self, rows: &mut Values<K, Unfinished>, context: &mut Context<'_>) -> Poll<Result<(), E>> {
        // The future is in a local, so that it is dropped as soon as it returns or panics.
        let Some(mut future) = self.future.take() else { unreachable!("the loader was started") };
        match future.as_mut().poll(context) {
            Poll::Ready(Ok(all)) => {
                let all = all.into_iter();
                rows.reserve(all.size_hint().0);
                for (key, value) in all {
                    rows.insert(key, self.format.enter(value));
                }
                Poll::Ready(Ok(()))
            }
            Poll::Ready(Err(error)) => Poll::Ready(Err(error)),
            Poll::Pending => {
                self.future = Some(future);
                Poll::Pending
            }
        }
    }
}

/// A loader during one poll.
struct Lent<'a, K, E> {
    keys: &'a [K],
    body: &'a mut dyn BulkSource<K, E>,
    rows: Values<K, Unfinished>,
    error: Slot<'a, E>,
}

impl<K: Eq + Hash + Clone, E> BulkLoader for Lent<'_, K, E> {
    fn body(&mut self) -> &mut dyn Cancel {
        self.body
    }

    fn start(&mut self, positions: &[usize], first_key: &str, bypasses: bool) {
        self.rows.clear();
        self.body.start(first_key, positions.iter().map(|&at| self.keys[at].clone()).collect(), bypasses);
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<bool> {
        match self.body.poll(&mut self.rows, context) {
            Poll::Ready(Ok(())) => Poll::Ready(true),
            Poll::Ready(Err(error)) => {
                self.error.error = Some(error);
                Poll::Ready(false)
            }
            Poll::Pending => Poll::Pending,
        }
    }

    fn take_row(&mut self, position: usize) -> Option<Unfinished> {
        self.rows.remove(&self.keys[position])
    }

    fn count_rows(&self) -> usize {
        self.rows.len()
    }

    fn find_respelled(&self, missing: &[usize]) -> Option<String> {
        if self.rows.is_empty() {
            return None;
        }
        let mut missing = missing.iter().map(|&at| Spelling::of(&self.keys[at]));
        find_respelled(&mut missing, &mut self.rows.keys().map(Spelling::of))
    }

    fn resemble(&self, missing: &[usize], found: &[usize]) -> Vec<bool> {
        let spellings = Spellings::default();
        let found = found.iter().map(|&at| &self.keys[at]);
        missing.iter().map(|&at| spellings.resemble(&self.keys[at], found.clone())).collect()
    }

    fn error(&mut self) -> &mut dyn ErrorSlot {
        &mut self.error
    }
}
