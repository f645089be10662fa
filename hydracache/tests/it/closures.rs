//! Closures of the value that also use arguments.

use std::collections::HashMap;
use std::time::Duration;

use hydracache::{Runtime, Source, cached, cached_impl};

/// Asserts that each tag, and only a tag, invalidates the entry. `call` returns whether it was a hit.
async fn assert_tags(tags: &[&str], call: impl AsyncFn() -> bool) {
    call().await;
    for tag in tags {
        assert!(call().await, "before {tag}");
        Runtime::current().default_cache().invalidate_tag(tag).await.unwrap();
        assert!(!call().await, "after {tag}");
    }
}

#[cached(tags = |post| ["posts", "slug:{slug}", "follows:{viewer}:{post.0}", format!("words:{}", post.1)])]
async fn post(viewer: &str, slug: String) -> (u32, usize) {
    (7, slug.into_bytes().len())
}

#[hydracache::test]
async fn a_list_mixes_arguments_and_the_value() {
    let call = async || post::fetch("a:b", "hi".to_owned()).await.source == Source::Hit;
    assert_tags(&["posts", "slug:hi", "follows:a%3Ab:7", "words:2"], call).await;
}

#[cached(
    tags = |ids| ids.iter().map(|id| format!("likes:{viewer}:{id}")),
    unless = |ids| ids.len() < fewest,
    ttl = |_| Duration::from_secs(fewest as u64 * 600)
)]
async fn feed(viewer: &str, fewest: usize) -> Vec<u32> {
    vec![1, 2]
}

#[hydracache::test]
async fn any_closure_can_use_arguments() {
    assert_tags(&["likes:ada:1", "likes:ada:2"], async || feed::fetch("ada", 2).await.source == Source::Hit)
        .await;
    feed("ada", 3).await;
    assert_eq!(feed::peek("ada", 3), None);

    feed::put("bob", 1, vec![9]).await.unwrap();
    assert_tags(&["likes:bob:9"], async || feed("bob", 1).await == [9]).await;
}

#[derive(Clone)]
struct Shop {
    tenant: u32,
}

#[cached_impl(receiver = self.tenant)]
impl Shop {
    #[cached(
        ttl = "1h",
        refresh_ahead = "1m",
        tags = |id| ["shop:{self.tenant}", "a:{self.tenant}:{id}", format!("b:{}:{id}", self.tenant)]
    )]
    async fn best(&self) -> u32 {
        5
    }
}

#[hydracache::test]
async fn a_closure_can_use_the_receiver() {
    let call = async || Shop::best_cache().fetch(&Shop { tenant: 3 }).await.source == Source::Hit;
    assert_tags(&["shop:3", "a:3:5", "b:3:5"], call).await;
}

#[cached(bulk = ids, tags = |square| ["a:{ids}:{square}", format!("b:{ids}:{square}")])]
async fn squares(ids: &[u32]) -> HashMap<u32, u32> {
    ids.iter().map(|id| (*id, id * id)).collect()
}

#[hydracache::test]
async fn each_key_of_a_bulk_call_has_its_own_tags() {
    let call = async || {
        let is_cached = squares::peek(&3).is_some();
        squares(&[2, 3]).await;
        is_cached
    };
    assert_tags(&["a:3:9", "b:3:9"], call).await;
}
