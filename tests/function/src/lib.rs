//! An annotated function, written out as its attribute would write it.
//!
//! Tags that are known only once the value is known exist for annotated functions alone, so this is the way
//! to them. It is not in `test_tools`, because each program that links it has this function registered.

use std::convert::Infallible;
use std::future::Future;
use std::marker::PhantomData;

use hydracache_runtime::codegen::probes::*;
use hydracache_runtime::codegen::{
    self, CallSite, Description, Entries, EntryOverrides, EntryRef, ErrorCloner, ErrorProbe, Facts, Fallible,
    KeyBuf, Lookup, Outlives, Plain, Returned, Submitted, inventory,
};
use hydracache_runtime::{CacheOptions, HydraCache, Runtime, WriteReceipt};
use test_tools::source::Row;

static SITE: CallSite = CallSite::new(Facts {
    name: "rows.get",
    key: "{key}",
    tags: &["row:{key}"],
    arguments: &["key"],
    ..Facts::of(env!("CARGO_PKG_NAME"), module_path!())
});

inventory::submit!(Submitted(&SITE));

/// The tag that is declared before a load.
pub fn declared_tag(key: u64) -> String {
    format!("row:{key}")
}

/// The tag that the loaded row brings along.
pub fn late_tag(key: u64) -> String {
    format!("late:{key}")
}

fn finish(row: &Row, draft: &mut EntryOverrides) {
    draft.tags([late_tag(row.key)]);
}

/// The function in a runtime of its own.
#[derive(Debug, Clone)]
pub struct Function {
    /// The default cache of that runtime.
    pub cache: HydraCache,
    runtime: Runtime,
}

impl Function {
    /// Builds the runtime around this cache.
    pub fn new(cache: HydraCache) -> Self {
        let runtime = Runtime::builder().cache(cache.clone()).build().expect("nothing is wrong with it");
        Self { cache, runtime }
    }

    /// The text of the key of a call, as raw operations need it.
    pub fn key(key: u64) -> String {
        entry(key).key().as_str().to_owned()
    }

    fn lookup<R: Returned<Value = Row>>(
        &self,
        key: u64,
        error_cloner: ErrorCloner<R::Error>,
    ) -> Lookup<Description<R>> {
        self.runtime.sync_scope(|| entries::<R>(error_cloner).look(write, key))
    }

    /// The cached row, without a load.
    pub fn get(&self, key: u64) -> Option<Row> {
        match self.lookup::<Plain<Row>>(key, never_fails()) {
            Lookup::Hit(row) => Some(row),
            Lookup::Miss(_) => None,
        }
    }

    /// Looks for a row in the thread-local cache alone.
    pub fn get_thread_local(&self, key: u64) -> Option<Row> {
        self.runtime
            .sync_scope(|| entries::<Plain<Row>>(never_fails()).look_in_hot_cache(|text| write(key, text)))
    }

    /// A call whose load outlives it.
    pub async fn call<Fut>(&self, key: u64, loader: impl FnOnce() -> Fut) -> Row
    where
        Fut: Future<Output = Row> + Send + 'static,
    {
        match self.lookup::<Plain<Row>>(key, never_fails()) {
            Lookup::Hit(row) => row,
            Lookup::Miss(miss) => self.runtime.scope(Outlives.run(miss, options(key).adopt(), loader)).await,
        }
    }

    /// A call that loads whatever is cached or under way.
    pub async fn refresh<Fut>(&self, key: u64, loader: impl FnOnce() -> Fut) -> Row
    where
        Fut: Future<Output = Row> + Send + 'static,
    {
        self.runtime.scope(codegen::refresh(&SITE, self.call(key, loader))).await
    }

    /// A call whose load borrows from its caller.
    pub async fn call_in_place<Fut>(&self, key: u64, loader: impl FnOnce() -> Fut) -> Row
    where
        Fut: Future<Output = Row>,
    {
        match self.lookup::<Plain<Row>>(key, never_fails()) {
            Lookup::Hit(row) => row,
            Lookup::Miss(miss) => miss.run(options(key), loader).await,
        }
    }

    /// A call that may fail, and whose load borrows from its caller.
    pub async fn try_call<E, Fut>(
        &self,
        key: u64,
        error_cloner: ErrorCloner<E>,
        loader: impl FnOnce() -> Fut,
    ) -> Result<Row, E>
    where
        Fut: Future<Output = Result<Row, E>>,
    {
        match self.lookup::<Fallible<Result<Row, E>>>(key, error_cloner) {
            Lookup::Hit(result) => result,
            Lookup::Miss(miss) => miss.run(options(key), loader).await,
        }
    }

    /// A call from a thread that may block.
    pub fn call_blocking(&self, key: u64, loader: impl FnOnce() -> Row) -> Row {
        match self.lookup::<Plain<Row>>(key, never_fails()) {
            Lookup::Hit(row) => row,
            Lookup::Miss(miss) => miss.run_blocking(options(key), loader),
        }
    }

    /// Stores a row without a load.
    pub fn put(&self, row: Row) -> WriteReceipt {
        self.runtime.sync_scope(|| entry(row.key).put(options(row.key), row))
    }

    /// Invalidates the entry of one call.
    pub fn invalidate(&self, key: u64) -> WriteReceipt<bool> {
        self.runtime.sync_scope(|| entry(key).invalidate())
    }

    /// Lets the entry of one call expire.
    pub fn expire(&self, key: u64) -> WriteReceipt<bool> {
        self.runtime.sync_scope(|| entry(key).expire())
    }

    /// Invalidates all entries of the function.
    pub fn clear(&self) -> WriteReceipt {
        self.runtime.sync_scope(|| codegen::clear(&SITE, None))
    }
}

fn entries<R: Returned<Value = Row>>(
    error_cloner: ErrorCloner<R::Error>,
) -> Entries<'static, Description<R>> {
    codegen::entries(
        (&&&&&&&PhantomData::<Row>)
            .__describe::<R>(&SITE, error_cloner)
            .with_value(|row, overrides| finish(codegen::value_as(row), overrides)),
    )
}

fn entry(key: u64) -> EntryRef<Description<Plain<Row>>> {
    entries(never_fails()).at(write, key)
}

fn write(key: u64, text: &mut KeyBuf) {
    text.push_raw(SITE.prefix());
    text.push_segment(&key);
}

fn options(key: u64) -> CacheOptions {
    CacheOptions::new().tag(declared_tag(key))
}

fn never_fails() -> ErrorCloner<Infallible> {
    (&&&&ErrorProbe::<Infallible>::new()).error_cloner()
}
