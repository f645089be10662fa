//! `install` refuses a wrong login, and nothing else that a server does.

use std::net::TcpListener;
use std::time::{Duration, Instant};

use hydracache_cluster::{RedisBus, RedisCredentials, RedisServer, RedisTier};
use hydracache_runtime::{ErrorKind, HydraCache, LocalBuilder, Runtime};

use crate::server::{Server, free_port, on_both_servers};
use crate::{speed, turn};

fn tier_and_bus(server: impl Into<RedisServer>) -> [LocalBuilder; 2] {
    let server = server.into();
    let bus = RedisBus::connect(server.clone()).unwrap();
    [HydraCache::local().tier(RedisTier::connect(server)), HydraCache::local().invalidation_bus(bus)]
}

/// Why `install` refuses a cache. The process has its runtime already, which `install` checks last.
fn refusal(cache: LocalBuilder) -> Option<String> {
    Runtime::current();
    let error = Runtime::builder().cache(cache).install().unwrap_err();
    (error.kind() != ErrorKind::AlreadyInstalled).then(|| error.to_string())
}

/// A busy machine can exceed the second for which `install` waits, so this tries again.
fn assert_refused(url: &str) {
    for kind in 0..2 {
        let attempt = |_| refusal(tier_and_bus(url).into_iter().nth(kind).unwrap());
        let error = (0..10).find_map(attempt).unwrap_or_else(|| panic!("{url} is accepted"));
        assert!(error.contains("Redis refuses the login") && !error.contains("outdated"), "{error}");
    }
}

#[test]
fn a_wrong_or_missing_password_is_refused() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let sentinel = Server::sentinel(server.port);
        server.set("requirepass", "right");
        let port = server.port;
        for login in ["", ":outdated@", "nobody:right@"] {
            assert_refused(&format!("redis://{login}127.0.0.1:{port}"));
            assert_refused(&format!("redis://{login}127.0.0.1:{port}?protocol=resp2"));
            assert_refused(&format!("redis://{login}127.0.0.1:{},127.0.0.1:{port}", free_port()));
            assert_refused(&format!("redis-sentinel://{login}127.0.0.1:{}#main", sentinel.port));
        }
        assert_eq!(tier_and_bus(format!("redis://:right@127.0.0.1:{port}")).map(refusal), [None, None]);
        for cache in tier_and_bus(server.url()) {
            assert_eq!(refusal(cache.enabled(false)), None, "a cache can always be switched off");
        }
    });
}

#[test]
fn a_server_without_resp3_refuses_a_wrong_password_too() {
    let options = ["--rename-command", "HELLO", ""];
    let Some(server) = Server::with(tempfile::tempdir().unwrap(), &options) else { return };
    server.set("requirepass", "right");
    assert_refused(&format!("redis://:outdated@127.0.0.1:{}", server.port));
}

#[test]
fn any_other_failure_counts_as_down_and_delays_the_start_by_a_second_at_most() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    server.command(&["ACL", "SETUSER", "idle", "on", ">right", "+hello"]);
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let failing = || async { Err::<RedisCredentials, _>("WRONGPASS, says the vault") };
    for down in [
        RedisServer::new(format!("redis://127.0.0.1:{}", free_port())),
        RedisServer::new(format!("redis://{}", silent.local_addr().unwrap())),
        RedisServer::new(format!("redis://idle:right@127.0.0.1:{}", server.port)),
        RedisServer::new(server.url()).credentials(failing),
    ] {
        for cache in tier_and_bus(down) {
            let began = Instant::now();
            assert_eq!(refusal(cache), None);
            assert!(began.elapsed() < speed::limit(Duration::from_millis(1_400)), "{:?}", began.elapsed());
        }
    }
}
