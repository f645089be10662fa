//! URLs as other clients take them.

use std::io::Write as _;
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

use hydracache_cluster::{RedisBus, RedisTier};
use hydracache_runtime::{HydraCache, Runtime};

use crate::process::{PATIENT, Process, run};
use crate::proxy::Proxy;
use crate::server::Server;
use crate::topology::problem;
use crate::turn;

/// What a program with a tier reports, and what one with a bus does, after each has reached the server.
pub(crate) fn problems_with(url: &str) -> [String; 2] {
    let tier = HydraCache::local().tier(RedisTier::connect(url)).tier_timeout(PATIENT);
    [tier, HydraCache::local().invalidation_bus(RedisBus::connect(url).unwrap())].map(|cache| {
        let runtime = Runtime::builder().cache(cache).build().unwrap();
        let problems = runtime.problems().join("\n");
        runtime.default_cache().invalidate_tag("any").fire();
        run(runtime.default_cache().drain(PATIENT)).unwrap();
        problems
    })
}

/// The errors of a tier and of a bus.
pub(crate) fn refusals_of(url: &str) -> [String; 2] {
    let of_tier = HydraCache::local().tier(RedisTier::connect(url)).try_build().unwrap_err();
    [of_tier, RedisBus::connect(url).unwrap_err()].map(|error| error.to_string())
}

#[test]
fn an_ignored_part_is_refused_or_reported_with_the_form_that_works() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    for (part, advice) in [
        ("?ssl=true", "begins with `rediss://`"),
        ("?db=5", "`redis://host:6379/5`"),
        ("?password=secret", "`user:password@host`"),
        ("?ssl_cert_reqs=none", "`#insecure`"),
        ("#insecure", "`rediss://`"),
    ] {
        for error in refusals_of(&(server.url() + part)) {
            assert!(error.contains(advice) && !error.contains("secret"), "{part}: {error}");
        }
    }
    for (part, advice) in [("?timeout=5", "`tier_timeout`"), ("#main", "`redis-sentinel://`")] {
        for problems in problems_with(&(server.url() + part)) {
            assert!(problems.contains(advice), "{part}: {problems}");
        }
    }
    assert_eq!(problems_with(&(server.url() + "/5?protocol=resp3")), ["", ""]);
    assert!(server.info("db5").starts_with("keys="));
}

#[test]
fn the_error_for_a_password_says_how_to_escape_it() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let url = |password: &str| format!("redis://:{password}@127.0.0.1:{}", server.port);
    for password in ["top/secret", "top?secret", "top#secret", "12/secret"] {
        for error in refusals_of(&url(password)) {
            assert!(error.contains("`/` as `%2F`") && !error.contains("secret"), "{error}");
        }
    }
    server.set("requirepass", "a/b?c#d%");
    run(Process::patient(RedisTier::connect(url("a%2Fb%3Fc%23d%25")), &Arc::default()).share("key"));
}

#[test]
fn a_url_may_keep_the_quotes_of_an_env_file() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let url = server.url();
    for quoted in [format!("\"{url}/5\""), format!("'{url}/5'"), format!(" \"{url}/5\"\r")] {
        server.command(&["FLUSHALL"]);
        assert_eq!(problems_with(&quoted), ["", ""], "{quoted}");
        assert!(server.info("db5").starts_with("keys="));
    }
}

#[test]
fn a_password_without_its_colon_gets_a_hint_that_does_not_show_it() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    server.set("requirepass", "secret");
    let url = |login: &str| server.url().replace("//", &format!("//{login}"));
    for rest in ["", "?protocol=resp2", "/1", "/1?protocol=resp2"] {
        let error = problem(RedisTier::connect(url("secret@") + rest));
        assert!(error.contains("`redis://:password@host`") && !error.contains("secret"), "{error}");
    }
    assert!(!problem(RedisTier::connect(url(":wrong@"))).contains("`redis://:password@host`"));
    assert_eq!(problems_with(&url(":secret@")), ["", ""]);
}

#[test]
fn tls_on_a_plain_port_gets_a_hint() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    // Redis waits for the end of a line, and other servers answer or close the connection.
    let closing = Proxy::start().unwrap();
    let answering = TcpListener::bind("127.0.0.1:0").unwrap();
    let ports = [server.port, closing.address().port(), answering.local_addr().unwrap().port()];
    std::thread::spawn(move || {
        let refuse = |mut client: TcpStream| client.write_all(b"-ERR unknown command\r\n").map(|()| client);
        answering.incoming().flatten().map(refuse).collect::<Vec<_>>()
    });
    for port in ports {
        let error = problem(RedisTier::connect(format!("rediss://:secret@127.0.0.1:{port}")));
        assert!(error.contains("write `redis` instead of `rediss`") && !error.contains("secret"), "{error}");
    }
}
