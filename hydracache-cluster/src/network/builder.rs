//! [`HydraClusterBuilder`]: the settings of a node, and its start.

use std::fmt;
use std::net::SocketAddr;
#[cfg(feature = "redb")]
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::http::HeaderValue;
use hydracache_cluster_clients::__private::Background;
use hydracache_runtime::{ClusterGeneration, ClusterMembership};
use tokio::net::{TcpListener, lookup_host};
use tokio::runtime::{Builder, Handle};
use tokio::sync::{Semaphore, mpsc, watch};
use tokio_rustls::TlsAcceptor;

use super::admission::Admission;
use super::backlog::Backlog;
use super::client::{HttpClient, Identity};
use super::cluster::HydraCluster;
use super::directory::{Announcement, Directory, is_reachable};
use super::gossip::{self, Participant};
use super::inputs::Inputs;
use super::links::Links;
use super::log_bus::Subscriptions;
use super::peer_loads::{ASKED, Answering, PeerLoads};
use super::protocol::Protocol;
use super::routes::{Node, routes};
use super::seeds::may_hide_nodes;
use super::server;
use super::shared::{Shared, StaleAnswers};
use super::state_log::Refusals;
use super::status::NodeStatus;
use super::tls::{ClusterTls, Configs};
use crate::core::{Peer, ProcessId, ReadGate};
use crate::error::{Error, ErrorKind};
use crate::registry::Registry;
#[cfg(feature = "redb")]
use crate::storage::RedbLogStore;
use crate::storage::{InMemoryLogStore, LogStore};

/// The length of the shortest token.
const SHORTEST_TOKEN: usize = 16;

/// Gossip that waits for chitchat. Any more is dropped.
const LETTERS: usize = 256;

/// How long a node waits before it founds a cluster, if its seeds can change. Another one may have seen fewer
/// a moment earlier.
const FOUND_AFTER: Duration = Duration::from_secs(3);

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

    /// Keeps the log of the cluster in this file (default: in memory). See [`RedbLogStore`].
    #[cfg(feature = "redb")]
    pub fn log_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.log = Log::File(path.into());
        self
    }

    /// Lets the caches of this node answer for a while after it has lost its cluster (default: not at all).
    ///
    /// They may then return values that other nodes have invalidated since. Without it, they load every value
    /// from the source, which can be too much for the source if all nodes do it at once. Invalidations of
    /// this node take effect here at once in both cases. [`NodeStatus::answers_without_lease`] counts these
    /// answers.
    pub fn serve_stale(mut self, limit: Duration) -> Self {
        self.serve_stale = limit;
        self
    }

    /// Keeps the log of the cluster in this store.
    pub fn log_store(mut self, store: impl LogStore + 'static) -> Self {
        self.log = Log::Own(Box::new(store));
        self
    }

    /// Another name of [`start`](Self::start).
    ///
    /// # Errors
    ///
    /// As [`start`](Self::start).
    pub async fn build(self) -> Result<Arc<HydraCluster>, Error> {
        self.start().await
    }

    /// Starts the node, and returns at once. It finds its cluster in the background; a cache waits for that
    /// when it is built.
    ///
    /// # Errors
    ///
    /// [`ErrorKind::Configuration`] with a list of all problems. [`ErrorKind::Listen`] if the address cannot
    /// be used. [`ErrorKind::Storage`] if the log cannot be opened.
    ///
    /// # Panics
    ///
    /// Outside a tokio runtime. The node runs the functions that other nodes ask for in this runtime. Its
    /// connections have threads of their own, so blocking code does not stop them.
    pub async fn start(self) -> Result<Arc<HydraCluster>, Error> {
        let cannot_listen = |error: &dyn fmt::Display| {
            let text = format!("the node `{}` cannot listen on `{}`: {error}", self.node_id, self.listen);
            Error::new(ErrorKind::Listen, text)
        };
        let mut problems = self.problems();
        let listener = TcpListener::bind(&self.listen).await.map_err(|error| cannot_listen(&error))?;
        let own = listener.local_addr().map_err(|error| cannot_listen(&error))?;
        let address = match &self.advertise {
            None => Some(own),
            Some(name) => resolve(name, &mut problems).await,
        };
        let address = address.inspect(|address| self.check_address(*address, &mut problems)).unwrap_or(own);
        let identity = self.identity(&mut problems);
        let tls = self.tls.as_ref().map(|tls| Configs::new(tls, &self.cluster)).transpose();
        let tls = tls.map_err(|problem| problems.push(problem)).unwrap_or_default();
        if !problems.is_empty() {
            let text =
                format!("the node `{}` has invalid settings:\n  - {}", self.node_id, problems.join("\n  - "));
            return Err(Error::new(ErrorKind::Configuration, text));
        }
        let listener = listener.into_std().map_err(|error| cannot_listen(&error))?;
        let (network, application) = (Arc::new(network_threads().map_err(no_thread)?), Handle::current());
        network.inside(self.run(listener, address, identity, tls, Arc::clone(&network), application)).await
    }

    /// Starts the parts of a node whose settings are valid, in the runtime of `network`.
    async fn run(
        self,
        listener: std::net::TcpListener,
        address: SocketAddr,
        identity: Identity,
        tls: Option<Configs>,
        network: Arc<Background>,
        application: Handle,
    ) -> Result<Arc<HydraCluster>, Error> {
        let listener = TcpListener::from_std(listener).map_err(no_thread)?;
        let forgets_log = matches!(self.log, Log::InMemory);
        let founders = self.founders.unwrap_or(1);
        let has_fixed_seeds =
            founders == 1 && self.seeds.iter().all(|seed| seed.parse::<SocketAddr>().is_ok());
        let store: Box<dyn LogStore> = match self.log {
            Log::InMemory => Box::new(InMemoryLogStore::default()),
            #[cfg(feature = "redb")]
            Log::File(path) => Box::new(RedbLogStore::open(path)?),
            Log::Own(store) => store,
        };
        let (member, runtime) = (store.member(), Handle::current());
        let process = ProcessId::random();
        let own = if self.is_client { Peer::Client(process) } else { Peer::Member(member) };
        let said = Announcement {
            client: self.is_client.then_some(process),
            may_vote: self.may_vote,
            ..Announcement::default()
        };
        let shared = Arc::new(Shared {
            node_id: self.node_id.clone(),
            process,
            gate: ReadGate::default(),
            leader_contact: Arc::default(),
            stale: StaleAnswers::new(self.serve_stale),
            membership: ClusterMembership::new(self.cluster.clone()),
            subscriptions: Arc::new(Subscriptions::default()),
            registry: watch::Sender::new(Arc::<Registry>::default()),
            status: watch::Sender::new(NodeStatus::default()),
            said: watch::Sender::new(said),
        });
        let (client, answering) =
            (HttpClient::new(identity.clone(), tls.as_ref()), Arc::new(Answering::new(application)));
        let ((inputs, waiting), (letters, inbox)) = (Inputs::new(), mpsc::channel(LETTERS));
        let node = Node {
            shared: Arc::clone(&shared),
            identity,
            inputs: inputs.clone(),
            gossip: letters,
            wrong_tokens: Refusals::default(),
            wrong_recipients: Refusals::default(),
            answering: Arc::clone(&answering),
        };
        let running = watch::Sender::new(());
        let acceptor = tls.map(|tls| TlsAcceptor::from(tls.server));
        tokio::spawn(server::run(listener, acceptor, routes(node), running.subscribe()));
        let directory = watch::Sender::new(Arc::<Directory>::default());
        let protocol = Protocol {
            shared: Arc::clone(&shared),
            store,
            links: Links::new(own, client.clone(), runtime.clone(), directory.subscribe()),
            directory: directory.subscribe(),
            admission: Admission::new(self.voters),
            founders,
            found_after: if has_fixed_seeds || self.founds_alone { Duration::ZERO } else { FOUND_AFTER },
            backlog: Backlog::new(inputs.waker()),
        };
        let participant = Participant {
            cluster: self.cluster,
            node_id: self.node_id,
            address,
            member,
            seeds: self.seeds.clone(),
            needs_seeds: !self.founds_alone,
            founders,
        };
        let found = directory.subscribe();
        gossip::start(participant, client.clone(), inbox, shared.said.subscribe(), directory).await?;
        protocol.spawn(waiting).map_err(no_thread)?;
        let loads = Arc::new(PeerLoads {
            shared: Arc::clone(&shared),
            client,
            runtime,
            places: Arc::new(Semaphore::new(ASKED)),
            directory: found,
        });
        Ok(Arc::new(HydraCluster {
            shared,
            inputs,
            answering,
            loads,
            address,
            running,
            buses_behind: Arc::default(),
            _network: network,
            forgets_log,
            seeds: self.seeds,
            generation: self.generation,
        }))
    }

    fn problems(&self) -> Vec<String> {
        let mut problems = Vec::new();
        if self.node_id.is_empty() {
            problems.push("it has no `node_id`; set one that no other node of the cluster has".to_owned());
        }
        if self.is_client && self.seeds.is_empty() {
            problems.push("a `client` cannot found a cluster; set `seeds` to find the members".to_owned());
        }
        if self.is_client && (self.founds_alone || !matches!(self.log, Log::InMemory)) {
            let cure = "remove `log_file`, `log_store` and `raft_single_node`";
            problems.push(format!("a `client` keeps no log; {cure}"));
        }
        let needs_founders = self.may_vote && !self.founds_alone && self.founders.is_none();
        if needs_founders && let Some(name) = self.seeds.iter().find(|seed| may_hide_nodes(seed)) {
            problems.push(format!(
                "the seed `{name}` is a name, so the node could found a second cluster while that name lacks the \
                 addresses of the others; set `founders` to more than half of the nodes"
            ));
        }
        if !matches!(self.voters, 1 | 3 | 5) {
            problems.push(format!("`voters` is {}, but must be 1, 3 or 5", self.voters));
        }
        if let Some(token) = &self.token
            && token.len() < SHORTEST_TOKEN
        {
            problems.push(format!(
                "the `token` has {} characters and could be guessed; use at least {SHORTEST_TOKEN} random ones",
                token.len()
            ));
        }
        problems
    }

    /// Checks the address that other nodes use.
    fn check_address(&self, address: SocketAddr, problems: &mut Vec<String>) {
        if !is_reachable(address) {
            problems.push(format!(
                "other nodes cannot reach `{address}`; set `advertise` to an address that they can"
            ));
        }
        if address.ip().is_loopback() || self.tls.is_some() {
            return;
        }
        if self.token.is_none() {
            let cure = "set `tls`, or the same `token` on all nodes";
            problems.push(format!("anybody could join from another computer; {cure}"));
        }
        if !self.trusts_network {
            let cure = "set `tls`, or call `trust_network` if nobody else can read them";
            problems.push(format!("connections to other computers are not encrypted; {cure}"));
        }
    }

    /// What the node tells with each request.
    fn identity(&self, problems: &mut Vec<String>) -> Identity {
        let mut header = |what: &str, text: &str| {
            HeaderValue::from_str(text).unwrap_or_else(|_| {
                problems
                    .push(format!("{what} contains characters that are not allowed in a header; use ASCII"));
                HeaderValue::from_static("")
            })
        };
        let cluster = header("the name of the cluster", &self.cluster);
        let authorization = self.token.as_ref().map(|token| {
            let mut authorization = header("the `token`", &format!("Bearer {token}"));
            authorization.set_sensitive(true);
            authorization
        });
        Identity { cluster, authorization }
    }
}

/// The threads of the connections. In the runtime of the application, a blocking call that waits for the
/// cluster could keep them from running.
fn network_threads() -> std::io::Result<Background> {
    let mut runtime = Builder::new_multi_thread();
    runtime.worker_threads(std::thread::available_parallelism().map_or(1, |cores| cores.get().div_ceil(4)));
    Background::start_with("hydracache-network", runtime)
}

fn no_thread(error: impl fmt::Display) -> Error {
    Error::new(ErrorKind::Listen, format!("there is no thread for the node: {error}"))
}

/// The address behind `advertise`.
async fn resolve(name: &str, problems: &mut Vec<String>) -> Option<SocketAddr> {
    let found = lookup_host(name).await.map(|mut found| found.next());
    match found {
        Ok(Some(address)) => return Some(address),
        Ok(None) => problems.push(format!("`advertise` is `{name}`, which has no address")),
        Err(error) => problems.push(format!("`advertise` is `{name}`, which is not `host:port`: {error}")),
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_may_found_a_cluster_needs_founders_if_a_seed_is_a_name() {
        let node = |seed: &str| HydraCluster::builder("orders").node_id("a").seed("127.0.0.1:1").seed(seed);
        let problems = node("nodes:7400").problems();
        assert!(matches!(&problems[..], [one] if one.contains("`nodes:7400`") && one.contains("`founders`")));
        for accepted in [
            node("nodes:7400").founders(2),
            node("nodes:7400").founders(1),
            node("nodes:7400").client(),
            node("nodes:7400").without_vote(),
            node("nodes:7400").raft_single_node(1),
            node("localhost:7400"),
            node("[::1]:7400"),
        ] {
            assert_eq!(accepted.problems(), [""; 0]);
        }
    }
}
