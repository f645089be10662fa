//! Loads that the owner of a key runs for the whole cluster.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;

use crate::base::error::CacheResult;

/// Calls annotated functions at the nodes that own their keys, so that the whole cluster shares one load.
///
/// A [`ClusterControlPlane`](crate::ClusterControlPlane) returns it from
/// [`loads`](crate::ClusterControlPlane::loads). A cache asks it after a miss of a function with `loader`.
/// The owner runs the function through its [`PeerFunctions`].
///
/// # Rules
///
/// The result must not be older than any invalidation that was final when `load` was called, or that this
/// node had applied then. Otherwise the cache would keep a value that it has already invalidated.
#[async_trait]
pub trait ClusterLoads: fmt::Debug + Send + Sync + 'static {
    /// The node id of the owner of `key`, if that is another node which can run `function`. `None` sends the
    /// call to its own loader. Must not block.
    fn owner(&self, key: &str, function: &str) -> Option<String>;

    /// Asks a node for the result of a call. The node returns its cached value, or runs the function.
    ///
    /// The future is polled on any executor, also outside of tokio. It may be dropped early.
    ///
    /// # Errors
    ///
    /// After any error, the call runs its own loader. So callers get the errors of the function in their own
    /// type.
    async fn load(&self, call: PeerCall) -> CacheResult<PeerValue>;
}

/// The annotated functions that this process can run for other nodes.
///
/// A control plane gets them with [`ClusterControlPlane::serve`](crate::ClusterControlPlane::serve).
#[async_trait]
pub trait PeerFunctions: Send + Sync + 'static {
    /// The names of the functions.
    fn names(&self) -> BTreeSet<String>;

    /// Calls a function for another node. It returns the cached value, or shares one load with other callers.
    /// It never asks another node itself, so requests cannot loop.
    ///
    /// # Errors
    ///
    /// [`NoLoader`](crate::ErrorKind::NoLoader) for an unknown name or version, or for another build,
    /// [`Decode`](crate::ErrorKind::Decode) for wrong arguments, and the errors of the function.
    async fn call(&self, function: &str, version: u32, arguments: &[u8]) -> CacheResult<PeerValue>;
}

/// A call of an annotated function that another node should run.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct PeerCall {
    /// The node to ask.
    pub node_id: String,
    /// The key of the call.
    pub key: String,
    /// The name of the function.
    pub function: &'static str,
    /// The version of the function. For a function without one, it stands for the build that asks. Pass it to
    /// [`PeerFunctions::call`] as it is.
    pub version: u32,
    /// The serialized arguments, without those that are not part of the key.
    pub arguments: Bytes,
    /// How long the caller waits.
    pub timeout: Duration,
}

impl PeerCall {
    pub(crate) fn new(
        node_id: String,
        key: &str,
        function: &'static str,
        version: u32,
        arguments: Bytes,
    ) -> Self {
        Self { node_id, key: key.to_owned(), function, version, arguments, timeout: Duration::ZERO }
    }
}

/// The result of a call that another node has run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerValue {
    value: Bytes,
    fingerprint: u64,
    age: Duration,
    dependencies: Bytes,
}

impl PeerValue {
    /// The parts of a value, as they were received from another node.
    pub fn new(value: Bytes, fingerprint: u64, age: Duration) -> Self {
        Self { value, fingerprint, age, dependencies: Bytes::new() }
    }

    /// Adds the [`dependencies`](Self::dependencies) that were received with the value.
    #[must_use]
    pub fn with_dependencies(self, dependencies: Bytes) -> Self {
        Self { dependencies, ..self }
    }

    /// Names the cached values that this one was made of. A transport passes the bytes on as they are.
    /// Without them, the invalidation of such a value does not reach the copy of the node that asked.
    pub fn dependencies(&self) -> &Bytes {
        &self.dependencies
    }

    /// The [`fingerprint`](Self::fingerprint) of the value of a key.
    pub(crate) fn fingerprint_of(key: &str) -> u64 {
        xxhash_rust::xxh3::xxh3_64(key.as_bytes())
    }

    /// The value, as [`get_encoded`](crate::HydraCache::get_encoded) returns it.
    pub fn value(&self) -> &Bytes {
        &self.value
    }

    /// The value with its header, as [`HydraCache::put_encoded`](crate::HydraCache::put_encoded) takes it.
    pub fn to_encoded(&self) -> Bytes {
        self.value.clone()
    }

    /// Identifies the key that the owner has computed from the arguments. If that is not the key of the call,
    /// the arguments have not arrived whole, and the value is not used.
    pub fn fingerprint(&self) -> u64 {
        self.fingerprint
    }

    /// The time since the load of the value began. It counts towards the time to live.
    pub fn age(&self) -> Duration {
        self.age
    }
}
