//! `link: cluster`: members of a `HydraCluster`, each with a port, a log file and a tokio runtime of its own.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use hydracache::cluster::ClusterControlPlane as _;
use hydracache::{ErrorKind, HydraCache, LocalBuilder};
use hydracache_cluster::HydraCluster;
use tokio::runtime::{Builder, Runtime};

use super::proxy::Proxy;
use super::{PAUSE, Plan};
use crate::kit::lock;
use crate::servers::free_address;

/// A killed member keeps its log file open for a moment, and another program can take a free port.
const RETRY_START: Duration = Duration::from_secs(15);

pub(crate) struct Cluster {
    name: String,
    proxies: BTreeMap<String, Proxy>,
    members: Mutex<BTreeMap<String, Arc<Member>>>,
}

struct Member {
    node: Arc<HydraCluster>,
    address: SocketAddr,
    network: Network,
}

/// Runs the connections of a member. Dropping it closes them, as the end of a process does.
struct Network(Option<Runtime>);

impl Drop for Network {
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        // First, so that the member cannot say goodbye.
        self.network = Network(None);
        // The member holds the functions that it serves, and their cache holds the member.
        self.node.serve(Arc::new(hydracache::Runtime::isolated().registry()));
    }
}

impl Cluster {
    pub(super) fn new(name: &str, plan: &Plan) -> Result<Self> {
        let proxies = plan.setup.nodes.iter().map(|node| Ok((node.clone(), Proxy::start(&plan.outside)?)));
        let proxies = proxies.collect::<Result<_>>()?;
        Ok(Self { name: name.to_owned(), proxies, members: Mutex::default() })
    }

    pub(super) async fn start_member(&self, name: &str, folder: &Path) -> Result<()> {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let (handle, network, began) = (runtime.handle().clone(), Network(Some(runtime)), Instant::now());
        let (node, address) = loop {
            let address = free_address()?;
            let settings = HydraCluster::builder(&self.name)
                .node_id(name)
                .listen(address.to_string())
                .advertise(self.proxies[name].address.to_string())
                .seeds(self.proxies.values().map(|proxy| proxy.address.to_string()))
                .log_file(folder.join(format!("{name}.log")));
            match handle.spawn(settings.start()).await? {
                Err(_) if began.elapsed() < RETRY_START => tokio::time::sleep(PAUSE).await,
                started => break (started?, address),
            }
        };
        let member = Member { node, address, network };
        lock(&self.members).insert(name.to_owned(), Arc::new(member));
        self.set_reachable(name, true)
    }

    pub(super) async fn cache(&self, name: &str, local: impl Fn() -> LocalBuilder) -> Result<HydraCache> {
        loop {
            match self.member(name)?.node.member_cache().local(local()).start().await {
                // A cache waits 30 seconds for its admission, and a starved machine can need longer.
                Err(error) if error.kind() == ErrorKind::Backend && self.has_majority() => {
                    tokio::time::sleep(PAUSE).await;
                }
                started => return Ok(started?),
            }
        }
    }

    pub(super) async fn end_member(&self, name: &str, is_killed: bool) -> Result<()> {
        if !is_killed {
            self.member(name)?.node.stop().await?;
        }
        self.set_reachable(name, false)?;
        lock(&self.members).remove(name);
        Ok(())
    }

    pub(crate) fn set_reachable(&self, name: &str, is_reachable: bool) -> Result<()> {
        let address = self.member(name)?.address;
        self.proxies[name].target.send_replace(is_reachable.then_some(address));
        Ok(())
    }

    /// Waits until the reachable members have leases, know each other's functions, and can lose one of them.
    pub(crate) async fn until_ready(&self) {
        while self.has_majority() && !self.is_ready() {
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Without a majority the cluster decides nothing, so waiting would hang.
    fn has_majority(&self) -> bool {
        2 * self.proxies.keys().filter(|name| self.is_reachable(name)).count() > self.proxies.len()
    }

    fn is_reachable(&self, name: &str) -> bool {
        self.proxies[name].target.borrow().is_some()
    }

    pub(crate) fn can_confirm_for(&self, name: &str) -> bool {
        self.has_majority() && self.is_reachable(name)
    }

    fn is_ready(&self) -> bool {
        let members = lock(&self.members);
        let reachable = || members.iter().filter(|(name, _)| self.is_reachable(name));
        reachable().all(|(_, member)| {
            let known = member.node.membership().nodes();
            let serves = |name: &str| known.get(name).is_some_and(|node| !node.loaders().is_empty());
            let has_voters = reachable().count() < 3 || member.node.status().voters.len() >= 3;
            member.node.has_lease() && has_voters && reachable().all(|(name, _)| serves(name))
        })
    }

    pub(crate) fn has_lease(&self, name: &str) -> bool {
        self.member(name).is_ok_and(|member| member.node.has_lease())
    }

    fn member(&self, name: &str) -> Result<Arc<Member>> {
        lock(&self.members).get(name).cloned().with_context(|| format!("the node `{name}` is not running"))
    }
}
