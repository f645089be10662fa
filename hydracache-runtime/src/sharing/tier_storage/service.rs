//! Services of tower as second tiers, and middleware around a tier.

use std::fmt;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use tower_layer::Layer;
use tower_service::Service;

use super::{DEFAULT_MAX_TTL, NearCopies, OpenWrites, StoredValues, Tier, TierRead, TierSize};
use crate::base::error::{CacheResult, Error};
use crate::base::sync::{Arc, PlainMutex};
use crate::lease::Marker;
use crate::problem::{Finding, Problem, ProblemKind};
use crate::sharing::bus::LoginCheck;

/// A call of a [`Tier`], as a service receives it. The variants are the methods of the trait.
#[derive(Debug, Clone)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the fields are the arguments of the methods")]
pub enum TierRequest {
    /// [`Tier::read`]. The answer is [`TierResponse::Read`].
    Read { value: Option<String>, markers: Vec<String> },
    /// [`Tier::create`]. The answer is [`TierResponse::Read`].
    Create { markers: Vec<String>, ttl: Duration },
    /// [`Tier::change`]. The answer is [`TierResponse::Changed`].
    Change { markers: Vec<String>, ttl: Duration },
    /// [`Tier::replace`]. The answer is [`TierResponse::Replaced`].
    Replace { name: String, expected: Bytes, new: Option<(Bytes, Duration)> },
    /// [`Tier::change_from`]. Only [`ServiceTier::layered`] sends it.
    ChangeFrom { marker: String, expected: Marker, ttl: Duration },
}

/// The answer to a [`TierRequest`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum TierResponse {
    /// A value and markers.
    Read(TierRead),
    /// The markers have new values.
    Changed,
    /// Whether the value was replaced.
    Replaced(bool),
    /// The answer to [`TierRequest::ChangeFrom`].
    ChangedFrom(Option<Marker>),
}

/// A tier as a service, which layers wrap. See [`ServiceTier::layered`].
#[derive(Debug, Clone)]
pub struct TierService(Arc<dyn Tier>);

impl Service<TierRequest> for TierService {
    type Response = TierResponse;
    type Error = Error;
    type Future = Pin<Box<dyn Future<Output = CacheResult<TierResponse>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<CacheResult<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: TierRequest) -> Self::Future {
        let tier = Arc::clone(&self.0);
        Box::pin(async move {
            Ok(match request {
                TierRequest::Read { value, markers } => {
                    TierResponse::Read(tier.read(value.as_deref(), &markers).await?)
                }
                TierRequest::Create { markers, ttl } => TierResponse::Read(tier.create(&markers, ttl).await?),
                TierRequest::Change { markers, ttl } => {
                    tier.change(&markers, ttl).await?;
                    TierResponse::Changed
                }
                TierRequest::ChangeFrom { marker, expected, ttl } => {
                    TierResponse::ChangedFrom(tier.change_from(&marker, expected, ttl).await?)
                }
                TierRequest::Replace { name, expected, new } => {
                    TierResponse::Replaced(tier.replace(&name, &expected, new).await?)
                }
            })
        })
    }
}

/// A second tier that is a service of tower: one of your own, or a tier with middleware around it.
///
/// The cache calls clones of the service. Put one that is not `Clone` into tower's `Buffer`.
///
/// A layer may repeat a call that has failed. If a repeated `Replace` has taken effect before, the value
/// counts as not stored, which costs a load later. The cache also limits each call itself, see
/// [`tier_timeout`](crate::LocalBuilder::tier_timeout), and no longer calls a tier that has failed several
/// times.
pub struct ServiceTier<S> {
    service: PlainMutex<S>,
    /// The tier behind the layers. It reports changes to the memory.
    tier: Option<Arc<dyn Tier>>,
}

impl<S> ServiceTier<S> {
    /// Uses a service as the second tier. It must keep the rules of [`Tier`].
    ///
    /// The service reports no changes, so copies in memory are used for one
    /// [`near_lease`](crate::LocalBuilder::near_lease).
    pub fn new(service: S) -> Self {
        Self { service: PlainMutex::new(service), tier: None }
    }

    /// Puts layers around a tier, for example one of tower's `ServiceBuilder` with a limit, retries and
    /// metrics. Layers may need a runtime, so the result is never [local](Tier::is_local).
    pub fn layered(tier: impl Tier, layer: impl Layer<TierService, Service = S>) -> Self {
        let tier: Arc<dyn Tier> = Arc::new(tier);
        let service = layer.layer(TierService(Arc::clone(&tier)));
        Self { service: PlainMutex::new(service), tier: Some(tier) }
    }
}

impl<S> fmt::Debug for ServiceTier<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ServiceTier").field("tier", &self.tier).finish_non_exhaustive()
    }
}

impl<S> ServiceTier<S>
where
    S: Service<TierRequest, Response = TierResponse, Error: Into<Box<dyn std::error::Error + Send + Sync>>>
        + Clone,
{
    /// Calls the service as tower demands: waits until it is ready, and then calls that same clone.
    async fn ask(&self, request: TierRequest) -> CacheResult<TierResponse> {
        // The lock is held only for the clone, so calls do not wait for each other.
        let mut service = self.service.lock().clone();
        let answer = match poll_fn(|context| service.poll_ready(context)).await {
            Ok(()) => service.call(request).await,
            Err(error) => Err(error),
        };
        // Layers box the errors of the tier. Those are unboxed again, so that they keep their kind.
        answer.map_err(|error| match error.into().downcast::<Error>() {
            Ok(of_tier) => *of_tier,
            Err(of_layer) => Error::caused_by("the service of the second tier has failed", of_layer),
        })
    }

    async fn ask_to_read(&self, request: TierRequest) -> CacheResult<TierRead> {
        match self.ask(request).await? {
            TierResponse::Read(read) => Ok(read),
            _ => Err(other_answer("Read")),
        }
    }
}

fn other_answer(expected: &str) -> Error {
    Error::Backend(format!(
        "the service of the second tier gave another answer than the expected `TierResponse::{expected}`"
    ))
}

#[async_trait]
impl<S> Tier for ServiceTier<S>
where
    S: Service<
            TierRequest,
            Response = TierResponse,
            Error: Into<Box<dyn std::error::Error + Send + Sync>> + Send,
            Future: Send,
        > + Clone
        + Send
        + 'static,
{
    fn name(&self) -> &str {
        self.tier.as_ref().map_or("service", |tier| tier.name())
    }

    fn place(&self) -> Option<String> {
        self.tier.as_ref()?.place()
    }

    fn check(&self) -> CacheResult<()> {
        self.tier.as_ref().map_or(Ok(()), |tier| tier.check())
    }

    fn start(&self, near: NearCopies) -> CacheResult<()> {
        self.tier.as_ref().map_or(Ok(()), |tier| tier.start(near))
    }

    fn limitations(&self) -> Vec<String> {
        self.tier.as_ref().map_or_default(|tier| tier.limitations())
    }

    fn setup_problems(&self) -> Vec<(ProblemKind, Finding)> {
        self.tier.as_ref().map_or_default(|tier| tier.setup_problems())
    }

    fn check_login(&self) -> Option<LoginCheck> {
        self.tier.as_ref()?.check_login()
    }

    fn problems(&self) -> Vec<Problem> {
        self.tier.as_ref().map_or_default(|tier| tier.problems())
    }

    fn max_ttl(&self) -> Option<Duration> {
        self.tier.as_ref().map_or(Some(DEFAULT_MAX_TTL), |tier| tier.max_ttl())
    }

    fn size(&self) -> Option<TierSize> {
        self.tier.as_ref()?.size()
    }

    async fn sync(&self) -> CacheResult<()> {
        if let Some(tier) = &self.tier { tier.sync().await } else { Ok(()) }
    }

    async fn read(&self, value: Option<&str>, markers: &[String]) -> CacheResult<TierRead> {
        let request = TierRequest::Read { value: value.map(str::to_owned), markers: markers.to_vec() };
        self.ask_to_read(request).await
    }

    async fn create(&self, markers: &[String], ttl: Duration) -> CacheResult<TierRead> {
        self.ask_to_read(TierRequest::Create { markers: markers.to_vec(), ttl }).await
    }

    async fn change(&self, markers: &[String], ttl: Duration) -> CacheResult<()> {
        match self.ask(TierRequest::Change { markers: markers.to_vec(), ttl }).await? {
            TierResponse::Changed => Ok(()),
            _ => Err(other_answer("Changed")),
        }
    }

    /// No `TierRequest` stands for this call, so it goes around the layers, as `sync` does.
    async fn change_at_once(&self, markers: &[String], ttl: Duration) -> CacheResult<()> {
        match &self.tier {
            Some(tier) => tier.change_at_once(markers, ttl).await,
            None => self.change(markers, ttl).await,
        }
    }

    async fn change_from(
        &self,
        marker: &str,
        expected: Marker,
        ttl: Duration,
    ) -> CacheResult<Option<Marker>> {
        let marker = marker.to_owned();
        if self.tier.is_none() {
            // A service of the user need not know this request.
            return self.change(&[marker], ttl).await.map(|()| None);
        }
        match self.ask(TierRequest::ChangeFrom { marker, expected, ttl }).await? {
            TierResponse::ChangedFrom(changed) => Ok(changed),
            _ => Err(other_answer("ChangedFrom")),
        }
    }

    fn hides_keys(&self) -> bool {
        self.tier.as_ref().is_some_and(|tier| tier.hides_keys())
    }

    fn stored_values(&self) -> Option<&dyn StoredValues> {
        self.tier.as_ref()?.stored_values()
    }

    fn open_writes(&self) -> Option<&dyn OpenWrites> {
        self.tier.as_ref()?.open_writes()
    }

    fn concealed(&self, name: &str, marker: Marker) -> Option<(String, Marker)> {
        self.tier.as_ref()?.concealed(name, marker)
    }

    async fn replace(
        &self,
        name: &str,
        expected: &[u8],
        new: Option<(Bytes, Duration)>,
    ) -> CacheResult<bool> {
        let expected = Bytes::copy_from_slice(expected);
        match self.ask(TierRequest::Replace { name: name.to_owned(), expected, new }).await? {
            TierResponse::Replaced(replaced) => Ok(replaced),
            _ => Err(other_answer("Replaced")),
        }
    }
}
