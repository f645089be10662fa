//! Starts the parts of a node, and connects them.

use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use hydracache_cluster_clients::__private::Background;
use hydracache_runtime::ClusterMembership;
use tokio::net::TcpListener;
use tokio::runtime::{Builder, Handle};
use tokio::sync::{Semaphore, mpsc, watch};
use tokio_rustls::TlsAcceptor;

use super::checks::resolve;
use super::{HydraClusterBuilder, Log};
use crate::core::{Peer, ProcessId, ReadGate};
use crate::error::{Error, ErrorKind};
use crate::network::admission::Admission;
use crate::network::backlog::Backlog;
use crate::network::client::{HttpClient, Identity};
use crate::network::cluster::HydraCluster;
use crate::network::directory::{Announcement, Directory};
use crate::network::gossip::{self, Participant};
use crate::network::inputs::Inputs;
use crate::network::links::Links;
use crate::network::log_bus::Subscriptions;
use crate::network::peer_loads::{ASKED, Answering, PeerLoads};
use crate::network::protocol::Protocol;
use crate::network::routes::{Node, routes};
use crate::network::server;
use crate::network::shared::{Shared, StaleAnswers};
use crate::network::state_log::Refusals;
use crate::network::status::NodeStatus;
use crate::network::tls::Configs;
use crate::registry::Registry;
#[cfg(feature = "redb")]
use crate::storage::RedbLogStore;
use crate::storage::{InMemoryLogStore, LogStore};

/// Gossip that waits for chitchat. Any more is dropped.
const LETTERS: usize = 256;

/// How long a node waits before it founds a cluster, if its seeds can change. Another one may have seen fewer
/// a moment earlier.
const FOUND_AFTER: Duration = Duration::from_secs(3);

impl HydraClusterBuilder {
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
}

/// The threads of the connections. In the runtime of the application, a blocking call that waits for the
/// cluster could keep them from running. There is one thread for every four cores.
fn network_threads() -> std::io::Result<Background> {
    let mut runtime = Builder::new_multi_thread();
    runtime.worker_threads(std::thread::available_parallelism().map_or(1, |cores| cores.get().div_ceil(4)));
    Background::start_with("hydracache-network", runtime)
}

fn no_thread(error: impl fmt::Display) -> Error {
    Error::new(ErrorKind::Listen, format!("there is no thread for the node: {error}"))
}
