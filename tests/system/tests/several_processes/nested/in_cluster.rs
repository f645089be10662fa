//! Three nodes, with the loads of each level at the owner of the key.

use std::time::Duration;

use hydracache::audit::Audit;
use hydracache::cluster::ClusterControlPlane as _;
use hydracache::{HydraCache, Runtime, Source};
use test_fixtures::nodes::three;
use tokio::task::JoinSet;

use super::audit::finding;
use super::lists;
use super::pages::even_row;
use super::race::Race;
use crate::cluster::{owned_by_b, runtimes};

#[tokio::test(flavor = "multi_thread", worker_threads = 3)]
async fn no_page_is_stale() {
    let folder = tempfile::tempdir().unwrap();
    let race = Race::new(folder.path().to_str().unwrap(), "HYDRACACHE_NESTED_CLUSTER_READS", Duration::ZERO);
    let [a, b, c] = three().await;
    let runtimes = runtimes([&a.cache, &b.cache, &c.cache]).await;
    owned_by_b([&a, &b, &c]).await;
    let members = (0..).zip(&runtimes).map(|(at, runtime)| race.clone().take_part(runtime.clone(), at, 3));
    members.collect::<JoinSet<_>>().join_all().await;
    race.check(Source::Owner);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_audit_checks_the_answer_of_an_owner() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path().to_str().unwrap();
    let [a, b, c] = three().await;
    let runtimes = runtimes([&a.cache, &b.cache, &c.cache]).await;
    owned_by_b([&a, &b, &c]).await;
    let members = a.cluster.membership().nodes();
    let owner = |row| members.owner(even_row::key(folder.to_owned(), row).as_str()).unwrap();
    let mut rows = (0..10_000).step_by(2).filter(|row| owner(*row).node_id() == "b");
    for near_ttl in [Duration::from_mins(1), Duration::ZERO] {
        let audited = HydraCache::local().audit(Audit::test());
        let cache = a.cluster.client_cache().local(audited).near_ttl(near_ttl).start().await.unwrap();
        let reader = Runtime::builder().cache(cache).build().unwrap();
        let rows = [(); 2].map(|()| rows.next().unwrap());
        for row in rows {
            runtimes[1].scope(even_row(folder.to_owned(), row)).await;
        }
        let message = finding(&reader, folder, rows, Source::Owner).await;
        assert!(message.contains("sent by the owner of its key"), "{message}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_owner_shares_a_list_of_1000_rows() {
    let [a, b, c] = three().await;
    let runtimes = runtimes([&a.cache, &b.cache, &c.cache]).await;
    owned_by_b([&a, &b, &c]).await;
    lists::check([&runtimes[0], &runtimes[2]], 300_000, 1_000).await;
}
