//! `#[invalidates]` and `#[cache_put]`: invalidate or store entries after a write.

use std::mem;
use std::panic::{AssertUnwindSafe, Location, catch_unwind, resume_unwind};

use super::function::Values;
use super::transaction::{Connections, TransactionState, TransactionWatch};
use super::write_body::WriteTargets;
use crate::audit::OpenWrite;
use crate::audit::process;
use crate::audit::{replay_after_write, replay_after_write_blocking};
use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::cache::key_ops::{KeyOps, Namespace};
use crate::cache::pending_invalidation::PendingInvalidation;
use crate::engine::{Engine, Intent, UnconfirmedWrite};
use crate::entry::options::CacheOptions;
use crate::entry::value::ValueFormat;
use crate::functions::call_site::{CacheChoice, CallSite};
use crate::functions::runtime::Runtime;
use crate::invalidation::CacheInvalidation;
use crate::invalidation::receipt::WriteReceipt;
use crate::key::tag::Tag;

/// The invalidation of a tag: in the given cache, else in every cache of the runtime. That takes constant
/// time for each, and no cache with functions that have such a tag is missed.
pub fn pending_tag(choice: CacheChoice, cache: Option<&HydraCache>, tag: &Tag) -> PendingInvalidation {
    let what = CacheInvalidation::Tag(tag.as_str().to_owned());
    let runtime = Runtime::current();
    let pending = match (cache, choice) {
        (Some(cache), _) => PendingInvalidation::in_all([cache].into_iter(), &what),
        (None, CacheChoice::Named(name)) => match runtime.cache(name) {
            Some(cache) => PendingInvalidation::in_all([cache].into_iter(), &what),
            None => PendingInvalidation::new(Err(Error::new(
                ErrorKind::Configuration,
                format!(
                    "the tag `{}` is invalidated in the cache `{name}`, which the current runtime does not have; add \
                     `.named(\"{name}\", cache)`",
                    tag.as_str()
                ),
            ))),
        },
        (None, _) => PendingInvalidation::in_all(runtime.caches(), &what),
    };
    pending.and(|engine| engine.in_db_namespaces(tag.as_str()))
}

/// Invalidates after a write. If the guard is dropped without an outcome, it invalidates too, because the
/// function may have written before it panicked.
#[derive(Debug)]
#[must_use = "it invalidates when it is dropped"]
pub struct Guard {
    pending: Vec<PendingInvalidation>,
    connections: Connections,
    /// The attribute, for operators.
    place: &'static Location<'static>,
    open: OpenWrite,
}

impl Guard {
    /// A guard with the invalidations that are known before the write.
    #[track_caller]
    pub fn new(pending: impl IntoIterator<Item = PendingInvalidation>) -> Self {
        let (pending, place) = (Vec::from_iter(pending), Location::caller());
        let open = PendingInvalidation::open(&pending, place);
        Self { pending, connections: Connections::default(), place, open }
    }

    /// Adds an argument of the write that may be a connection.
    pub fn on(mut self, connection: TransactionState) -> Self {
        self.connections.add(connection, self.place);
        self
    }

    /// The body has returned. Each connection follows again with `on`.
    pub fn again(mut self) -> Self {
        self.connections.ask_again();
        self
    }

    /// Its targets, with the functions and the starts of the tags that depend on the result.
    pub fn targets(&self, functions: &[&'static CallSite], tags: &[&'static str]) -> WriteTargets {
        let targets =
            WriteTargets::new(self.pending.iter().flat_map(PendingInvalidation::each), functions, tags);
        if !(functions.is_empty() && tags.is_empty()) {
            let caches = || Runtime::current().caches().map(|cache| Arc::downgrade(&cache.engine)).collect();
            self.open.add(|| (targets.write(), caches()));
        }
        targets
    }

    /// The write did not happen: invalidates nothing.
    pub fn defuse(mut self) {
        self.pending.clear();
    }

    /// Invalidates after an error, and again later: it may be a timeout of a write that continues.
    pub fn fail(self) -> Published {
        self.pending.iter().for_each(|pending| pending.mark_unconfirmed(UnconfirmedWrite::Failed));
        self.apply([])
    }

    /// Invalidates after the write, with the invalidations that are known only now. The result waits for
    /// other processes.
    pub fn apply(mut self, more: impl IntoIterator<Item = PendingInvalidation>) -> Published {
        self.pending.extend(more);
        let (pending, place) = (mem::take(&mut self.pending), self.place);
        let (_as_one, mut panicked) = (PendingInvalidation::as_one(&pending), None);
        let applied = pending.into_iter().filter_map(|pending| {
            // A store of the user that panics must not prevent the other invalidations.
            let applied = catch_unwind(AssertUnwindSafe(|| self.connections.invalidate(pending, place)));
            applied.map_err(|panic| panicked = Some(panic)).ok()
        });
        let published = Published(applied.flatten().collect());
        match panicked {
            None => published,
            Some(panic) => resume_unwind(panic),
        }
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        let _as_one = PendingInvalidation::as_one(&self.pending);
        for pending in self.pending.drain(..) {
            pending.mark_unconfirmed(UnconfirmedWrite::of_drop());
            let invalidate = || Published(self.connections.invalidate(pending, self.place)).fire();
            if catch_unwind(AssertUnwindSafe(invalidate)).is_err() {
                tracing::error!("the invalidation after a write panicked");
            }
        }
    }
}

/// Invalidations that were applied in this process.
#[derive(Debug)]
#[must_use = "wait for it"]
pub struct Published(Vec<WriteReceipt>);

impl Published {
    /// Waits for other processes. An error is logged and does not change the result of the function.
    pub async fn wait(self) {
        self.wait_before_write().await;
        replay_after_write().await;
    }

    /// The same for `at = "before"`.
    pub async fn wait_before_write(self) {
        for applied in self.0 {
            log_failure(applied.await);
        }
    }

    /// The same in a blocking function.
    pub fn wait_blocking(self) {
        self.wait_blocking_before_write();
        replay_after_write_blocking();
    }

    /// The same for `at = "before"`.
    pub fn wait_blocking_before_write(self) {
        self.0.into_iter().map(WriteReceipt::wait_blocking).for_each(log_failure);
    }

    /// Returns without waiting.
    fn fire(self) {
        self.0.into_iter().for_each(WriteReceipt::fire);
    }
}

fn log_failure(published: CacheResult<()>) {
    if let Err(error) = published {
        tracing::warn!(%error, "an invalidation after a write is not complete");
    }
}

/// A write whose result will be cached. If it is dropped without a result, the key is removed.
#[derive(Debug)]
#[must_use = "an entry whose write has no outcome is taken out"]
pub struct Writing<V> {
    of: CacheResult<(Arc<Engine>, Option<Intent>)>,
    values: Values,
    format: ValueFormat<V>,
    options: CacheOptions,
    /// Invalidates instead of storing. Case variants of the key may or may not be the same row, and a value
    /// that was written in a transaction may never be committed.
    instead: Option<Guard>,
    /// The connections that would report a transaction which the write begins.
    watched: Vec<TransactionWatch>,
}

impl<V: Clone + Send + Sync + 'static> Writing<V> {
    pub(super) fn new(
        of: CacheResult<(Arc<Engine>, Option<Intent>)>,
        (values, format): (Values, ValueFormat<V>),
        options: CacheOptions,
        instead: Option<Guard>,
    ) -> Self {
        Self { of, values, format, options, instead, watched: Vec::new() }
    }

    /// Adds an argument of the write that may be a connection.
    #[track_caller]
    pub fn on(mut self, connection: TransactionState) -> Self {
        if self.instead.is_none()
            && connection.may_be_in_transaction()
            && let Ok((engine, Some(intent))) = &self.of
        {
            let key = CacheInvalidation::Key(intent.key.as_str().to_owned());
            self.instead = Some(Guard::new([PendingInvalidation::new(Ok((Arc::clone(engine), key)))]));
        }
        match (&mut self.instead, connection) {
            (Some(guard), connection) => guard.connections.add(connection, Location::caller()),
            (None, TransactionState::Watched(watch, _)) => self.watched.push(watch),
            (None, connection) => connection.warn_if_unknown(Location::caller()),
        }
        self
    }

    /// The body has returned. Each connection follows again with `on`.
    pub fn again(mut self) -> Self {
        self.instead = self.instead.take().map(Guard::again);
        self
    }

    /// Removes the key after an error.
    pub fn fail(mut self) -> Published {
        let mut published = Vec::from_iter(self.give_up(UnconfirmedWrite::Failed));
        published.extend(self.instead.take().into_iter().flat_map(|all| all.fail().0));
        Published(published)
    }

    /// Stores the written value. If there was another write in between, removes the key instead.
    #[track_caller]
    pub fn put(mut self, value: V) -> Published {
        for watch in mem::take(&mut self.watched) {
            self = self.on(watch.state());
        }
        let (engine, intent) = match &mut self.of {
            Err(error) => return Published(vec![WriteReceipt::new(Err(error.clone()))]),
            Ok((engine, intent)) => (Arc::clone(engine), intent),
        };
        if let Some(all) = self.instead.take() {
            intent.take().inspect(|intent| engine.cancel_intent(intent));
            return all.apply([]);
        }
        // The value hook is user code. If it panics, the intent is still in `self`, and its drop removes the
        // key.
        let options = self.values.with_value(mem::take(&mut self.options), &value);
        let site = self.values.site;
        let (namespace, version) = (Namespace::Of(site), site.version());
        let ops = KeyOps { namespace, version, ..KeyOps::raw(&engine) };
        let stored = intent.as_ref().zip(options);
        let entry = stored.map(|(intent, options)| ops.outcome(intent, value, &self.format, &options));
        let Some(intent) = intent.take() else { return Published(Vec::new()) };
        Published(vec![match entry {
            Some(entry) => ops.close_intent(&intent, entry).map(drop),
            None => engine.give_up(&intent),
        }])
    }
}

impl<V> Writing<V> {
    /// Its key.
    #[track_caller]
    pub fn targets(&self) -> WriteTargets {
        process::record_write(Location::caller());
        if let Some(all) = &self.instead {
            return all.targets(&[], &[]);
        }
        let intent = self.of.as_ref().ok().and_then(|(_, intent)| intent.as_ref());
        let key = intent.map(|intent| CacheInvalidation::Key(intent.key.as_str().to_owned()));
        WriteTargets::new(key.iter(), &[], &[])
    }

    fn give_up(&mut self, unconfirmed: UnconfirmedWrite) -> Option<WriteReceipt> {
        let (engine, intent) = self.of.as_mut().ok()?;
        Some(engine.give_up_unconfirmed(&intent.take()?, unconfirmed))
    }
}

impl<V> Drop for Writing<V> {
    fn drop(&mut self) {
        self.give_up(UnconfirmedWrite::of_drop()).into_iter().for_each(WriteReceipt::fire);
    }
}
