//! Cached queries without a driver: the loaders are closures.

mod errors;
mod invalidation;
mod many;
mod prepared;
mod reads;

use std::io::Error as IoError;

use hydracache_db::{CacheEntity, DbCache, DbQuery};
use hydracache_runtime::{HydraCache, TagSet};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct User {
    id: i64,
    name: String,
    tenant: i64,
}

impl CacheEntity for User {
    type Id = i64;
    const ENTITY: &'static str = "user";
    const COLLECTION: Option<&'static str> = Some("users");

    fn cache_id(&self) -> Option<&i64> {
        Some(&self.id)
    }

    fn cache_tags(&self) -> TagSet {
        TagSet::new().entity("user", self.id).tag("users").tenant(self.tenant)
    }
}

fn ada() -> User {
    User { id: 42, name: "Ada".to_owned(), tenant: 7 }
}

fn db() -> DbCache {
    DbCache::new(HydraCache::local().build(), "db")
}

async fn load(query: DbQuery<u64>) -> u64 {
    query.load(|| async { Ok::<_, IoError>(42) }).await.unwrap()
}

async fn is_cached(db: &DbCache, key: &str) -> bool {
    db.cache().contains_key(format!("{}:{key}", db.namespace())).await
}
