//! A function can call itself. If it is async, it needs a `Box`.

#![deny(warnings)]

use std::borrow::Cow;
use std::pin::Pin;
use std::sync::Arc;

use hydracache::{cached, cached_impl};

#[cached]
fn fibonacci(n: u64) -> u64 {
    if n < 2 { n } else { fibonacci(n - 1) + fibonacci(n - 2) }
}

#[cached]
async fn boxed(n: u64) -> Result<u64, String> {
    if n < 2 {
        return Ok(n);
    }
    Ok(Box::pin(boxed(n - 1)).await? + Box::pin(boxed(n - 2)).await?)
}

#[cached(skip(seen))]
async fn borrowing(seen: &str, n: u64) -> u64 {
    if n == 0 { seen.len() as u64 } else { Box::pin(borrowing(seen, n - 1)).await + 1 }
}

#[cached]
async fn by_handle(n: u64) -> u64 {
    if n == 0 { 0 } else { Box::pin(by_handle::refresh(n - 1)).await + 1 }
}

/// The variable hides the function, so the call needs a path.
#[cached]
async fn category(id: u64) -> u64 {
    let category: Option<u64> = id.checked_sub(1);
    match category {
        Some(parent) => 1 + Box::pin(crate::recursion::category(parent)).await,
        None => 0,
    }
}

async fn earlier_posts(id: u64) -> Vec<u64> {
    if id == 0 { Vec::new() } else { Box::pin(thread(id - 1)).await }
}

#[cached]
async fn thread(id: u64) -> Vec<u64> {
    [earlier_posts(id).await, vec![id]].concat()
}

#[cached]
fn letters(text: Cow<str>) -> Pin<Box<dyn Future<Output = usize> + Send + '_>> {
    Box::pin(async move { if text.is_empty() { 0 } else { 1 + letters(text[1..].into()).await } })
}

struct Tree;

#[cached_impl(receiver = skip)]
impl Tree {
    #[cached]
    async fn level(self: Arc<Self>, id: u64) -> u64 {
        if id == 0 { 0 } else { Box::pin(self.clone().level(id - 1)).await + 1 }
    }

    #[cached]
    async fn depth(self: Arc<Self>, id: u64) -> u64 {
        if id == 0 { 0 } else { Box::pin(Arc::clone(&self).depth(id - 1)).await + 1 }
    }
}

#[hydracache::test]
async fn runs() {
    assert_eq!((category(3).await, thread(2).await, letters("ida".into()).await), (3, vec![0, 1, 2], 3));
    assert_eq!((Arc::new(Tree).level(3).await, Arc::new(Tree).depth(3).await), (3, 3));
    assert_eq!(by_handle(3).await, 3);
    assert_eq!((fibonacci(50), fibonacci::stats().loads), (12_586_269_025, 51));
    assert_eq!((boxed(50).await, boxed::stats().loads), (Ok(12_586_269_025), 51));
    assert_eq!((borrowing("ab", 5).await, borrowing("ab", 5).await, borrowing::stats().loads), (7, 7, 6));
}
