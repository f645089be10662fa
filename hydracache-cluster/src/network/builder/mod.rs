//! [`HydraClusterBuilder`]: the settings of a node. `checks.rs` validates them, and `start.rs` starts the
//! node.

mod checks;
mod start;

use std::fmt;
#[cfg(feature = "redb")]
use std::path::PathBuf;
use std::time::Duration;

use hydracache_runtime::ClusterGeneration;

use super::cluster::HydraCluster;
use super::tls::ClusterTls;
use crate::storage::LogStore;

/// The settings of a [`HydraCluster`].
#[must_use = "call `start` to create the node"]
#[allow(clippy::struct_excessive_bools, reason = "independent settings")]
pub struct HydraClusterBuilder {
    cluster: String,
    node_id: String,
    listen: String,
    advertise: Option<String>,
    seeds: Vec<String>,
    founders: Option<usize>,
    voters: usize,
    may_vote: bool,
    is_client: bool,
    token: Option<String>,
    tls: Option<ClusterTls>,
    trusts_network: bool,
    log: Log,
    generation: Option<ClusterGeneration>,
    /// Founds a cluster without waiting for its seeds.
    founds_alone: bool,
    serve_stale: Duration,
}

/// Where the node keeps its log.
enum Log {
    InMemory,
    #[cfg(feature = "redb")]
    File(PathBuf),
    Own(Box<dyn LogStore>),
}

impl fmt::Debug for HydraClusterBuilder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HydraClusterBuilder")
            .field("cluster", &self.cluster)
            .field("node_id", &self.node_id)
            .field("listen", &self.listen)
            .field("seeds", &self.seeds)
            .finish_non_exhaustive()
    }
}

impl HydraCluster {
    /// The settings of a node. `cluster` is the same name on all nodes, and another in each environment.
    pub fn builder(cluster: impl Into<String>) -> HydraClusterBuilder {
        HydraClusterBuilder {
            cluster: cluster.into(),
            node_id: String::new(),
            listen: "127.0.0.1:7400".to_owned(),
            advertise: None,
            seeds: Vec::new(),
            founders: None,
            voters: 3,
            may_vote: true,
            is_client: false,
            token: None,
            tls: None,
            trusts_network: false,
            log: Log::InMemory,
            generation: None,
            founds_alone: false,
            serve_stale: Duration::ZERO,
        }
    }
}

impl HydraClusterBuilder {
    /// Sets the name of this node. Required. It must be unique in the cluster, such as the name of a pod.
    pub fn node_id(mut self, node_id: impl Into<String>) -> Self {
        self.node_id = node_id.into();
        self
    }

    /// Sets the address on which the node accepts requests of other nodes (default `127.0.0.1:7400`). Port 0
    /// chooses a free one.
    pub fn listen(mut self, address: impl Into<String>) -> Self {
        self.listen = address.into();
        self
    }

    /// Sets the address at which other nodes reach this one, as `host:port` (default: the address of
    /// [`listen`](Self::listen)). Required if the node listens on all interfaces (`0.0.0.0`).
    pub fn advertise(mut self, address: impl Into<String>) -> Self {
        self.advertise = Some(address.into());
        self
    }

    /// Adds the addresses of nodes through which this one finds the others, as `host:port`. Use the same list
    /// on all nodes. It may contain this node.
    ///
    /// A new cluster is founded when all seeds have found each other and none of them belongs to a cluster.
    /// Without seeds, a node founds a cluster at once.
    ///
    /// A name is looked up again every few seconds. It is found when nodes have all its addresses of IPv4, or
    /// all of IPv6.
    pub fn seeds<S: Into<String>>(mut self, addresses: impl IntoIterator<Item = S>) -> Self {
        self.seeds.extend(addresses.into_iter().map(Into::into));
        self
    }

    /// Adds one of the [`seeds`](Self::seeds).
    pub fn seed(self, address: impl Into<String>) -> Self {
        self.seeds([address])
    }

    /// Another name of [`listen`](Self::listen). Discovery uses the same port as
    /// everything else.
    pub fn chitchat_udp(self, address: impl Into<String>) -> Self {
        self.listen(address)
    }

    /// Sets the lowest generation of this node (default: the cluster chooses one that is higher than all
    /// before).
    pub fn generation(mut self, generation: ClusterGeneration) -> Self {
        self.generation = Some(generation);
        self
    }

    /// Lets this node found its cluster at once, whether or not it finds its seeds, and vote alone. Only for
    /// one node of each cluster: two would found two clusters.
    ///
    /// The number has no meaning any more. Each member gets a random id.
    pub fn raft_single_node(mut self, _member: u64) -> Self {
        self.founds_alone = true;
        self.voters(1)
    }

    /// Sets how many nodes must have found each other before they found a new cluster (default 1, besides all
    /// [seeds](Self::seeds)).
    ///
    /// It is required if a seed is a name other than `localhost`, unless the node has no vote. Set it to more
    /// than half of the nodes. Otherwise a node that has lost its log could found a second cluster while the
    /// name lacks the addresses of the others. A seed behind a NAT or a load balancer needs at least 2.
    pub fn founders(mut self, nodes: usize) -> Self {
        self.founders = Some(nodes);
        self
    }

    /// Sets how many nodes vote, if there are enough: 1, 3 or 5 (default 3). With 3, one can fail; with 5,
    /// two can. The others only follow the log. Use the same number on all nodes.
    pub fn voters(mut self, voters: usize) -> Self {
        self.voters = voters;
        self
    }

    /// Keeps this node from voting, for nodes that come and go.
    pub fn without_vote(mut self) -> Self {
        self.may_vote = false;
        self
    }

    /// Makes this node a client: it keeps no log, and gets invalidations in batches from a member (default:
    /// it is a member). They are just as final, and cost the leader far less; see
    /// "Large clusters" in `docs/operations/cluster.md`.
    ///
    /// A client needs [`seeds`](Self::seeds), and the members must reach its port. Whether it owns keys is a
    /// separate choice: [`member_cache`](HydraCluster::member_cache) or
    /// [`client_cache`](HydraCluster::client_cache).
    ///
    /// ```
    /// # use hydracache_cluster::HydraCluster;
    /// let settings = HydraCluster::builder("orders").node_id("web-17").seed("orders-nodes:7400").client();
    /// ```
    pub fn client(mut self) -> Self {
        self.is_client = true;
        self.without_vote()
    }

    /// Encrypts all connections, and admits only nodes with a certificate of the same authority.
    pub fn tls(mut self, tls: ClusterTls) -> Self {
        self.tls = Some(tls);
        self
    }

    /// Sets the secret that all nodes of the cluster share: at least 16 random characters. Nodes on several
    /// computers need it, or [certificates](Self::tls).
    ///
    /// A program with this token can read and change all caches.
    pub fn token(mut self, token: impl Into<String>) -> Self {
        self.token = Some(token.into());
        self
    }

    /// Allows connections between computers without encryption. Use it only in a network that nobody else can
    /// read.
    pub fn trust_network(mut self) -> Self {
        self.trusts_network = true;
        self
    }

    /// Keeps the log of the cluster in this file (default: in memory). See
    /// [`RedbLogStore`](crate::storage::RedbLogStore).
    #[cfg(feature = "redb")]
    pub fn log_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.log = Log::File(path.into());
        self
    }

    /// Lets the caches of this node answer for a while after it has lost its cluster (default: not at all).
    ///
    /// They may then return values that other nodes have invalidated since. Without it, they load every value
    /// from the source, which can be too much for the source if all nodes do it at once. Invalidations of
    /// this node take effect here at once in both cases, and `catch_up` flushes its caches.
    /// [`NodeStatus::answers_without_lease`](crate::NodeStatus::answers_without_lease) counts these answers.
    pub fn serve_stale(mut self, limit: Duration) -> Self {
        self.serve_stale = limit;
        self
    }

    /// Keeps the log of the cluster in this store.
    pub fn log_store(mut self, store: impl LogStore + 'static) -> Self {
        self.log = Log::Own(Box::new(store));
        self
    }
}
