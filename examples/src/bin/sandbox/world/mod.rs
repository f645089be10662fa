//! What a scenario acts on: nodes with their caches, what connects them, and the source behind them.

mod cluster;
mod database;
mod loads;
mod node;
mod peers;
mod proxy;
mod timeline;

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use hydracache::bus::InMemoryInvalidationBus;
use hydracache::tier::RedisTier;
use hydracache::{CacheStats, HydraCache, LocalBuilder};
use tempfile::TempDir;
use tokio::runtime::Handle;

use crate::document::{Counters, Kind, Link, Setup, counters, unknown};
use crate::kit::{RuntimeClock, Source, lock};
use crate::servers::Servers;
use cluster::Cluster;
use database::Table;
pub(crate) use database::{SCHEMA, Transaction};
pub(crate) use loads::{Load, Loader, double, read_row};
pub(crate) use node::{NAMESPACE, Node};
use peers::Peers;
pub(crate) use timeline::{Event, Lane, Timeline, quoted};

/// The pause between two looks at something that gives no signal.
pub(crate) const PAUSE: Duration = Duration::from_millis(20);

/// The name of the cache on every node. Only caches of one name share their values over Redis.
const CACHE: &str = "main";

/// In place of the defaults of the tier, which a busy machine exceeds.
const REDIS_TIMEOUT: Duration = Duration::from_secs(10);

/// What a world is made from.
pub(crate) struct Plan {
    pub(crate) setup: Setup,
    pub(crate) is_real_time: bool,
    /// Without it, a file of SQLite is temporary.
    pub(crate) sqlite_path: Option<PathBuf>,
    pub(crate) servers: Arc<Servers>,
    /// The runtime of the program, which keeps running while that of the world is blocked or stopped.
    pub(crate) outside: Handle,
}

enum Network {
    None,
    Bus(Arc<InMemoryInvalidationBus>),
    Redis(String),
    Cluster(Cluster),
    Peers(Box<Peers>),
}

pub(crate) struct World {
    pub(crate) plan: Plan,
    /// With a table, its rows are a copy of the committed ones, for the timeline.
    pub(crate) source: Source,
    pub(crate) table: Option<Table>,
    pub(crate) timeline: Mutex<Timeline>,
    /// Keeps worlds apart on a server.
    id: String,
    clock: RuntimeClock,
    network: Network,
    nodes: Mutex<BTreeMap<String, Arc<Node>>>,
    /// What the running nodes do not count, such as the counters of stopped nodes.
    corrections: Mutex<Counters>,
    folder: TempDir,
}

impl World {
    pub(crate) async fn start(plan: Plan) -> Result<Arc<Self>> {
        let (id, folder) = (format!("sandbox-{:x}", RandomState::new().hash_one(0)), tempfile::tempdir()?);
        let network = match plan.setup.link {
            Link::None => Network::None,
            Link::Bus => Network::Bus(Arc::new(InMemoryInvalidationBus::new(4096))),
            Link::Redis => Network::Redis(plan.servers.redis()?),
            Link::Cluster => Network::Cluster(Cluster::new(&id, &plan)?),
            Link::Peers => Network::Peers(Box::new(Peers::start(&id).await?)),
        };
        let world = Arc::new(Self {
            table: Table::open(&plan, &id, folder.path()).await.context("cannot open the database")?,
            source: Source::default(),
            timeline: Mutex::default(),
            clock: RuntimeClock::start(),
            nodes: Mutex::default(),
            corrections: Mutex::new(counters(&CacheStats::default())),
            plan,
            id,
            network,
            folder,
        });
        world.restore_rows().await?;
        world.start_nodes(&world.plan.setup.nodes).await?;
        Ok(world)
    }

    pub(crate) async fn reset(&self) -> Result<()> {
        self.restore_rows().await?;
        for node in self.nodes() {
            node.cache.flush().await?;
        }
        lock(&self.timeline).forget_keys();
        let why = "The caches are emptied, and the source gets its first rows back.";
        self.record(Event::new(Kind::Reset, Lane::Source, "reset", why));
        Ok(())
    }

    async fn restore_rows(&self) -> Result<()> {
        self.delete_rows().await?;
        for (key, value) in &self.plan.setup.rows {
            self.write(key, value).await?;
        }
        Ok(())
    }

    /// Removes its rows and files. The program may exit before the world is dropped.
    pub(crate) async fn clean_up(&self) -> Result<()> {
        let deleted = self.delete_rows().await;
        // Some systems refuse while the files are open. Dropping the folder tries again.
        let _ = std::fs::remove_dir_all(&self.folder);
        deleted
    }

    async fn delete_rows(&self) -> Result<()> {
        if let Some(table) = &self.table {
            table.clear().await?;
        }
        self.source.state().rows.clear();
        Ok(())
    }

    pub(crate) async fn write(&self, key: &str, value: &str) -> Result<()> {
        if let Some(table) = &self.table {
            table.write(key, value).await?;
        }
        self.source.write(key, value);
        Ok(())
    }

    /// Starts nodes with empty caches, and waits until they work together.
    pub(crate) async fn start_nodes(self: &Arc<Self>, names: &[String]) -> Result<()> {
        for name in names {
            ensure!(self.node(name).is_err(), "the node `{name}` is running; `stop` or `kill` it first");
            if let Network::Cluster(cluster) = &self.network {
                cluster.start_member(name, self.folder.path()).await?;
            }
        }
        for name in names {
            let loader = Arc::new(Loader { world: Arc::downgrade(self), node: name.clone() });
            let cache = self.connect(&loader).await?;
            lock(&self.nodes).insert(name.clone(), Arc::new(Node::new(cache, loader)?));
        }
        if let Network::Cluster(cluster) = &self.network {
            cluster.until_ready().await;
        }
        Ok(())
    }

    async fn connect(&self, loader: &Arc<Loader>) -> Result<HydraCache> {
        let local = || self.cache_settings(&loader.node);
        Ok(match &self.network {
            Network::None => local().try_build()?,
            Network::Bus(bus) => local().shared_invalidation_bus(bus.clone()).try_build()?,
            Network::Redis(url) => {
                let tier = RedisTier::connect(url.as_str()).prefix(&self.id);
                let cache =
                    local().tier(tier).tier_timeout(REDIS_TIMEOUT).near_lease(REDIS_TIMEOUT).try_build()?;
                // A cache hides an unreachable tier from its readers, but not from its writers.
                cache.invalidate_key("greeting").await.context("Redis does not answer; check --redis-url")?;
                cache
            }
            Network::Cluster(cluster) => cluster.cache(&loader.node, local).await?,
            Network::Peers(peers) => peers.join(loader, local()).await?,
        })
    }

    fn cache_settings(&self, name: &str) -> LocalBuilder {
        let setup = &self.plan.setup;
        let local = HydraCache::local().name(CACHE).max_capacity(setup.capacity).jitter(0);
        let local = local.enable_access_events(setup.access_events.iter().any(|node| node == name));
        let local = if self.plan.is_real_time { local } else { local.clock(self.clock.clone()) };
        match setup.options.ttl() {
            Some(ttl) => local.default_ttl(ttl),
            None => local.no_default_ttl(),
        }
    }

    /// Stops a node. A killed node does not notify its peers.
    pub(crate) async fn end_node(&self, name: &str, is_killed: bool) -> Result<()> {
        self.correct(counters(&self.node(name)?.cache.stats()));
        lock(&self.nodes).remove(name);
        match &self.network {
            Network::Cluster(cluster) => cluster.end_member(name, is_killed).await,
            Network::Peers(peers) => peers.end(name, is_killed).await,
            _ => Ok(()),
        }
    }

    pub(crate) fn node(&self, name: &str) -> Result<Arc<Node>> {
        let names = &self.plan.setup.nodes;
        ensure!(names.iter().any(|known| known == name), unknown("node", name, names));
        let node = lock(&self.nodes).get(name).cloned();
        node.with_context(|| format!("the node `{name}` is not running; `start` it first"))
    }

    pub(crate) fn nodes(&self) -> Vec<Arc<Node>> {
        lock(&self.nodes).values().cloned().collect()
    }

    pub(crate) fn cluster(&self) -> Result<&Cluster> {
        let Network::Cluster(cluster) = &self.network else { bail!("this needs `link: cluster`") };
        Ok(cluster)
    }

    pub(crate) fn peers(&self) -> Result<&Peers> {
        let Network::Peers(peers) = &self.network else { bail!("this needs `link: peers`") };
        Ok(peers)
    }

    /// The sums of all nodes, since the world began.
    pub(crate) fn counters(&self) -> Counters {
        let mut sums = lock(&self.corrections).clone();
        for node in self.nodes() {
            add(&mut sums, counters(&node.cache.stats()));
        }
        sums.insert("loader-calls".to_owned(), self.source.state().calls.cast_signed());
        sums
    }

    pub(crate) fn counters_since(&self, earlier: &Counters) -> Counters {
        let mut grown = self.counters();
        add(&mut grown, earlier.iter().map(|(name, count)| (name.clone(), -count)));
        grown
    }

    pub(crate) fn correct(&self, by: impl IntoIterator<Item = (String, i64)>) {
        add(&mut lock(&self.corrections), by);
    }
}

pub(crate) fn add(sums: &mut Counters, more: impl IntoIterator<Item = (String, i64)>) {
    for (name, count) in more {
        *sums.entry(name).or_default() += count;
    }
}
