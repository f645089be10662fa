//! A future that is `Send` without the attribute is `Send` with it, even if its error is not.

use std::collections::HashMap;
use std::error::Error;

use hydracache::{cached, cached_impl};

use crate::support::{pause, runtime};

async fn query(id: u64) -> Result<u64, Box<dyn Error>> {
    pause(1).await;
    if id == 0 { Err("no row".into()) } else { Ok(id) }
}

#[cached]
async fn plain(id: u64) -> Result<u64, Box<dyn Error>> {
    query(id).await
}

#[cached(ttl = "1m", refresh_ahead = "10s", stale_while_revalidate = "1m", stale_on_error = "1h")]
async fn refreshed(id: u64) -> Result<u64, Box<dyn Error>> {
    query(id).await
}

#[cached(bulk = ids)]
async fn bulk(ids: &[u64]) -> Result<HashMap<u64, u64>, Box<dyn Error>> {
    query(ids[0]).await.map(|row| HashMap::from([(ids[0], row)]))
}

#[cached(bulk = ids, batch, ttl = "1m", refresh_ahead = "10s", stale_on_error = "1h")]
async fn merged(ids: &[u64]) -> Result<HashMap<u64, u64>, Box<dyn Error>> {
    query(ids[0]).await.map(|row| HashMap::from([(ids[0], row)]))
}

#[cached(bulk = ids, by = |row| *row)]
async fn listed(ids: &[u64]) -> Result<Vec<u64>, Box<dyn Error>> {
    query(ids[0]).await.map(|row| vec![row; 2])
}

#[cached(bulk = ids, by = |row| *row, batch)]
async fn merged_list(ids: &[u64]) -> Result<Vec<u64>, Box<dyn Error>> {
    listed(ids).await
}

struct Repository;

#[cached_impl(receiver = skip)]
impl Repository {
    #[cached]
    async fn method(&self, id: u64) -> Result<u64, Box<dyn Error>> {
        query(id).await
    }
}

#[tokio::test]
async fn calls_with_a_boxed_error_can_be_spawned() {
    for (id, expected) in [(0, None), (1, Some(1))] {
        let task = tokio::spawn(runtime().0.scope(async move {
            let plain = plain(id).await.ok();
            let refreshed = refreshed(id).await.ok();
            let bulk = bulk(&[id]).await.ok().map(|rows| rows[&id]);
            let merged = merged::one(id).await.ok().flatten();
            let listed = merged_list::one(id).await.ok().flatten();
            [plain, refreshed, bulk, merged, listed, Repository.method(id).await.ok()]
        }));
        assert_eq!(task.await.unwrap(), [expected; 6]);
    }
}
