//! The routes that show the values of a member to others.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use axum::Router;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use hydracache_runtime::{CacheResult, ClusterGeneration};
use tokio::sync::OnceCell;

use super::access::{Access, HttpTransportAuth, HttpWireCompatibility};
use super::owner_load::{OwnerLoadDescriptor, OwnerLoadRegistry};
use super::store::PeerFetchStore;
use super::wire::{FETCH, LOAD, Question};
use crate::transport::http::{MAX_BODY, Refusal, read_body};

/// A load that several requests share.
type Load = OnceCell<CacheResult<Option<Bytes>>>;

/// Shows the values of a member to others, as routes for a program with axum.
///
/// ```
/// # mod hydracache { pub use {hydracache_runtime as cluster, hydracache_runtime::*}; }
/// use std::sync::Arc;
///
/// use hydracache_cluster::http::{AxumPeerFetchService, HttpTransportAuth};
/// use hydracache::HydraCache;
/// use hydracache::cluster::ClusterGeneration;
///
/// let cache = Arc::new(HydraCache::local().build());
/// let routes = AxumPeerFetchService::new("member-a", ClusterGeneration::new(1), cache)
///     .with_auth(HttpTransportAuth::bearer("a long random token"))
///     .routes();
/// let app = axum::Router::<()>::new().merge(routes);
/// # drop(app);
/// ```
#[derive(Debug)]
#[must_use = "call `routes` to use the service"]
pub struct AxumPeerFetchService {
    member: String,
    generation: ClusterGeneration,
    store: Arc<dyn PeerFetchStore>,
    access: Access,
    loaders: OwnerLoadRegistry,
    /// The running loads by their keys.
    loads: Mutex<HashMap<String, Arc<Load>>>,
}

impl AxumPeerFetchService {
    /// A service for the member with this node id and generation. Requests for another one are refused.
    pub fn new(
        member: impl Into<String>,
        generation: ClusterGeneration,
        store: Arc<impl PeerFetchStore>,
    ) -> Self {
        Self {
            member: member.into(),
            generation,
            store,
            access: Access::default(),
            loaders: OwnerLoadRegistry::new(),
            loads: Mutex::default(),
        }
    }

    /// Sets the secret that requests must contain (default: none).
    pub fn with_auth(mut self, auth: HttpTransportAuth) -> Self {
        self.access.auth = auth;
        self
    }

    /// Sets which versions of the wire format are accepted.
    pub fn with_wire_compatibility(mut self, wire: HttpWireCompatibility) -> Self {
        self.access.wire = wire;
        self
    }

    /// Sets the functions that others can let this member run (default: none).
    pub fn with_owner_loads(mut self, loaders: OwnerLoadRegistry) -> Self {
        self.loaders = loaders;
        self
    }

    /// The routes `/cluster/peer-fetch` and `/cluster/owner-load`. Without a secret, every program that can
    /// connect can read all values of the store.
    pub fn routes(self) -> Router {
        Router::new()
            .route(FETCH, post(fetch))
            .route(LOAD, post(load))
            .layer(DefaultBodyLimit::max(MAX_BODY))
            .with_state(Arc::new(self))
    }

    fn admit(&self, headers: &HeaderMap, body: &[u8]) -> Result<Question, Refusal> {
        self.access.check(headers)?;
        let question: Question = read_body(body)?;
        let Self { member, generation, .. } = self;
        if question.member != *member {
            let reason = format!("this is the member `{member}`, not `{}`", question.member);
            return Err((StatusCode::CONFLICT, reason));
        }
        if question.generation.is_some_and(|wanted| wanted != *generation) {
            let reason = format!("this is generation {generation} of the member `{member}`");
            return Err((StatusCode::CONFLICT, reason));
        }
        Ok(question)
    }

    fn loads(&self) -> MutexGuard<'_, HashMap<String, Arc<Load>>> {
        self.loads.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Loads a value. Requests for one key share a load, unless it has begun before they arrived: an
    /// invalidation may have returned in between.
    async fn load(
        &self,
        key: &str,
        load: &OwnerLoadDescriptor,
    ) -> Result<CacheResult<Option<Bytes>>, Refusal> {
        let earlier = self.loads().get(key).cloned();
        if let Some(earlier) = earlier {
            let (loaded, is_own) = self.join(key, &earlier, load).await?;
            if is_own {
                return Ok(loaded);
            }
            // The store keeps the value only if nothing has invalidated it.
            match self.store.get(key).await {
                Ok(None) => {}
                found => return Ok(found),
            }
        }
        let shared = Arc::clone(self.loads().entry(key.to_owned()).or_default());
        Ok(self.join(key, &shared, load).await?.0)
    }

    /// Waits for a load, or runs it if nobody does. Returns whether it was run here.
    async fn join(
        &self,
        key: &str,
        shared: &Arc<Load>,
        load: &OwnerLoadDescriptor,
    ) -> Result<(CacheResult<Option<Bytes>>, bool), Refusal> {
        let loading =
            self.loaders.begin(key, load.clone()).map_err(|reason| (StatusCode::NOT_FOUND, reason))?;
        let mut is_own = false;
        let run = || {
            is_own = true;
            self.store.load(key, loading)
        };
        let loaded = shared.get_or_init(run).await.clone();
        let mut loads = self.loads();
        if loads.get(key).is_some_and(|known| Arc::ptr_eq(known, shared)) {
            loads.remove(key);
        }
        Ok((loaded, is_own))
    }
}

type Service = State<Arc<AxumPeerFetchService>>;

async fn fetch(State(service): Service, headers: HeaderMap, body: Bytes) -> Result<Response, Refusal> {
    let question = service.admit(&headers, &body)?;
    answer(service.store.get(&question.key).await)
}

async fn load(State(service): Service, headers: HeaderMap, body: Bytes) -> Result<Response, Refusal> {
    let question = service.admit(&headers, &body)?;
    let found = service.store.get(&question.key).await;
    match (question.load, found) {
        (Some(load), Ok(None)) => answer(service.load(&question.key, &load).await?),
        (_, found) => answer(found),
    }
}

fn answer(value: CacheResult<Option<Bytes>>) -> Result<Response, Refusal> {
    match value {
        Ok(Some(value)) => Ok(value.into_response()),
        Ok(None) => Ok(StatusCode::NO_CONTENT.into_response()),
        Err(error) => Err((StatusCode::INTERNAL_SERVER_ERROR, error.to_string())),
    }
}
