//! A healthy server closes a connection, as hosts do with idle ones.
//!
//! A process on a host such as AWS Lambda is frozen as soon as its write has returned, so it cannot send the
//! invalidation later.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use hydracache_cluster::{RedisBus, RedisTier};
use hydracache_runtime::{ErrorKind, HydraCache};

use crate::process::{PATIENT, Process, run};
use crate::server::Server;
use crate::turn;

const WRITES: u32 = 20;

fn close_connections(server: &Server) {
    server.command(&["CLIENT", "KILL", "TYPE", "normal"]);
}

#[test]
fn an_invalidation_connects_to_the_tier_again() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    // With RESP2, only the next command notices that the connection is closed.
    for url in [server.url(), server.url() + "?protocol=resp2"] {
        let source = Arc::default();
        let writer = Process::patient(RedisTier::connect(url), &source);
        run(async {
            for value in 1..=WRITES {
                writer.share("key").await;
                source.store(value, Ordering::SeqCst);
                close_connections(&server);
                writer.cache.invalidate_tag("numbers").await.unwrap();
                assert_eq!(Process::patient(server.tier(), &source).read("key").await, value);
            }
        });
    }
}

#[test]
fn an_invalidation_connects_to_the_bus_again() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let writer = HydraCache::local().invalidation_bus(RedisBus::connect(server.url()).unwrap()).build();
    let length = || server.command(&["XLEN", "hydracache:invalidations"]);
    run(async {
        writer.invalidate_tag("numbers").await.unwrap();
        for _ in 0..WRITES {
            let before = length();
            close_connections(&server);
            writer.invalidate_tag("numbers").await.unwrap();
            assert_ne!(length(), before);
        }
    });
}

#[test]
fn no_call_waits_for_its_timeout_while_the_server_refuses_connections() {
    let _turn = turn();
    let Some(mut server) = Server::start() else { return };
    let process = Process::patient(server.tier(), &Arc::default());
    run(async {
        process.share("key").await;
        server.kill();
        let calls = async {
            for _ in 0..WRITES {
                let error = process.cache.invalidate_tag("numbers").await.unwrap_err();
                assert_eq!(error.kind(), ErrorKind::NotConfirmed);
                process.read("key").await;
            }
        };
        tokio::time::timeout(PATIENT, calls).await.expect("all calls together are faster than one timeout");
    });
}
