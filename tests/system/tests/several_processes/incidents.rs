//! One node of three loses its source or its network.

use std::time::{Duration, Instant};

use axum::body::{Body, to_bytes};
use axum::http::Request;
use futures_util::future::join_all;
use hydracache::actuator::HydraCacheActuator;
use hydracache::registry::HydraCacheRegistry;
use hydracache::{CacheOptions, Runtime, cached};
use test_fixtures::behind_proxy;
use test_fixtures::nodes::{Node, TIMEOUT, settings, three};
use tower::ServiceExt as _;

use crate::kinds_of_values::serving;
use crate::log;

/// The source of the node `c` hangs for the ids from 100 on.
#[cached(name = "incidents.row", loader)]
async fn row(id: u64) -> u64 {
    if id >= 100 && Runtime::current().default_cache().cluster_diagnostics().unwrap().node_id == "c" {
        std::future::pending::<()>().await;
    }
    id
}

/// It takes longer than the shortest hedge delay.
#[cached(name = "incidents.report", loader)]
async fn report(id: u64) -> u64 {
    tokio::time::sleep(Duration::from_millis(1_500)).await;
    id
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_owner_that_hangs_is_avoided_but_one_that_is_always_slow_is_not() {
    let nodes = three().await;
    let all @ [a, _, c] = &serving(&nodes).await;
    for ids in [0..20, 20..40] {
        join_all(all.iter().map(|node| node.scope(join_all(ids.clone().map(report))))).await;
    }
    assert_eq!(all.iter().map(|node| node.sync_scope(report::stats).loads).sum::<u64>(), 40);

    for id in 0..30 {
        a.scope(row(id)).await;
    }
    let began = Instant::now();
    a.scope(join_all((100..130).map(row))).await;
    assert!(began.elapsed() < Duration::from_secs(25), "it has waited for its `wait_timeout`");
    let asked = c.sync_scope(row::stats).loads;
    a.scope(join_all((200..230).map(row))).await;
    assert!(c.sync_scope(row::stats).loads <= asked + 1, "at most one call tries it again");
    assert!(a.sync_scope(row::stats).hedges > 0);

    join_all(all.iter().map(|node| node.scope(join_all((40..60).map(report))))).await;
    let loads: u64 = all.iter().map(|node| node.sync_scope(report::stats).loads).sum();
    assert_eq!(loads, 60, "the owner is avoided only for the function that hangs");
}

/// Waits until a route of the actuator contains a text, and returns its answer.
async fn until_shown(node: &Node, route: &str, text: &str) -> String {
    let routes = HydraCacheActuator::new(HydraCacheRegistry::new().with_cache("main", node.cache.clone()))
        .show_keys()
        .routes();
    let (began, mut pace) = (Instant::now(), tokio::time::interval(Duration::from_millis(100)));
    loop {
        let answer = routes.clone().oneshot(Request::get(route).body(Body::empty()).unwrap()).await.unwrap();
        let answer = String::from_utf8(to_bytes(answer.into_body(), 1 << 24).await.unwrap().into()).unwrap();
        if answer.contains(text) {
            return answer;
        }
        assert!(began.elapsed() < TIMEOUT, "{route} lacks `{text}`: {answer}");
        pace.tick().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_others_name_a_voter_that_sends_but_receives_nothing() {
    log::record();
    let ([first, second, deaf], proxy) = behind_proxy::three(["first", "second", "deaf"]).await;
    until_shown(&first, "/metrics", r#"hydracache_cluster_spare_voters{cluster_name="orders"} 1"#).await;
    proxy.swallow();
    let began = Instant::now();
    for node in [&first, &second] {
        let health =
            until_shown(node, "/health", "`deaf` of orders does not answer, and no more voters may fail")
                .await;
        assert!(health.contains("degraded") && !health.contains(r#""bus""#), "{health}");
        until_shown(node, "/metrics", r#"missing_node="deaf"} 1"#).await;
        assert!(node.cluster.is_ready());
    }
    println!("named after {:.1?}", began.elapsed());
    assert!(began.elapsed() < crate::speed::limit(Duration::from_secs(10)));
    for line in
        [["`deaf` does not answer", "first"], ["lost its lease", "deaf"], ["hears of no leader", "deaf"]]
    {
        deaf.until(line[0], |_| log::count(&line) > 0).await;
        assert_eq!(log::count(&line), 1, "{line:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_restart_of_a_node_that_is_cut_off_causes_a_flush_and_an_orderly_one_none() {
    let ([a, b, c], proxy) = behind_proxy::three(["a", "b", "c"]).await;
    a.cache.put("role", 1, CacheOptions::new().tag("user")).await.unwrap();
    let before = a.cache.stats().flushes;
    b.cluster.stop().await.unwrap();
    drop(b);
    let b = Node::start(settings("b", &[&a])).await;
    b.until("it votes", |status| status.is_ready && status.voters.len() == 3).await;
    b.cache.invalidate_tag("other").await.unwrap();
    assert_eq!(a.cache.stats().flushes, before);

    proxy.swallow();
    c.until("it is cut off", |status| status.leader.is_none()).await;
    c.cache.invalidate_tag("user").fire();
    c.cluster.stop().await.unwrap();
    drop(c);
    let c = Node::start(settings("c", &[&a])).await;
    a.until("a flush", |_| a.cache.stats().flushes > before).await;
    c.cache.invalidate_tag("other").await.unwrap();
    assert_eq!((a.cache.contains_key("role").await, a.cache.stats().flushes), (false, before + 1));
}
