//! The owner of a key loads it with its own pool. So a function that has met two databases stops asking, and
//! stops answering.

use std::sync::Arc;

use hydracache::cluster::ClusterControlPlane as _;
use hydracache::{Runtime, cached};
use sqlx::SqlitePool;
use sqlx::sqlite::SqliteConnectOptions;
use test_fixtures::nodes::three;

/// The pool never connects.
fn pool(file: &str) -> SqlitePool {
    SqlitePool::connect_lazy_with(SqliteConnectOptions::new().filename(file))
}

#[cached(name = "network.file", skip(db), loader)]
async fn file(db: &SqlitePool, id: u64) -> String {
    db.connect_options().get_filename().display().to_string()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_function_that_has_met_two_databases_shares_nothing_with_other_nodes() {
    let nodes = three().await;
    let [a, b, c] = nodes.each_ref().map(|node| {
        let builder = Runtime::builder().cache(node.cache.clone()).provide(Arc::new(pool("first")));
        builder.build().unwrap()
    });
    b.serve_peers();
    let is_of_b = |id: &u64| {
        nodes.iter().all(|node| {
            let members = node.cluster.membership().nodes();
            let owner = members.owner(file::key(*id).as_str());
            owner.is_some_and(|owner| owner.node_id() == "b" && !owner.loaders().is_empty())
        })
    };
    let ids = loop {
        if let [first, second, ..] = (0..100).filter(is_of_b).collect::<Vec<_>>()[..] {
            break [first, second];
        }
        tokio::task::yield_now().await;
    };
    let (first, second) = (pool("first"), pool("second"));

    assert_eq!(a.scope(file(&first, ids[0])).await, "first");
    assert_eq!(b.sync_scope(file::stats).loads, 1);
    assert_eq!(a.scope(file(&second, ids[0])).await, "second");

    assert_eq!(b.scope(file(&second, ids[0])).await, "second");
    assert_eq!(c.scope(file(&second, ids[1])).await, "second");
}
