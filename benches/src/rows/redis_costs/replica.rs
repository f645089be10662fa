//! One service, written twice: with attributes, and with plain commands of the same Redis client.

use std::hint::black_box;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hydracache::{HydraCache, HydraCacheEntity, Runtime, cached, invalidates};
use hydracache_cluster::RedisTier;
use redis::cmd;
use serde::{Deserialize, Serialize};

use crate::contestants::ours::runtime_with;
use crate::redis_server::{Connection, TIMEOUT};

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(crate = ::hydracache, entity = "article", collection = "articles")]
struct Article {
    #[hydracache(id)]
    id: u64,
    title: String,
}

impl Article {
    /// The title is random, so that compression does not shrink a list.
    fn new(id: u64) -> Self {
        let mut random = fastrand::Rng::with_seed(id);
        Self { id, title: (0..100).map(|_| random.alphanumeric()).collect() }
    }
}

/// A source that counts its queries.
pub(super) struct Source {
    latency: Duration,
    queries: AtomicU64,
}

impl Source {
    pub(super) fn new(latency: Duration) -> Self {
        Self { latency, queries: AtomicU64::new(0) }
    }

    pub(super) fn queries(&self) -> u64 {
        self.queries.load(Ordering::Relaxed)
    }

    async fn query(&self) {
        self.queries.fetch_add(1, Ordering::Relaxed);
        if !self.latency.is_zero() {
            tokio::time::sleep(self.latency).await;
        }
    }

    async fn title(&self, id: u64) -> String {
        self.article(id).await.title
    }

    async fn article(&self, id: u64) -> Article {
        self.query().await;
        Article::new(id)
    }

    async fn list(&self, id: u64, rows: u64) -> Vec<Article> {
        self.query().await;
        (0..rows).map(|row| Article::new(id * rows + row)).collect()
    }
}

#[cached(crate = ::hydracache, name = "redis.title", skip(source), tags = ["title:{id}"], ttl = "5m")]
async fn title(source: &Source, id: u64) -> String {
    source.title(id).await
}

#[cached(crate = ::hydracache, name = "redis.article", skip(source), tags = ["article:{id}"], ttl = "5m")]
async fn article(source: &Source, id: u64) -> Article {
    source.article(id).await
}

#[cached(crate = ::hydracache, name = "redis.list", skip(source), only = ["journal:{id}"], ttl = "5m")]
async fn list(source: &Source, id: u64, rows: u64) -> Arc<Vec<Article>> {
    Arc::new(source.list(id, rows).await)
}

#[invalidates(crate = ::hydracache, tags = ["article:{id}"])]
async fn save(id: u64) {
    black_box(id);
}

#[derive(Clone, Copy)]
pub(super) enum Call {
    Plain,
    Entity,
    /// A list with this many entities.
    List(u64),
    Write,
}

#[derive(Clone)]
pub(super) enum Replica {
    ByHand(Connection),
    Annotated(Runtime),
}

impl Replica {
    /// A connected replica of each kind. The hand-written one comes first.
    pub(super) async fn both(url: &str) -> [Self; 2] {
        let cache = HydraCache::local().tier(RedisTier::connect(url)).tier_timeout(TIMEOUT).build();
        cache.catch_up().await.expect("the server runs");
        let runtime = runtime_with(cache).build().expect("the settings are right");
        [Self::ByHand(Connection::open(url).await), Self::Annotated(runtime)]
    }

    pub(super) async fn call(&self, source: &Source, call: Call, id: u64) {
        match self {
            Self::ByHand(redis) => match call {
                Call::Plain => {
                    drop(black_box(redis.get_or_set(format!("title:{id}"), source.title(id)).await));
                }
                Call::Entity => {
                    drop(black_box(redis.get_or_set(format!("article:{id}"), source.article(id)).await));
                }
                Call::List(rows) => {
                    drop(black_box(redis.get_or_set(format!("list:{id}"), source.list(id, rows)).await));
                }
                Call::Write => redis.send(cmd("DEL").arg(format!("article:{id}"))).await,
            },
            Self::Annotated(runtime) => match call {
                Call::Plain => drop(black_box(runtime.scope(title(source, id)).await)),
                Call::Entity => drop(black_box(runtime.scope(article(source, id)).await)),
                Call::List(rows) => drop(black_box(runtime.scope(list(source, id, rows)).await)),
                Call::Write => runtime.scope(save(id)).await,
            },
        }
    }

    /// Waits for the values that are stored in the background.
    pub(super) async fn drain(&self) {
        if let Self::Annotated(runtime) = self {
            runtime.default_cache().drain(TIMEOUT).await.expect("the server runs");
        }
    }
}
