//! The processes of a service. A request begins when the last one has taken effect, so the counts do not
//! depend on the speed of the machine.

use std::time::{Duration, Instant};

use hydracache::testing::ManualClock;
use hydracache::{HydraCache, Runtime};
use hydracache_cluster::RedisTier;

use crate::meter::{Figures, Meter, problems};
use crate::server::Server;

/// Real time after which a workload counts as hung.
pub(crate) const HUNG: Duration = Duration::from_mins(2);

/// A lease is renewed in real time. This one is so long that no renewal adds to the commands.
pub(crate) const LEASE: Duration = Duration::from_hours(1);

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Place {
    /// One process.
    Memory,
    /// Two processes with a second tier.
    Redis,
}

pub(crate) struct Replicas {
    pub(crate) runtimes: Vec<Runtime>,
    pub(crate) clock: ManualClock,
    pub(crate) server: Option<Server>,
}

impl Replicas {
    pub(crate) async fn start(place: Place) -> Self {
        if place == Place::Redis {
            return Self::on_redis(2).await;
        }
        let clock = ManualClock::new();
        let runtime = Runtime::builder().cache(HydraCache::local().clock(clock.clone())).build().unwrap();
        Self { runtimes: vec![runtime], clock, server: None }
    }

    pub(crate) async fn on_redis(count: usize) -> Self {
        let clock = ManualClock::new();
        let server = Server::start();
        let mut runtimes = Vec::new();
        for _ in 0..count {
            let local = HydraCache::local().clock(clock.clone());
            let tier = RedisTier::connect(server.url());
            let cache = local.tier(tier).tier_timeout(HUNG).near_lease(LEASE).build();
            until_connected(&cache).await;
            runtimes.push(Runtime::builder().cache(cache).build().unwrap());
        }
        server.reset_commands();
        Self { runtimes, clock, server: Some(server) }
    }

    /// The replicas take turns by the number of the request.
    pub(crate) async fn read<T>(&self, request: usize, call: impl Future<Output = T>) -> T {
        let runtime = &self.runtimes[request % self.runtimes.len()];
        let answer = runtime.scope(call).await;
        runtime.default_cache().drain(HUNG).await.unwrap();
        answer
    }

    /// Also waits until the other replicas know of the write.
    pub(crate) async fn write(&self, request: usize, call: impl Future) {
        self.read(request, call).await;
        for other in 1..self.runtimes.len() {
            self.runtimes[(request + other) % self.runtimes.len()].catch_up().await.unwrap();
        }
    }

    /// Those of a healthy program.
    pub(crate) fn figures(&self, meter: &Meter) -> Figures {
        [self.costs(meter), vec![problems(&self.runtimes)]].concat()
    }

    pub(crate) fn costs(&self, meter: &Meter) -> Figures {
        let mut figures = vec![meter.wrong_answers(), meter.loads()];
        figures.extend(self.server.as_ref().map(|server| ("Redis commands", server.commands())));
        figures
    }
}

pub(crate) async fn until_connected(cache: &HydraCache) {
    let began = Instant::now();
    while let Err(error) = cache.remove("connected").await {
        assert!(began.elapsed() < HUNG, "{error}");
        tokio::task::yield_now().await;
    }
}
