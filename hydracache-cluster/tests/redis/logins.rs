//! `install` refuses a Redis that can never work, and nothing else that a server does.

use std::io::Write as _;
use std::net::{TcpListener, TcpStream};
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

/// The errors for the tier and the bus. A busy machine can exceed the second for which `install` waits, so
/// this tries again.
fn refusals(url: &str) -> [String; 2] {
    [0, 1].map(|kind| {
        let attempt = |_| refusal(tier_and_bus(url).into_iter().nth(kind).unwrap());
        (0..10).find_map(attempt).unwrap_or_else(|| panic!("{url} is accepted"))
    })
}

fn assert_starts(url: &str) {
    assert_eq!(tier_and_bus(url).map(refusal), [None, None], "{url}");
}

/// Gives the user `app` only these rights, and returns its URL.
fn user_with(server: &Server, rights: &[&str]) -> String {
    let command = [&["ACL", "SETUSER", "app", "reset", "on", ">right"], rights].concat();
    assert_eq!(server.command(&command), "+OK\r\n");
    format!("redis://app:right@127.0.0.1:{}", server.port)
}

fn assert_refused(url: &str) {
    for error in refusals(url) {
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
            assert_refused(&format!("redis://{login}127.0.0.1:{port}/1?protocol=resp2"));
            assert_refused(&format!("redis://{login}127.0.0.1:{},127.0.0.1:{port}", free_port()));
            assert_refused(&format!("redis-sentinel://{login}127.0.0.1:{}#main", sentinel.port));
        }
        assert_starts(&format!("redis://:right@127.0.0.1:{port}"));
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
fn a_database_that_the_server_refuses_is_refused() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let sentinel = Server::sentinel(server.port);
        let with = |options: &[&str]| Server::with(tempfile::tempdir().unwrap(), options).unwrap();
        let cluster = with(&["--cluster-enabled", "yes", "--cluster-port", &free_port().to_string()]);
        let without_resp3 = with(&["--rename-command", "HELLO", ""]);
        let without_select = with(&["--rename-command", "SELECT", ""]);
        for url in [
            format!("{}/99", server.url()),
            format!("{}/99?protocol=resp2", server.url()),
            format!("redis://127.0.0.1:{},127.0.0.1:{}/99", free_port(), server.port),
            format!("redis-sentinel://127.0.0.1:{}/99#main", sentinel.port),
            format!("{}/1", user_with(&server, &["~*", "+@all", "-select"])),
            format!("{}/1", cluster.url()),
            format!("{}/99", without_resp3.url()),
            format!("{}/1", without_select.url()),
        ] {
            for error in refusals(&url) {
                assert!(error.contains("Redis refuses the database") && !error.contains("right@"), "{error}");
            }
        }
        assert_starts(&format!("{}/15", server.url()));
        assert_starts(&without_select.url());
    });
}

#[test]
fn a_user_without_any_right_to_the_keys_is_refused_with_the_rights_to_grant() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        // The second lacks the braces of the tier, and the name of the stream.
        for rights in [["~other:*", "+@all"], ["~hydracache:v*", "+@all"], ["~*", "+hello"]] {
            let errors = refusals(&user_with(&server, &rights));
            let [of_tier, of_bus] =
                errors.each_ref().map(|error| error.split('`').find(|code| code.starts_with('~')));
            assert_eq!(
                [of_tier, of_bus],
                [Some("~{hydracache}:*"), Some("~hydracache:invalidations")],
                "{errors:?}"
            );
            assert_starts(&user_with(&server, &[of_tier.unwrap(), of_bus.unwrap(), "+@all"]));
        }
    });
}

#[test]
fn a_user_who_may_only_read_starts() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        assert_starts(&user_with(&server, &["%R~*", "+@all"]));
        assert_starts(&user_with(&server, &["~*", "+@all", "-@write"]));
        assert_starts(&server.replica().url());
    });
}

/// The client reports each of these answers to `SELECT` as a refused database.
#[test]
fn a_busy_server_allows_the_start() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let assert_all_start = || {
            for rest in ["", "/1", "/1?protocol=resp2"] {
                assert_starts(&(server.url() + rest));
            }
        };
        let mut client = TcpStream::connect(("127.0.0.1", server.port)).unwrap();
        server.set("lua-time-limit", "1");
        client.write_all(b"EVAL 'while true do end' 0\r\n").unwrap();
        server.until(&["PING"], "BUSY");
        assert_all_start();
        server.command(&["SCRIPT", "KILL"]);
        server.until(&["PING"], "PONG");

        server.set("maxclients", "1");
        assert_all_start();
    });
}

#[test]
fn any_other_failure_counts_as_down_and_delays_the_start_by_a_second_at_most() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let failing = || async { Err::<RedisCredentials, _>("WRONGPASS, says the vault") };
    for down in [
        RedisServer::new(format!("redis://127.0.0.1:{}", free_port())),
        RedisServer::new(format!("redis://{}", silent.local_addr().unwrap())),
        RedisServer::new(server.url()).credentials(failing),
    ] {
        for cache in tier_and_bus(down) {
            let began = Instant::now();
            assert_eq!(refusal(cache), None);
            assert!(began.elapsed() < speed::limit(Duration::from_millis(1_400)), "{:?}", began.elapsed());
        }
    }
}
