//! A write on a `RedisBus` waits for a slow server, however short the `tier_timeout` is. So its process may
//! exit or be frozen as soon as the write has returned.

use std::time::Duration;

use futures_util::future::join_all;
use hydracache_cluster::{RedisBus, RedisCredentials, RedisServer};
use hydracache_runtime::HydraCache;

use crate::bus_replica::STREAM;
use crate::process::run;
use crate::proxy::far_away;
use crate::server::Server;
use crate::turn;

/// Longer than the default `tier_timeout`.
const SLOW: Duration = Duration::from_millis(400);

fn writer(server: impl Into<RedisServer>) -> HydraCache {
    HydraCache::local().invalidation_bus(RedisBus::connect(server).unwrap()).build()
}

async fn assert_confirmed(writer: &HydraCache, server: &Server, key: &str) {
    writer.invalidate_key(key).await.unwrap();
    assert!(server.command(&["XRANGE", STREAM, "-", "+"]).contains(key), "`{key}` is not in the stream");
}

#[test]
fn the_first_write_waits_for_a_distant_server() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let writer = writer(format!("redis://127.0.0.1:{}", far_away(server.port, SLOW / 8)));
    run(assert_confirmed(&writer, &server, "distant"));
}

#[test]
fn the_first_write_waits_for_a_slow_login() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    server.command(&["ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all"]);
    let writer = writer(RedisServer::new(server.url()).credentials(|| async {
        tokio::time::sleep(SLOW).await;
        Ok::<_, String>(RedisCredentials::new("secret").user("app"))
    }));
    run(assert_confirmed(&writer, &server, "login"));
}

#[test]
fn writes_wait_while_the_server_pauses() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let writer = writer(server.url());
    run(async {
        assert_confirmed(&writer, &server, "before").await;
        server.command(&["CLIENT", "PAUSE", &SLOW.as_millis().to_string(), "WRITE"]);
        let keys: Vec<_> = (0..20).map(|n| format!("paused:{n}:")).collect();
        join_all(keys.iter().map(|key| assert_confirmed(&writer, &server, key))).await;
    });
}
