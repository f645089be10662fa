//! Loads at the owner of a key: the side that asks and the side that answers.

use std::collections::BTreeSet;
use std::fmt;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use axum::http::StatusCode;
use bytes::Bytes;
use hydracache_runtime::{
    CacheResult, ClusterLoads, Error as CacheError, ErrorKind, PeerCall, PeerFunctions, PeerValue,
};
use serde::{Deserialize, Serialize};
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::client::{Failure, HttpClient, LOAD};
use super::clock;
use super::directory::Directory;
use super::shared::Shared;

/// The limit of concurrent calls for other nodes. Any more are refused, and run at the node that asks.
pub(super) const RUNNING: usize = 512;

/// Calls that a node has at others at a time. Each needs a connection, and many systems allow a process only
/// 1,024 open files.
pub(super) const ASKED: usize = 256;

/// How long a call over the limit waits for its turn. Then it runs at this node.
const TURN: Duration = Duration::from_secs(1);

/// The time that a request may take longer than its load.
const ON_THE_WAY: Duration = Duration::from_millis(500);

/// How long a node that is behind tries to catch up before it refuses a call.
const CATCH_UP: Duration = Duration::from_millis(200);

/// The body of a request: a call of an annotated function.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Question {
    function: String,
    version: u32,
    arguments: Bytes,
    /// The position up to which the node that asks has executed the log.
    position: u64,
    timeout: Duration,
}

/// The body of an answer. The dependencies of the value follow it.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Answer {
    value: Bytes,
    fingerprint: u64,
    age: Duration,
}

/// The side that asks.
#[derive(Debug)]
pub(super) struct PeerLoads {
    pub(super) shared: Arc<Shared>,
    pub(super) client: HttpClient,
    pub(super) runtime: Handle,
    /// See [`ASKED`].
    pub(super) places: Arc<Semaphore>,
    pub(super) directory: watch::Receiver<Arc<Directory>>,
}

#[async_trait]
impl ClusterLoads for PeerLoads {
    fn owner(&self, key: &str, function: &str) -> Option<String> {
        let nodes = self.shared.membership.nodes();
        let owner = nodes.owner(key)?;
        let is_other = owner.node_id() != self.shared.node_id && owner.loaders().contains(function);
        // A node that does not answer keeps its keys for a while. Nobody waits for it.
        let is_there = is_other && self.directory.borrow().has_node(owner.node_id());
        let is_there = is_there && !self.shared.status.borrow().missing.contains(owner.node_id());
        is_there.then(|| owner.node_id().to_owned())
    }

    async fn load(&self, call: PeerCall) -> CacheResult<PeerValue> {
        let nodes = self.shared.membership.nodes();
        let address = nodes.get(&call.node_id).and_then(|node| node.address());
        let address: Option<SocketAddr> = address.and_then(|address| address.parse().ok());
        let unknown = || CacheError::Backend(format!("the node `{}` has left the cluster", call.node_id));
        let address = address.ok_or_else(unknown)?;
        let question = Question {
            function: call.function.to_owned(),
            version: call.version,
            arguments: call.arguments,
            // Rule 7 of the protocol: read after the load is registered in the cache, which the caller has
            // done.
            position: self.shared.gate.position(),
            timeout: call.timeout,
        };
        let body = Bytes::from(postcard::to_vec(&question).expect("a vector accepts any number of bytes"));
        let (client, places) = (self.client.clone(), Arc::clone(&self.places));
        let limit = call.timeout.saturating_add(ON_THE_WAY);
        let (mut directory, node_id) = (self.directory.clone(), call.node_id.clone());
        let mut status = self.shared.status.subscribe();
        // In a task of its own, because the caller may run on another executor.
        let asked = self.runtime.spawn(async move {
            let busy =
                |_| Failure::Unreachable("too many calls of this node wait for their owners".to_owned());
            let _place = timeout(TURN, places.acquire()).await.map_err(busy)?;
            tokio::select! {
                answer = client.post(address, Some(&node_id), LOAD, body, limit) => answer,
                _ = status.wait_for(|status| status.missing.contains(&node_id)) => {
                    Err(Failure::Unreachable("it does not answer the leader".to_owned()))
                }
                _ = directory.wait_for(|directory| !directory.has_node(&node_id)) => {
                    Err(Failure::Unreachable("it seems to be dead".to_owned()))
                }
            }
        });
        let answer = match asked.await {
            Ok(answer) => answer.map_err(|failure| {
                CacheError::Backend(format!(
                    "the owner `{}` did not return the value: {failure}",
                    call.node_id
                ))
            })?,
            Err(error) => return Err(CacheError::caused_by("the request to the owner was ended", error)),
        };
        let (answer, rest) = postcard::take_from_bytes::<Answer>(&answer)
            .map_err(|error| CacheError::caused_by("the answer of the owner could not be read", error))?;
        Ok(PeerValue::new(answer.value, answer.fingerprint, answer.age)
            .with_dependencies(Bytes::copy_from_slice(rest)))
    }
}

/// The side that answers.
pub(super) struct Answering {
    functions: Mutex<Option<Arc<dyn PeerFunctions>>>,
    running: Semaphore,
    /// The runtime of the application, in which its functions run.
    application: Handle,
}

impl fmt::Debug for Answering {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Answering").finish_non_exhaustive()
    }
}

impl Answering {
    pub(super) fn new(application: Handle) -> Self {
        Self { functions: Mutex::default(), running: Semaphore::new(RUNNING), application }
    }

    /// The functions that this node runs for others.
    pub(super) fn names(&self) -> BTreeSet<String> {
        let functions = self.functions.lock().unwrap_or_else(PoisonError::into_inner).clone();
        functions.map_or_else(BTreeSet::new, |functions| functions.names())
    }

    pub(super) fn set_functions(&self, functions: Arc<dyn PeerFunctions>) {
        *self.functions.lock().unwrap_or_else(PoisonError::into_inner) = Some(functions);
    }

    /// Runs a call for another node, or returns the cached value.
    pub(super) async fn answer(&self, shared: &Shared, body: &[u8]) -> Result<Bytes, (StatusCode, String)> {
        let question: Question = postcard::from_bytes(body)
            .map_err(|error| (StatusCode::BAD_REQUEST, format!("this is not a call: {error:?}")))?;
        let Ok(_place) = self.running.try_acquire() else {
            return Err((StatusCode::SERVICE_UNAVAILABLE, "this node runs too many calls".to_owned()));
        };
        let functions = self.functions.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let Some(functions) = functions else {
            let reason = "this node runs no functions for others, because it has no runtime yet";
            return Err((StatusCode::NOT_FOUND, reason.to_owned()));
        };
        // The requesting node may have received the latest invalidation a moment earlier.
        let mut status = shared.status.subscribe();
        let _ = timeout(CATCH_UP, status.wait_for(|status| status.position >= question.position)).await;
        // Rule 7 of the protocol. The look-up checks the lease again.
        if !shared.gate.may_answer(question.position, clock::now()) {
            let reason = "this node may not use its cache now, or is behind the node that asks";
            return Err((StatusCode::CONFLICT, reason.to_owned()));
        }
        let (function, version, arguments) =
            (question.function.clone(), question.version, question.arguments);
        // Dropping the set cancels the call.
        let mut calls = JoinSet::new();
        calls
            .spawn_on(async move { functions.call(&function, version, &arguments).await }, &self.application);
        let call = async {
            let ended = calls.join_next().await.expect("the set has one task");
            ended.unwrap_or_else(|error| Err(CacheError::caused_by("the function did not return", error)))
        };
        let value = match timeout(question.timeout, call).await {
            Ok(Ok(value)) => value,
            Ok(Err(error)) => {
                let status = match error.kind() {
                    ErrorKind::NoLoader => StatusCode::NOT_FOUND,
                    ErrorKind::Decode => StatusCode::BAD_REQUEST,
                    _ => StatusCode::INTERNAL_SERVER_ERROR,
                };
                return Err((status, error.to_string()));
            }
            Err(_) => {
                let reason = format!("`{}` took longer than {:?}", question.function, question.timeout);
                return Err((StatusCode::GATEWAY_TIMEOUT, reason));
            }
        };
        let answer =
            Answer { value: value.value().clone(), fingerprint: value.fingerprint(), age: value.age() };
        let mut body = postcard::to_vec(&answer).expect("a vector accepts any number of bytes");
        body.extend_from_slice(value.dependencies());
        Ok(body.into())
    }
}

#[cfg(test)]
mod tests {
    use hydracache_runtime::ClusterMembership;

    use super::super::shared::StaleAnswers;
    use super::*;
    use crate::core::{ProcessId, ReadGate};

    /// Returns the same value for every call.
    struct Constant;

    #[async_trait]
    impl PeerFunctions for Constant {
        fn names(&self) -> BTreeSet<String> {
            BTreeSet::new()
        }

        async fn call(&self, _: &str, _: u32, _: &[u8]) -> CacheResult<PeerValue> {
            Ok(PeerValue::new(Bytes::from_static(b"value"), 0, Duration::ZERO))
        }
    }

    #[tokio::test]
    async fn a_node_answers_only_with_a_lease_and_if_it_is_not_behind() {
        let shared = Shared {
            leader_contact: Arc::default(),
            node_id: "a".to_owned(),
            process: ProcessId(1),
            gate: ReadGate::default(),
            stale: StaleAnswers::new(Duration::MAX),
            membership: ClusterMembership::new("orders"),
            subscriptions: Arc::default(),
            registry: watch::Sender::default(),
            status: watch::Sender::default(),
            said: watch::Sender::default(),
        };
        let answering = Answering::new(Handle::current());
        answering.set_functions(Arc::new(Constant));
        let ask = async |position| {
            let question = Question {
                function: "f".to_owned(),
                version: 0,
                arguments: Bytes::new(),
                position,
                timeout: Duration::from_secs(60),
            };
            let answer = answering.answer(&shared, &postcard::to_vec(&question).unwrap()).await;
            answer.map(drop).map_err(|(status, _)| status)
        };
        assert_eq!(
            ask(0).await,
            Err(StatusCode::CONFLICT),
            "without a lease, whatever its own caches may do"
        );
        shared.gate.set_lease(clock::now() + Duration::from_secs(600));
        assert_eq!(ask(0).await, Ok(()));
        assert_eq!(ask(5).await, Err(StatusCode::CONFLICT), "the other node knows a later invalidation");
        shared.gate.begin(5);
        assert_eq!(ask(5).await, Err(StatusCode::CONFLICT), "it is not applied yet");
        shared.gate.finish(5);
        assert_eq!(ask(5).await, Ok(()));
    }
}
