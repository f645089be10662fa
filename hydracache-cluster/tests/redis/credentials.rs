//! Passwords that expire.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hydracache_cluster::{RedisBus, RedisCredentials, RedisServer, RedisTier};
use hydracache_runtime::insight::Insight;
use hydracache_runtime::{CacheOptions, HydraCache, HydraCacheRegistry};

use crate::process::{Process, run, until};
use crate::server::{Server, on_both_servers};
use crate::topology::{assert_shared, invalidations_arrive};

/// Gives the user `pod` a new password, and closes its connections.
fn rotate(server: &Server, password: &str) {
    server.command(&["ACL", "SETUSER", "pod", "reset", "on", &format!(">{password}"), "~*", "+@all"]);
    server.command(&["CLIENT", "KILL", "USER", "pod"]);
}

#[test]
fn each_connection_asks_for_the_current_login() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let (token, source) = (Arc::new(Mutex::new("")), Arc::default());
        let current = Arc::clone(&token);
        let login = RedisServer::new(server.url()).credentials(move || {
            std::future::ready(Ok::<_, String>(RedisCredentials::new(*current.lock().unwrap()).user("pod")))
        });
        let here = Process::patient(RedisTier::connect(login.clone()), &source);
        let there = Process::patient(server.tier(), &source);
        for password in ["first", "second"] {
            rotate(&server, password);
            run(async {
                here.until(false).await;
                *token.lock().unwrap() = password;
                here.until(true).await;
                assert_shared(&here, &there).await;
                let bus = |server: RedisServer| RedisBus::connect(server).unwrap();
                invalidations_arrive(bus(login.clone()), bus(login.clone())).await;
            });
        }
    });
}

#[test]
fn a_callback_that_fails_or_panics_is_named_and_asked_again() {
    let _turn = crate::turn();
    let Some(server) = Server::start() else { return };
    rotate(&server, "secret");
    let mood = Arc::new(AtomicU32::new(0));
    let asked = Arc::clone(&mood);
    let login = RedisServer::new(format!("redis://pod@127.0.0.1:{}", server.port)).credentials(move || {
        std::future::ready(match asked.load(Ordering::SeqCst) {
            0 => Err("the vault is sealed"),
            1 => panic!("on purpose"),
            _ => Ok(RedisCredentials::new("secret")),
        })
    });
    let process = Process::patient(RedisTier::connect(login), &Arc::default());
    run(async {
        for expected in ["`credentials` has failed: the vault is sealed", "it has panicked"] {
            until(async || {
                process
                    .cache
                    .invalidate_key("key")
                    .await
                    .is_err_and(|error| error.to_string().contains(expected))
                    || process.status().last_error.is_some_and(|error| error.contains(expected))
            })
            .await;
            mood.fetch_add(1, Ordering::SeqCst);
        }
        process.until(true).await;
    });
}

#[test]
fn a_bus_that_cannot_be_read_says_so_and_keeps_no_old_value() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        rotate(&server, "first");
        let bus = RedisBus::connect(format!("redis://pod:first@127.0.0.1:{}", server.port)).unwrap();
        let cache = HydraCache::local().invalidation_bus(bus.max_lag(Duration::from_secs(2))).build();
        let insight = Insight::start(&HydraCacheRegistry::new().with_cache("main", cache.clone()));
        let gauge = |name: &str| {
            insight.measurements().iter().find(|family| family.name == name).unwrap().samples[0].value
        };
        let is_readable = async || gauge("hydracache_bus_readable") > 0.5;
        run(async {
            cache.put("key", 1, CacheOptions::new()).await.unwrap();
            rotate(&server, "second");
            until(async || !cache.contains_key("key").await).await;
            assert!(!is_readable().await && gauge("hydracache_bus_lag_seconds") >= 2.0);
            let health = format!("{:?}", insight.health());
            assert!(health.contains("Degraded") && health.contains("bus of main was last read"), "{health}");
            rotate(&server, "first");
            until(is_readable).await;
            assert!(format!("{:?}", insight.health()).contains("Serving"));
        });
    });
}
