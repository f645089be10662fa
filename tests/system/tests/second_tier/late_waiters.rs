//! A call that has joined a slow load late waits for an answer of the tier, which may never come.

use std::collections::HashMap;
use std::future::pending;
use std::pin::{Pin, pin};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use futures_util::poll;
use hydracache::testing::{InMemoryTier, ManualClock};
use hydracache::tier::{NearCopies, Tier, TierRead};
use hydracache::{CacheResult, HydraCache, Runtime, cached};
use test_tools::wait::{until, within};
use tokio::sync::watch;

const SOFT_TIMEOUT: Duration = Duration::from_millis(50);

/// What the tier does with a read of markers alone.
#[derive(Debug, Clone, Copy, Default)]
enum Fault {
    #[default]
    None,
    Hangs,
    Panics,
    Fails,
}

#[derive(Debug, Default)]
struct World {
    clock: ManualClock,
    fault: Mutex<Fault>,
    /// The reads that have met the fault.
    questions: AtomicU64,
    version: AtomicU64,
    loads: AtomicU64,
    is_slow: watch::Sender<bool>,
    is_down: AtomicBool,
}

impl World {
    async fn query(&self) -> Result<u64, &'static str> {
        let version = self.version.load(SeqCst);
        self.loads.fetch_add(1, SeqCst);
        self.is_slow.subscribe().wait_for(|is_slow| !is_slow).await.unwrap();
        if self.is_down.load(SeqCst) { Err("the source is down") } else { Ok(version) }
    }
}

#[derive(Debug)]
struct FaultyTier(InMemoryTier, Arc<World>);

#[async_trait::async_trait]
impl Tier for FaultyTier {
    fn start(&self, near: NearCopies) -> CacheResult<()> {
        self.0.start(near)
    }

    async fn read(&self, value: Option<&str>, markers: &[String]) -> CacheResult<TierRead> {
        let fault = if value.is_none() { *self.1.fault.lock().unwrap() } else { Fault::None };
        self.1.questions.fetch_add(u64::from(!matches!(fault, Fault::None)), SeqCst);
        match fault {
            Fault::None => self.0.read(value, markers).await,
            Fault::Hangs => pending().await,
            Fault::Panics => panic!("a bug in the tier"),
            Fault::Fails => Err(hydracache::Error::Backend("the tier is down")),
        }
    }

    async fn create(&self, markers: &[String], ttl: Duration) -> CacheResult<TierRead> {
        self.0.create(markers, ttl).await
    }

    async fn change(&self, markers: &[String], ttl: Duration) -> CacheResult<()> {
        self.0.change(markers, ttl).await
    }

    async fn replace(&self, name: &str, old: &[u8], new: Option<(Bytes, Duration)>) -> CacheResult<bool> {
        self.0.replace(name, old, new).await
    }
}

/// Two processes that share a tier.
struct Scene {
    world: Arc<World>,
    here: Runtime,
    there: Runtime,
}

impl Scene {
    /// The tier reports no changes, like a Redis without `CLIENT TRACKING`. So no tag is reported in time.
    fn new() -> Self {
        Self::with(InMemoryTier::without_reports)
    }

    fn with(connect: fn(InMemoryTier) -> InMemoryTier) -> Self {
        let (world, tier) = (Arc::new(World::default()), InMemoryTier::new());
        let [here, there] = [(); 2].map(|()| {
            let tier = FaultyTier(connect(tier.clone()), Arc::clone(&world));
            let cache = HydraCache::local().clock(world.clock.clone()).tier(tier);
            Runtime::builder().cache(cache.tier_timeout(Duration::from_hours(1))).build().unwrap()
        });
        Self { world, here, there }
    }

    /// Polls a call until its query runs, and lets two leases pass.
    async fn begin_slow_load(&self, mut call: Pin<&mut impl Future>) {
        let before = self.world.loads.load(SeqCst);
        self.world.is_slow.send_replace(true);
        let has_begun = async || poll!(&mut call).is_pending() && self.world.loads.load(SeqCst) > before;
        until("the query runs", has_begun).await;
        self.world.clock.advance(Duration::from_secs(2));
        // This tier renews its lease with each read.
        self.here.default_cache().get::<u8>("nothing").await.unwrap();
    }

    /// Lets the `late` call join, and then ends the load of the `first` one.
    async fn end_load(&self, first: impl Future, late: Pin<&mut impl Future>, fault: Fault) {
        assert!(poll!(late).is_pending());
        assert!(self.here.default_cache().stats().joins > 0);
        *self.world.fault.lock().unwrap() = fault;
        self.world.is_slow.send_replace(false);
        within("the first call does not wait for the tier", first).await;
    }
}

#[cached(skip(world), tags = ["rates"], wait_timeout = "10s")]
async fn rate(world: &World) -> u64 {
    world.query().await.unwrap()
}

#[cached(skip(world), ttl = "1m", stale_on_error = "1h", soft_timeout = "50ms", hedge = false, tags = |_| ["rates"])]
async fn hurried(world: Arc<World>) -> Result<u64, &'static str> {
    world.query().await
}

#[cached(skip(world), bulk = ids)]
async fn rates(world: &World, ids: &[u64]) -> HashMap<u64, u64> {
    let version = world.query().await.unwrap();
    ids.iter().map(|id| (*id, version)).collect()
}

#[tokio::test]
async fn without_reports_a_late_call_sees_the_invalidation_of_a_key_or_a_declared_tag() {
    for is_key in [true, false] {
        let scene = Scene::new();
        let Scene { world, here, there } = &scene;
        let mut first = pin!(here.scope(rate(world)));
        scene.begin_slow_load(first.as_mut()).await;
        world.version.store(1, SeqCst);
        if is_key {
            there.scope(async { rate::invalidate().await }).await.unwrap();
        } else {
            there.default_cache().invalidate_tag("rates").await.unwrap();
        }
        let mut late = pin!(here.scope(rate(world)));
        scene.end_load(first, late.as_mut(), Fault::None).await;
        assert_eq!(within("the late call returns", late).await, 1, "by its key: {is_key}");
    }
}

#[tokio::test]
async fn a_write_just_before_the_load_costs_no_second_one() {
    let scene = Scene::new();
    let Scene { world, here, there } = &scene;
    there.default_cache().invalidate_tag("rates").await.unwrap();
    let mut first = pin!(here.scope(rate(world)));
    scene.begin_slow_load(first.as_mut()).await;
    let mut late = pin!(here.scope(rate(world)));
    scene.end_load(first, late.as_mut(), Fault::None).await;
    within("the late call returns", late).await;
    assert_eq!(world.loads.load(SeqCst), 1);
}

#[tokio::test]
async fn a_tier_that_fails_or_panics_leaves_nobody_waiting() {
    for fault in [Fault::Fails, Fault::Panics] {
        let scene = Scene::new();
        let Scene { world, here, .. } = &scene;
        let mut first = pin!(here.scope(rate(world)));
        scene.begin_slow_load(first.as_mut()).await;
        let mut late = pin!(here.scope(rate(world)));
        scene.end_load(first, late.as_mut(), fault).await;
        within("the late call returns", late).await;
        assert_eq!([world.loads.load(SeqCst), world.questions.load(SeqCst)], [1, 1], "{fault:?}");
    }
}

#[tokio::test]
async fn at_its_wait_timeout_a_late_call_loads_instead_of_taking_the_unchecked_value() {
    let scene = Scene::new();
    let Scene { world, here, .. } = &scene;
    let mut first = pin!(here.scope(rate(world)));
    scene.begin_slow_load(first.as_mut()).await;
    world.version.store(1, SeqCst);
    let mut late = pin!(here.scope(rate(world)));
    scene.end_load(first, late.as_mut(), Fault::Hangs).await;
    until("the tier is asked", async || world.questions.load(SeqCst) == 1).await;
    assert!(poll!(&mut late).is_pending());
    *world.fault.lock().unwrap() = Fault::None;
    // The tier has the value of the first load, so its key must be invalidated.
    scene.there.scope(async { rate::invalidate().await }).await.unwrap();
    world.clock.advance(Duration::from_secs(10));
    assert_eq!(within("the late call returns", late).await, 1);
}

#[tokio::test]
async fn the_soft_timeout_limits_the_wait_for_the_tier() {
    for (is_down, expected) in [(false, 1), (true, 0)] {
        // Only a tier with reports keeps the expired value verified.
        let scene = Scene::with(|tier| tier);
        let Scene { world, here, .. } = &scene;
        here.scope(hurried(Arc::clone(world))).await.unwrap();
        here.default_cache().drain(Duration::from_mins(1)).await.unwrap();
        world.clock.advance(Duration::from_mins(2));
        world.version.store(1, SeqCst);
        world.is_down.store(is_down, SeqCst);
        let mut first = pin!(here.scope(hurried::refresh(Arc::clone(world))));
        scene.begin_slow_load(first.as_mut()).await;
        let mut late = pin!(here.scope(hurried(Arc::clone(world))));
        scene.end_load(first, late.as_mut(), Fault::Hangs).await;
        assert!(poll!(&mut late).is_pending());
        world.clock.advance(SOFT_TIMEOUT);
        assert_eq!(within("the late call returns", late).await, Ok(expected));
    }
}

#[tokio::test]
async fn the_keys_of_a_bulk_call_are_checked_at_the_same_time() {
    let scene = Scene::new();
    let Scene { world, here, .. } = &scene;
    let mut first = pin!(here.scope(rates(world, &[1, 2, 3])));
    scene.begin_slow_load(first.as_mut()).await;
    let mut late = pin!(here.scope(rates(world, &[1, 2, 3])));
    scene.end_load(first, late.as_mut(), Fault::Hangs).await;
    until("the tier is asked for each key", async || world.questions.load(SeqCst) >= 3).await;
    assert!(poll!(late).is_pending());
}
