//! The cure that the error about `#[async_trait]` names.

use async_trait::async_trait;
use hydracache::cached_impl;

#[async_trait]
trait Users {
    async fn get(&self, id: u64) -> u64;
}

struct Repo;

#[cached_impl]
#[async_trait]
impl Users for Repo {
    #[cached(receiver = skip)]
    async fn get(&self, id: u64) -> u64 {
        id
    }
}
