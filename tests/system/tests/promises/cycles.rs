//! A cycle is reported only if the data has one.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, join};
use hydracache::{ErrorKind, LoadError, cached, invalidates};

use crate::support::{pause, runtime};

/// Each node needs the one before it. A larger batch takes longer.
#[cached(bulk = nodes)]
async fn depths(nodes: &[u64]) -> HashMap<u64, u64> {
    pause(if nodes.len() > 1 { 10 } else { 0 }).await;
    let mut depths = HashMap::new();
    for &node in nodes {
        depths.insert(node, if node == 0 { 0 } else { depth(node - 1).await + 1 });
    }
    depths
}

fn depth(node: u64) -> BoxFuture<'static, u64> {
    async move { depths(&[node]).await[&node] }.boxed()
}

#[tokio::test]
async fn two_batches_that_wait_for_each_other_are_no_cycle() {
    let (runtime, _) = runtime();
    let ends = tokio::spawn(runtime.scope(async { depths(&[0, 2]).await[&2] }));
    let middle = tokio::spawn(runtime.scope(depth(1)));
    assert_eq!((ends.await.unwrap(), middle.await.unwrap()), (2, 1));
}

#[cached(skip(exists))]
fn cart(exists: &AtomicBool) -> u64 {
    if exists.load(SeqCst) { 7 } else { create_cart(exists) }
}

#[invalidates(cart())]
fn create_cart(exists: &AtomicBool) -> u64 {
    exists.store(true, SeqCst);
    cart(exists)
}

#[invalidates(all(depths))]
fn unrelated_write(exists: &AtomicBool) -> u64 {
    cart(exists)
}

#[test]
fn get_or_create_inside_another_write_is_no_cycle() {
    assert_eq!(runtime().0.sync_scope(|| unrelated_write(&AtomicBool::new(false))), 7);
}

#[cached(adopt = false)]
async fn ring(node: u64) -> Result<u64, LoadError> {
    pause(1).await;
    Box::pin(ring((node + 1) % 3)).await
}

#[tokio::test]
async fn a_cycle_in_the_data_is_an_error_for_each_caller() {
    let (one, other) = runtime().0.scope(join(ring(0), ring(1))).await;
    assert_eq!([one, other].map(|result| result.unwrap_err().kind()), [ErrorKind::LoadCycle; 2]);
}
