//! A second tier in the memory of a test, whose connections can be interrupted.

use std::collections::HashMap;
use std::future::pending;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;

use crate::base::error::{CacheResult, Error};
use crate::base::platform::Instant;
use crate::lease::{Marker, NearCopies, NearLease};
use crate::sharing::tier_storage::{Names, Tier, TierRead};

/// A [`Tier`] for tests of several caches in one process.
///
/// Clones are connections to the same data: pass one to each cache. Each connection can be interrupted on its
/// own.
///
/// ```
/// # use hydracache_runtime as hydracache;
/// # async fn example() -> hydracache_runtime::CacheResult<()> {
/// use hydracache::testing::InMemoryTier;
/// use hydracache::{CacheOptions, HydraCache};
///
/// let tier = InMemoryTier::new();
/// let [one, other] = [(); 2].map(|()| HydraCache::local().tier(tier.clone()).build());
/// one.put("answer", 42_u8, CacheOptions::new()).await?;
/// other.invalidate_key("answer").await?;
/// assert_eq!(one.get::<u8>("answer").await?, None);
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Default)]
pub struct InMemoryTier {
    data: Arc<Mutex<Data>>,
    connection: Arc<Mutex<Connection>>,
}

#[derive(Debug, Default)]
struct Data {
    values: HashMap<String, (Bytes, Instant)>,
    markers: HashMap<String, (Marker, Instant)>,
    connections: Vec<Arc<Mutex<Connection>>>,
}

#[derive(Debug, Default)]
struct Connection {
    state: State,
    is_silent: bool,
    near: Option<(NearCopies, NearLease)>,
}

#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
enum State {
    #[default]
    Connected,
    Closed,
    Frozen,
}

/// A new connection to the same data.
impl Clone for InMemoryTier {
    fn clone(&self) -> Self {
        Self { data: Arc::clone(&self.data), connection: Arc::default() }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl InMemoryTier {
    /// An empty tier.
    pub fn new() -> Self {
        Self::default()
    }

    /// A second handle of the same connection, to interrupt it after a cache has taken the first.
    #[must_use]
    pub fn same_connection(&self) -> Self {
        Self { data: Arc::clone(&self.data), connection: Arc::clone(&self.connection) }
    }

    /// Makes this connection report no changes, so that copies in memory are used for one lease only. Call it
    /// before a cache takes the connection.
    #[must_use]
    pub fn without_reports(self) -> Self {
        lock(&self.connection).is_silent = true;
        self
    }

    /// Makes all calls of this connection fail. It reports no changes until it is [resumed](Self::resume).
    pub fn disconnect(&self) {
        lock(&self.connection).state = State::Closed;
    }

    /// Makes the calls of this connection wait forever. It reports no changes until it is
    /// [resumed](Self::resume).
    pub fn freeze(&self) {
        lock(&self.connection).state = State::Frozen;
    }

    /// Ends an interruption, as a new connection would: changes in between are not reported.
    pub fn resume(&self) {
        let mut connection = lock(&self.connection);
        connection.state = State::Connected;
        if let Some((near, lease)) = &mut connection.near {
            *lease = near.lease();
        }
    }

    /// Loses all data, as a server that was restarted.
    pub fn lose_everything(&self) {
        let mut data = lock(&self.data);
        data.values.clear();
        data.markers.clear();
    }

    /// The number of values, load locks included.
    pub fn values(&self) -> usize {
        lock(&self.data).values.keys().filter(|name| !Names::is_types(name)).count()
    }

    /// Loses one random value or marker, as a server without enough memory. `random` selects it.
    pub fn evict(&self, random: usize) {
        let mut data = lock(&self.data);
        let names: Vec<String> = data.values.keys().chain(data.markers.keys()).cloned().collect();
        if let Some(name) = names.get(random % names.len().max(1)) {
            data.values.remove(name);
            data.markers.remove(name);
        }
    }

    /// Fails or hangs if the test has interrupted this connection. Otherwise returns its lease, if it has
    /// one.
    async fn connected(&self) -> CacheResult<Option<NearLease>> {
        let (state, lease) = {
            let connection = lock(&self.connection);
            (connection.state, connection.near.as_ref().map(|(_, lease)| lease.clone()))
        };
        match state {
            State::Connected => Ok(lease),
            State::Closed => Err(Error::Backend("the connection of the test is closed")),
            State::Frozen => pending().await,
        }
    }

    /// Gives the markers new values, and reports that to the other connections. Returns the value of each
    /// marker before and after its change.
    async fn change_all(
        &self,
        markers: &[String],
        ttl: Duration,
    ) -> CacheResult<Vec<(Option<Marker>, Marker)>> {
        self.connected().await?;
        let mut changes = Vec::new();
        let connections = {
            let mut data = lock(&self.data);
            for name in markers {
                let after = Marker::changed();
                let replaced = data.markers.insert(name.clone(), (after, Instant::now() + ttl));
                let before = replaced.as_ref().and_then(unexpired).map(|(marker, _)| *marker);
                changes.push((before, after));
            }
            let others = data.connections.iter().filter(|other| !Arc::ptr_eq(other, &self.connection));
            others.cloned().collect::<Vec<_>>()
        };
        // The reports are made without a lock, because an invalidation drops values, which may run any code.
        for connection in connections {
            let near = {
                let connection = lock(&connection);
                match &connection.near {
                    Some((near, _)) if connection.state == State::Connected => Some(near.clone()),
                    _ => None,
                }
            };
            if let Some(near) = near {
                for marker in markers {
                    near.changed(marker);
                }
            }
        }
        Ok(changes)
    }

    fn read_markers(data: &Data, names: &[String]) -> Vec<Option<Marker>> {
        let stored = names.iter().map(|name| data.markers.get(name).and_then(unexpired));
        stored.map(|stored| stored.map(|(marker, _)| *marker)).collect()
    }
}

fn unexpired<T>(stored: &(T, Instant)) -> Option<&(T, Instant)> {
    let (_, end) = stored;
    if Instant::now() < *end { Some(stored) } else { None }
}

#[async_trait]
impl Tier for InMemoryTier {
    fn place(&self) -> Option<String> {
        Some(format!("{:p}", self.data))
    }

    fn start(&self, near: NearCopies) -> CacheResult<()> {
        let mut connection = lock(&self.connection);
        if connection.is_silent {
            return Ok(());
        }
        connection.near = Some((near.clone(), near.lease()));
        drop(connection);
        lock(&self.data).connections.push(Arc::clone(&self.connection));
        Ok(())
    }

    async fn read(&self, value: Option<&str>, markers: &[String]) -> CacheResult<TierRead> {
        let lease = self.connected().await?;
        let renewal = lease.as_ref().map(NearLease::renewal);
        let data = lock(&self.data);
        let value = value.and_then(|name| unexpired(data.values.get(name)?));
        let value = value.map(|(bytes, end)| (bytes.clone(), end.saturating_duration_since(Instant::now())));
        let markers = Self::read_markers(&data, markers);
        if let Some(renewal) = renewal {
            renewal.confirm();
        }
        Ok(TierRead { value, markers, lease })
    }

    async fn create(&self, markers: &[String], ttl: Duration) -> CacheResult<TierRead> {
        self.connected().await?;
        {
            let mut data = lock(&self.data);
            for name in markers {
                if data.markers.get(name).and_then(unexpired).is_none() {
                    data.markers.insert(name.clone(), (Marker::created(), Instant::now() + ttl));
                }
            }
        }
        self.read(None, markers).await
    }

    async fn change(&self, markers: &[String], ttl: Duration) -> CacheResult<()> {
        self.change_all(markers, ttl).await.map(drop)
    }

    async fn change_from(
        &self,
        marker: &str,
        expected: Marker,
        ttl: Duration,
    ) -> CacheResult<Option<Marker>> {
        let (before, after) = self.change_all(&[marker.to_owned()], ttl).await?[0];
        // The marker changes in any case, but the caller learns the new one only if it knew the old one.
        Ok(if before == Some(expected) { Some(after) } else { None })
    }

    async fn replace(
        &self,
        name: &str,
        expected: &[u8],
        new: Option<(Bytes, Duration)>,
    ) -> CacheResult<bool> {
        self.connected().await?;
        let mut data = lock(&self.data);
        let present = data.values.get(name).and_then(unexpired).map(|(bytes, _)| bytes);
        // An empty `expected` asks for a missing value. Any other one is the start of the present value.
        let matches = match present {
            None => expected.is_empty(),
            Some(bytes) => !expected.is_empty() && bytes.starts_with(expected),
        };
        if matches {
            match new {
                Some((bytes, ttl)) => data.values.insert(name.to_owned(), (bytes, Instant::now() + ttl)),
                None => data.values.remove(name),
            };
        }
        Ok(matches)
    }
}
