//! The values of all cases, and their caches.

use std::hash::Hash;
use std::time::Duration;

use hydracache::{HydraCache, HydraCacheEntity, Runtime};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Row {
    pub(crate) id: u64,
    name: String,
    email: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "user", collection = "users")]
pub(crate) struct User {
    #[hydracache(id)]
    id: u64,
    name: String,
    email: String,
}

pub(crate) fn row(id: u64) -> Row {
    Row { id, name: "Ada Lovelace".into(), email: "ada@example.com".into() }
}

pub(crate) fn user(id: u64) -> User {
    User { id, name: "Ada Lovelace".into(), email: "ada@example.com".into() }
}

/// Sets the size of the default cache.
pub(crate) fn install(entries: u64) {
    let runtime = Runtime::builder().cache(HydraCache::local().max_capacity(entries));
    runtime.install().expect("each case runs in a process of its own");
}

pub(crate) fn moka<K, V>(entries: u64) -> moka::future::Cache<K, V>
where
    K: Hash + Eq + Send + Sync + 'static,
    V: Clone + Send + Sync + 'static,
{
    moka::future::Cache::builder().max_capacity(entries).time_to_live(Duration::from_secs(3600)).build()
}
