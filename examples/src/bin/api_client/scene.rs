//! A new client with its own server, and a minute of calls in simulated time.

use std::time::Duration;

use futures_util::future::join_all;
use hydracache::testing::TokioClock;
use hydracache::{HydraCache, Runtime};
use tokio::time::{Instant, sleep, timeout};

use crate::client::{Client, Config};
use crate::upstream::{Fault, Upstream};

pub const TTL: Duration = Duration::from_mins(5);

/// Longer than any call should take.
pub const PATIENT: Duration = Duration::from_secs(30);

/// Shorter than the timeout of the client.
pub const IMPATIENT: Duration = Duration::from_secs(2);

const CALLS: u32 = 300;
const BETWEEN_CALLS: Duration = Duration::from_millis(200);

pub struct Scene {
    pub client: Client,
    pub upstream: Upstream,
}

/// Runs a scenario with its own caches and its own paused clock.
pub fn play(scenario: impl AsyncFnOnce(&Scene) -> anyhow::Result<()>) -> anyhow::Result<()> {
    let tokio = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build()?;
    tokio.block_on(async {
        let runtime = Runtime::builder().cache(HydraCache::local().clock(TokioClock::new())).build()?;
        let _scope = runtime.enter();
        tokio::spawn(keep_steps_small());
        scenario(&Scene::new().await?).await?;
        assert_eq!(runtime.problems(), [""; 0]);
        Ok(())
    })
}

/// A paused clock jumps to the next timer whenever all tasks wait, even for a socket. Without this timer,
/// that would be the timeout of the request.
async fn keep_steps_small() {
    loop {
        sleep(Duration::from_millis(10)).await;
    }
}

/// A client whose cache follows the paused clock.
fn client(config: Config) -> anyhow::Result<Client> {
    let cache = HydraCache::local().max_capacity(config.cache_size).clock(TokioClock::new()).build();
    Ok(Client { cache, ..Client::new(config, reqwest::Client::builder().no_proxy())? })
}

impl Scene {
    async fn new() -> anyhow::Result<Self> {
        let upstream = Upstream::default();
        let config = Config {
            url: upstream.start().await?,
            client_id: "shop".into(),
            secret: "not a real one".into(),
            cache_size: 200,
            ttl: TTL,
        };
        Ok(Self { client: client(config)?, upstream })
    }

    /// This server, with a new client whose cache has this size.
    pub fn with_cache_size(&self, cache_size: u64) -> anyhow::Result<Self> {
        let config = Config { cache_size, ..self.client.config.clone() };
        Ok(Self { client: client(config)?, upstream: self.upstream.clone() })
    }

    /// Lets time pass without calls, and then gives the server a fault.
    pub async fn after(&self, pause: Duration, fault: Fault) {
        tokio::time::advance(pause).await;
        self.upstream.data().fault = fault;
    }

    /// Starts five calls a second for a minute. Prints how many of them succeed before their callers give
    /// up, and how many requests `route` gets.
    pub async fn report(
        &self,
        title: &str,
        route: &str,
        patience: Duration,
        call: impl AsyncFn(u64) -> bool,
    ) {
        self.upstream.data().requests.clear();
        let began = Instant::now();
        let calls = (0..CALLS).map(async |number| {
            tokio::time::sleep_until(began + number * BETWEEN_CALLS).await;
            timeout(patience, call(number.into())).await == Ok(true)
        });
        let served = join_all(calls).await.into_iter().filter(|is_served| *is_served).count();
        println!("{title:<48}{served:>7}{:>9}", self.requests(route));
    }

    pub fn requests(&self, route: &str) -> usize {
        self.upstream.data().requests.get(route).copied().unwrap_or(0)
    }
}
