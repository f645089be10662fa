//! Processes that share a tier, and a tier whose time the test controls.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use hydracache::testing::ManualClock;
use hydracache::tier::{Marker, NearCopies, Tier, TierRead};
use hydracache::{CacheResult, DiskTier, HydraCache, LocalBuilder, Runtime, RuntimeBuilder};
use hydracache_cluster::RedisTier;
use hydracache_runtime::bus_support::StoredValues;
use redis::Commands as _;
use tempfile::TempDir;
pub(crate) use test_tools::wait::eventually as until;

pub(crate) const HUNG: Duration = Duration::from_mins(1);

/// What the functions of the tests read. 0 is an outage.
#[derive(Debug, Default)]
pub(crate) struct Source {
    pub(crate) version: AtomicU64,
    pub(crate) loads: AtomicU64,
}

pub(crate) fn load() -> Result<u64, &'static str> {
    let source: Arc<Source> = Runtime::current().provided().unwrap();
    source.loads.fetch_add(1, SeqCst);
    Some(source.version.load(SeqCst)).filter(|version| *version != 0).ok_or("the source is down")
}

pub(crate) struct Shared {
    /// The arguments of the programs in `shop/`.
    pub(crate) place: Vec<String>,
    pub(crate) source: Arc<Source>,
    pub(crate) control: Arc<Control>,
    clock: ManualClock,
    _folder: Option<TempDir>,
}

#[derive(Debug, Default)]
pub(crate) struct Control {
    /// How much time the test has added since each value was written.
    added: Mutex<HashMap<String, Duration>>,
    pub(crate) writes: AtomicU64,
    /// The tier removes records, but stores none.
    pub(crate) refuses_values: AtomicBool,
    /// The tier offers to erase values, and then never answers.
    pub(crate) hangs_in_erasure: AtomicBool,
    /// No invalidation reaches the tier while a test holds this lock for writing.
    pub(crate) invalidations: tokio::sync::RwLock<()>,
}

/// A prefix that no other test has.
pub(crate) fn unique_prefix() -> String {
    format!("test{:x}", u128::from_le_bytes(*Marker::random().as_bytes()))
}

/// Runs a test with each tier.
pub(crate) fn on_both(test: impl AsyncFn(Shared)) {
    let folder = tempfile::tempdir().unwrap();
    let on_disk = (vec![folder.path().to_str().unwrap().to_owned()], Some(folder));
    let on_redis = test_tools::servers::redis().map(|url| (vec![url, unique_prefix()], None));
    for (place, folder) in [on_disk].into_iter().chain(on_redis) {
        println!("in {place:?}");
        let source = Arc::new(Source { version: 1.into(), ..Source::default() });
        let shared =
            Shared { place, source, control: Arc::default(), clock: ManualClock::new(), _folder: folder };
        let tokio = tokio::runtime::Runtime::new().unwrap();
        tokio.block_on(async { tokio::time::timeout(HUNG, test(shared)).await.unwrap() });
    }
}

/// The names and the values that a tier with this prefix has in Redis, as text.
pub(crate) fn in_redis(url: &str, prefix: &str) -> Vec<(String, String)> {
    let mut server = redis::Client::open(url).unwrap().get_connection().unwrap();
    let names: Vec<String> = server.keys("{test*").unwrap();
    let own = names.into_iter().filter(|name| name.starts_with(&format!("{{{prefix}}}:")));
    own.map(|name| {
        let value: Option<Vec<u8>> = server.get(&name).unwrap();
        (name, String::from_utf8_lossy(&value.unwrap_or_default()).into_owned())
    })
    .collect()
}

impl Shared {
    pub(crate) fn is_disk(&self) -> bool {
        self.place.len() == 1
    }

    /// A process with nothing in its memory.
    pub(crate) fn process(&self) -> Runtime {
        self.process_with(HydraCache::local().clock(self.clock.clone()))
    }

    /// A process that shares its values with the programs in `shop/`.
    pub(crate) fn keeping_process(&self) -> Runtime {
        self.process_with(HydraCache::local().clock(self.clock.clone()).keep_across_builds(true))
    }

    pub(crate) fn process_with(&self, settings: LocalBuilder) -> Runtime {
        self.builder(settings).build().unwrap()
    }

    pub(crate) fn builder(&self, settings: LocalBuilder) -> RuntimeBuilder {
        Runtime::builder().cache(self.with_tier(settings)).provide(Arc::clone(&self.source))
    }

    /// A process with settings in TOML.
    pub(crate) fn configured(&self, settings: &str) -> Runtime {
        let builder = self.builder(HydraCache::local().clock(self.clock.clone()));
        builder.config(hydracache::settings::HydraCacheConfig::from_toml(settings)).build().unwrap()
    }

    pub(crate) fn with_tier(&self, settings: LocalBuilder) -> LocalBuilder {
        let tier: Box<dyn Tier> = match &self.place[..] {
            [url, prefix] => Box::new(RedisTier::connect(url.as_str()).prefix(prefix)),
            folder => Box::new(DiskTier::open(&folder[0])),
        };
        settings.tier(Controlled(tier, Arc::clone(&self.control))).tier_timeout(HUNG)
    }

    /// Runs a call in a new process, which ends afterwards.
    pub(crate) async fn run<T>(&self, call: impl Future<Output = T>) -> T {
        on(&self.process(), call).await
    }

    pub(crate) fn set(&self, version: u64) {
        self.source.version.store(version, SeqCst);
    }

    pub(crate) fn loads(&self) -> u64 {
        self.source.loads.load(SeqCst)
    }

    pub(crate) fn advance(&self, seconds: u64) {
        let time = Duration::from_secs(seconds);
        self.control.added.lock().unwrap().values_mut().for_each(|added| *added += time);
        self.clock.advance(time);
    }
}

/// Runs a call in a process, and waits until the tier has what it has written.
pub(crate) async fn on<T>(process: &Runtime, call: impl Future<Output = T>) -> T {
    let output = process.scope(call).await;
    process.default_cache().drain(HUNG).await.unwrap();
    output
}

pub(crate) fn cache() -> HydraCache {
    Runtime::current().default_cache().clone()
}

#[derive(Debug)]
struct Controlled(Box<dyn Tier>, Arc<Control>);

#[async_trait]
impl Tier for Controlled {
    fn is_local(&self) -> bool {
        self.0.is_local()
    }

    fn start(&self, near: NearCopies) -> CacheResult<()> {
        self.0.start(near)
    }

    async fn read(&self, name: Option<&str>, markers: &[String]) -> CacheResult<TierRead> {
        let mut read = self.0.read(name, markers).await?;
        if let Some((name, (bytes, left))) = name.zip(read.value.take()) {
            let added = self.1.added.lock().unwrap().get(name).copied().unwrap_or_default();
            match left.checked_sub(added) {
                Some(left) => read.value = Some((bytes, left)),
                None => _ = self.0.replace(name, &bytes, None).await?,
            }
        }
        Ok(read)
    }

    async fn create(&self, markers: &[String], ttl: Duration) -> CacheResult<TierRead> {
        self.0.create(markers, ttl).await
    }

    async fn change(&self, markers: &[String], ttl: Duration) -> CacheResult<()> {
        drop(self.1.invalidations.read().await);
        self.0.change(markers, ttl).await
    }

    async fn change_from(
        &self,
        marker: &str,
        expected: Marker,
        ttl: Duration,
    ) -> CacheResult<Option<Marker>> {
        self.0.change_from(marker, expected, ttl).await
    }

    fn stored_values(&self) -> Option<&dyn StoredValues> {
        if self.1.hangs_in_erasure.load(SeqCst) { Some(self) } else { None }
    }

    fn hides_keys(&self) -> bool {
        self.0.hides_keys()
    }

    fn concealed(&self, name: &str, marker: Marker) -> Option<(String, Marker)> {
        self.0.concealed(name, marker)
    }

    async fn replace(&self, name: &str, old: &[u8], new: Option<(Bytes, Duration)>) -> CacheResult<bool> {
        self.1.writes.fetch_add(1, SeqCst);
        if new.is_some() && self.1.refuses_values.load(SeqCst) {
            return Ok(false);
        }
        let replaced = self.0.replace(name, old, new).await?;
        if replaced {
            self.1.added.lock().unwrap().insert(name.to_owned(), Duration::ZERO);
        }
        Ok(replaced)
    }
}

#[async_trait]
impl StoredValues for Controlled {
    async fn beginnings(&self, _: &[String], _: usize) -> CacheResult<Vec<Bytes>> {
        std::future::pending().await
    }

    async fn scan(&self, _: &str, _: u64) -> CacheResult<(Vec<String>, u64)> {
        std::future::pending().await
    }
}
