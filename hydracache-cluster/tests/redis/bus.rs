//! Caches that share invalidations over a stream.

use std::sync::Arc;

use hydracache_cluster::RedisBus;
use hydracache_runtime::{CacheOptions, HydraCache};
use test_tools::wait::until;

use crate::process::run;
use crate::server::{Server, on_both_servers};

fn process(server: &Server) -> HydraCache {
    let bus = Arc::new(RedisBus::connect(server.url()).unwrap());
    HydraCache::local().shared_invalidation_bus(bus).build()
}

async fn cache(at: &HydraCache) {
    at.get_or_insert_with("user:1", CacheOptions::new().tag("users"), || async { 1 }).await.unwrap();
}

async fn until_gone(from: &HydraCache) {
    until("the invalidation arrives", async || !from.contains_key("user:1").await).await;
}

#[tokio::test]
async fn invalidations_reach_other_processes_also_after_the_server_has_lost_the_stream() {
    let Some(mut server) = Server::start() else { return };
    let [here, there] = [(); 2].map(|()| process(&server));
    for _ in 0..3 {
        cache(&there).await;
        // In later rounds this can fail, because an earlier message still waits for the server. The cache
        // publishes both again.
        drop(here.invalidate_tag("users").await);
        until_gone(&there).await;
        cache(&there).await;
        server.kill();
        let invalidated = here.invalidate_tag("users");
        server.restart();
        drop(invalidated.await);
        until_gone(&there).await;
    }
}

#[test]
fn an_invalid_url_is_an_error() {
    let error = RedisBus::connect("localhost").unwrap_err();
    assert!(error.to_string().contains("`redis://host:6379`"), "{error}");
}

#[test]
fn a_full_server_takes_invalidations_and_no_other_entry_is_lost() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let [here, there] = [(); 2].map(|()| process(&server));
        run(async {
            there.put("other", 1, CacheOptions::new()).await.unwrap();
            cache(&there).await;
            server.set("maxmemory", "1");
            here.invalidate_tag("users").await.unwrap();
            until_gone(&there).await;
            assert!(there.contains_key("other").await);
        });
    });
}

#[test]
fn a_stream_that_begins_again_with_the_same_numbers_is_noticed() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let [here, there] = [(); 2].map(|()| process(&server));
        let fill = async || {
            there
                .get_or_insert_with("user:1", CacheOptions::new().tag("users"), || async { 1 })
                .await
                .unwrap()
        };
        run(async {
            fill().await;
            here.invalidate_tag("users").await.unwrap();
            until_gone(&there).await;
            fill().await;
            // In one step, so that the subscriber never sees a shorter stream.
            let replace = "local id = redis.call('XREVRANGE', KEYS[1], '+', '-')[1][1] \
                redis.call('DEL', KEYS[1]) redis.call('XADD', KEYS[1], id, 'm', 'another message')";
            server.command(&["EVAL", replace, "1", "hydracache:invalidations"]);
            here.invalidate_tag("posts").await.unwrap();
            until_gone(&there).await;
        });
    });
}

/// A subscriber sees a gap in the numbers.
#[tokio::test]
async fn a_deleted_stream_continues_above_its_numbers() {
    let Some(server) = Server::start() else { return };
    let here = process(&server);
    here.invalidate_tag("users").await.unwrap();
    server.command(&["DEL", "hydracache:invalidations"]);
    here.invalidate_tag("users").await.unwrap();
    assert_eq!(server.command(&["XRANGE", "hydracache:invalidations", "-", "0-1000"]), "*0\r\n");
}
