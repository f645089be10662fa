//! Shared by the models: a cache over a source that a writer changes, and the check that no stale row is
//! returned.

use std::future::Future;
use std::sync::Arc;
use std::task::Poll;
use std::{future, pin};

use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheOptions, Eviction, HydraCache, LocalBuilder, TypedCache};
use shuttle::future::{block_on, yield_now};
use shuttle::sync::atomic::{AtomicU64, Ordering};
use shuttle::thread::{self, JoinHandle};

use crate::support::function::{Function, declared_tag, late_tag};
use crate::support::source::Row;

/// The key that all tasks use.
const KEY: u64 = 1;

/// The kind of API that a model uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Entrance {
    /// A typed cache: entries have a namespace and a tag.
    Typed,
    /// An annotated function: entries also have a tag that depends on the value.
    Function,
    /// An annotated function that blocking threads call.
    Blocking,
}

/// How the cache is informed that the source has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Upset {
    Remove,
    Expire,
    Put,
    Prefix,
    Tag,
    LateTag,
    Clear,
    Flush,
}

#[derive(Debug)]
enum Door {
    Typed(TypedCache<Row>),
    Function(Function),
}

/// A cache and its source.
#[derive(Debug)]
pub(crate) struct World {
    pub(crate) cache: HydraCache,
    pub(crate) clock: ManualClock,
    door: Door,
    blocking: bool,
    /// The current version of the row in the source.
    version: AtomicU64,
    /// The latest version whose invalidation has returned. No later call may return an older one.
    acknowledged: AtomicU64,
}

impl World {
    pub(crate) fn new(entrance: Entrance, eviction: Eviction) -> Arc<Self> {
        Self::with(entrance, |cache| cache.eviction(eviction))
    }

    pub(crate) fn with(entrance: Entrance, change: impl FnOnce(LocalBuilder) -> LocalBuilder) -> Arc<Self> {
        let clock = ManualClock::new();
        let settings = change(HydraCache::local().max_capacity(64).enable_access_events(true));
        let cache = settings.clock(clock.clone()).build();
        let door = match entrance {
            Entrance::Typed => Door::Typed(cache.typed("rows")),
            Entrance::Function | Entrance::Blocking => Door::Function(Function::new(cache.clone())),
        };
        let blocking = entrance == Entrance::Blocking;
        let (version, acknowledged) = (AtomicU64::new(0), AtomicU64::new(0));
        Arc::new(Self { cache, clock, door, blocking, version, acknowledged })
    }

    /// Starts a task.
    pub(crate) fn spawn(self: &Arc<Self>, role: impl FnOnce(&Arc<Self>) + Send + 'static) -> JoinHandle<()> {
        let world = Arc::clone(self);
        thread::spawn(move || role(&world))
    }

    /// The key, as methods of the cache expect it.
    pub(crate) fn key(&self) -> String {
        match &self.door {
            Door::Typed(_) => format!("rows:{KEY}"),
            Door::Function(_) => Function::key(KEY),
        }
    }

    /// The tags of the row, without the namespace.
    pub(crate) fn tags() -> CacheOptions {
        CacheOptions::new().tag(declared_tag(KEY)).tag(late_tag(KEY))
    }

    /// Reads the source.
    pub(crate) fn read(&self) -> Row {
        Row { key: KEY, version: self.version.load(Ordering::SeqCst) }
    }

    /// Changes the source.
    pub(crate) fn bump(&self) -> Row {
        Row { key: KEY, version: self.version.fetch_add(1, Ordering::SeqCst) + 1 }
    }

    pub(crate) fn acknowledge(&self, row: Row) {
        self.acknowledged.fetch_max(row.version, Ordering::SeqCst);
    }

    /// Requests the row, and checks that it is not older than the version invalidated before the call.
    pub(crate) fn ask<R: Into<Option<Row>>>(&self, ask: impl FnOnce(&Self) -> R) {
        let acknowledged = self.acknowledged.load(Ordering::SeqCst);
        if let Some(row) = ask(self).into() {
            let version = row.version;
            assert!(
                version >= acknowledged,
                "got version {version}, but the invalidation of {acknowledged} had already returned"
            );
        }
    }

    /// The cached row, without a load.
    pub(crate) fn get(&self) -> Option<Row> {
        match &self.door {
            Door::Typed(rows) => block_on(rows.get(KEY.to_string())).unwrap(),
            Door::Function(function) => function.get(KEY),
        }
    }

    /// The row, loaded by `load` if it is not cached.
    pub(crate) async fn call<Fut>(&self, load: Fut) -> Row
    where
        Fut: Future<Output = Row> + Send + 'static,
    {
        match &self.door {
            Door::Typed(rows) => {
                let options = CacheOptions::new().tag(declared_tag(KEY)).adopt();
                rows.get_or_insert_with(KEY.to_string(), options, || load).await.unwrap()
            }
            Door::Function(function) => function.call(KEY, || load).await,
        }
    }

    /// A load that reads the source first and returns later.
    pub(crate) fn slow_read(self: &Arc<Self>) -> impl Future<Output = Row> + Send + 'static {
        let world = Arc::clone(self);
        async move {
            let row = world.read();
            // Lets other tasks run, which would otherwise never run in schedules with priorities.
            yield_now().await;
            yield_now().await;
            row
        }
    }

    /// The row, loaded from the source if it is not cached.
    pub(crate) fn load(self: &Arc<Self>) -> Row {
        match &self.door {
            Door::Function(function) if self.blocking => {
                function.call_blocking(KEY, || block_on(self.slow_read()))
            }
            _ => block_on(self.call(self.slow_read())),
        }
    }

    /// Informs the cache that the source now contains `row`.
    pub(crate) fn upset(&self, upset: Upset, row: Row) {
        let cache = &self.cache;
        let received = match (upset, &self.door) {
            (Upset::Remove, Door::Typed(rows)) => rows.remove(KEY.to_string()).local().map(drop),
            (Upset::Remove, Door::Function(function)) => function.invalidate(KEY).local().map(drop),
            (Upset::Expire, Door::Typed(rows)) => rows.expire_key(KEY.to_string()).local().map(drop),
            (Upset::Expire, Door::Function(function)) => function.expire(KEY).local().map(drop),
            (Upset::Put, Door::Typed(rows)) => rows.put(KEY.to_string(), row, Self::tags()).local(),
            (Upset::Put, Door::Function(function)) => function.put(row).local(),
            (Upset::Prefix, _) => cache.invalidate_prefix(self.key()).local().map(drop),
            (Upset::Tag, _) => cache.invalidate_tag(declared_tag(KEY)).local(),
            (Upset::LateTag, _) => cache.invalidate_tag(late_tag(KEY)).local(),
            (Upset::Clear, Door::Typed(rows)) => rows.clear().local(),
            (Upset::Clear, Door::Function(function)) => function.clear().local(),
            (Upset::Flush, _) => cache.flush().local(),
        };
        received.unwrap();
    }

    /// Changes the source and informs the cache. Later calls must not return an older row.
    pub(crate) fn change(&self, upset: Upset) {
        let row = self.bump();
        self.upset(upset, row);
        self.acknowledge(row);
    }
}

/// Waits for all tasks.
pub(crate) fn join(tasks: impl IntoIterator<Item = JoinHandle<()>>) {
    let tasks: Vec<_> = tasks.into_iter().collect();
    for task in tasks {
        task.join().unwrap();
    }
}

/// Polls a call at most `polls` times, as often as it is woken, and then drops it.
pub(crate) fn abandon<F: Future>(call: F, polls: u32) -> Option<F::Output> {
    let mut call = pin::pin!(call);
    let mut left = polls;
    block_on(future::poll_fn(|context| {
        left -= 1;
        match call.as_mut().poll(context) {
            Poll::Ready(output) => Poll::Ready(Some(output)),
            Poll::Pending if left == 0 => Poll::Ready(None),
            Poll::Pending => Poll::Pending,
        }
    }))
}
