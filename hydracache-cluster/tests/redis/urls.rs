//! URLs as other clients take them.

use std::sync::Arc;

use hydracache_cluster::{RedisBus, RedisTier};
use hydracache_runtime::{HydraCache, Runtime};

use crate::process::{PATIENT, Process, run};
use crate::server::Server;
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

#[test]
fn an_ignored_part_is_reported_with_the_form_that_works() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    for (part, advice) in [
        ("?ssl=true", "begins with `rediss://`"),
        ("?db=5", "`redis://host:6379/5`"),
        ("?password=secret", "`user:password@host`"),
        ("?ssl_cert_reqs=none", "`#insecure`"),
        ("#main", "`redis-sentinel://`"),
    ] {
        for problems in problems_with(&(server.url() + part)) {
            assert!(problems.contains(advice) && !problems.contains("secret"), "{part}: {problems}");
        }
    }
    assert!(
        !server.command(&["INFO", "keyspace"]).contains("db5"),
        "earlier releases use the database 0 too"
    );
    assert_eq!(problems_with(&(server.url() + "/5?protocol=resp3")), ["", ""]);
    assert!(server.info("db5").starts_with("keys="));
}

#[test]
fn the_error_for_a_password_says_how_to_escape_it() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let url = |password: &str| format!("redis://:{password}@127.0.0.1:{}", server.port);
    for password in ["top/secret", "top?secret", "top#secret", "12/secret"] {
        let of_tier = HydraCache::local().tier(RedisTier::connect(url(password))).try_build().unwrap_err();
        for error in [of_tier, RedisBus::connect(url(password)).unwrap_err()].map(|error| error.to_string()) {
            assert!(error.contains("`/` as `%2F`") && !error.contains("secret"), "{error}");
        }
    }
    server.set("requirepass", "a/b?c#d%");
    run(Process::patient(RedisTier::connect(url("a%2Fb%3Fc%23d%25")), &Arc::default()).share("key"));
}
