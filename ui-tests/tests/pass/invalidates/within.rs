//! `within` with each kind of duration, target and function.

#![deny(warnings)]

use std::time::Duration;

use hydracache::writes::CommitList;
use hydracache::{cached, cached_impl, invalidates};

struct Post {
    id: u64,
}

#[cached(tags = ["lagging:{id}"])]
fn score(id: u64) -> u64 {
    id
}

#[invalidates(score(id), all(score), tags = ["lagging:{id}"], within = "10s")]
async fn literal(id: u64) -> Result<u64, String> {
    Ok(id)
}

#[invalidates(score(id), within = "0s")]
async fn at_once(id: u64) -> u64 {
    id
}

#[invalidates(score(id), within = Duration::from_secs(name.len() as u64))]
async fn of_a_consumed_argument(id: u64, name: String) -> (u64, String) {
    (id, name)
}

#[invalidates(all(score), within = lag)]
fn blocking(lag: Duration) -> Duration {
    lag
}

#[invalidates(score(id), within = "10s", at = commit(tx))]
async fn at_commit(tx: &mut CommitList, id: u64) -> Result<u64, String> {
    Ok(id + tx.len() as u64)
}

#[invalidates(for id in ids { score(*id), tags = ["lagging:{id}"] }, within = "10s")]
async fn in_a_loop(ids: &[u64]) -> usize {
    ids.len()
}

#[invalidates(score(*result), tags = ["lagging:{result}"], new_row, within = "10s")]
async fn inserts() -> Result<u64, String> {
    Ok(1)
}

#[invalidates(score(post.id), within = Duration::from_secs(post.id))]
async fn changes(post: &mut Post) {
    post.id += 1;
}

#[invalidates(score(id), within = Duration::from_secs(id))]
fn returns_a_future(id: u64) -> impl Future<Output = u64> + Send {
    async move { id }
}

#[invalidates(tags = ["lagging"], within = "1m")]
#[invalidates(tags = ["lagging:{id}"], within = "10s")]
#[invalidates(score(id), unconfirmed = "fail")]
async fn stacked(id: u64) -> Result<u64, Box<dyn std::error::Error + Send + Sync>> {
    Ok(id)
}

struct Board {
    lag: Duration,
}

#[cached_impl(name = "lagging_board")]
impl Board {
    #[cached(receiver = skip)]
    async fn rank(&self, id: u64) -> u64 {
        id + self.lag.as_secs()
    }

    #[invalidates(Self::rank(id), within = self.lag)]
    async fn vote(&mut self, id: u64) {
        self.lag += Duration::from_secs(id);
    }
}

fn is_send<T: Send>(value: T) -> T {
    value
}

#[hydracache::test]
async fn runs() {
    score(1);
    at_once(1).await;
    assert_eq!(score::peek(1), None);

    let lag = Duration::from_secs(10);
    assert_eq!(is_send(literal(1)).await, Ok(1));
    assert_eq!(is_send(of_a_consumed_argument(1, "a".to_owned())).await.1, "a");
    assert_eq!(blocking(lag), lag);
    let mut tx = CommitList::default();
    is_send(at_commit(&mut tx, 1)).await.unwrap();
    tx.commit().await.unwrap();
    assert_eq!(is_send(in_a_loop(&[1, 2])).await, 2);
    assert_eq!(is_send(inserts()).await, Ok(1));
    is_send(changes(&mut Post { id: 1 })).await;
    assert_eq!(returns_a_future(1).await, 1);
    assert_eq!(is_send(stacked(1)).await.unwrap(), 1);
    let mut board = Board { lag };
    is_send(board.vote(1)).await;
    assert_eq!(board.rank(1).await, 12);
}
