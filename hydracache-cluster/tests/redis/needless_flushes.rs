//! A process that has lost no invalidation costs the others no load when it connects again.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use hydracache_cluster::RedisTier;
use hydracache_runtime::Error;

use crate::cluster::Cluster;
use crate::failover::{
    Late, any_of, demote, promote, restart_later, until_connected, until_offset_is_known, until_replicated,
};
use crate::process::{Process, run, until};
use crate::server::{Server, on_both_servers, unique};
use crate::turn;

/// Whether a new process finds the value that another one has shared.
async fn is_shared(server: &Server) -> bool {
    let process = Process::patient(server.tier(), &Arc::default());
    process.read("key").await;
    process.loads.load(Ordering::SeqCst) == 0
}

/// Shares a value, lets the process connect, and returns whether the value is gone.
async fn flushes(late: &Late, server: &Server) -> bool {
    let service = Process::patient(server.tier(), &Arc::default());
    service.share("key").await;
    late.connect_to(server).await;
    !is_shared(server).await
}

/// Invalidates a tag, and waits until the process knows the offset of that write. It must be the only one on
/// the server.
async fn write_long_before(late: &Late, server: &Server) {
    late.process.cache.invalidate_tag("other").await.unwrap();
    until_offset_is_known(server).await;
}

fn close_connections(server: &Server) {
    server.command(&["CLIENT", "KILL", "TYPE", "normal"]);
}

#[test]
fn late_processes_flush_nothing_after_a_failover() {
    on_both_servers(|| {
        let Some(mut former) = Server::start() else { return };
        let next = former.replica();
        for server in [&former, &next] {
            server.command(&["ACL", "SETUSER", "viewer", "on", ">word", "~*", "+@all", "-@write"]);
        }
        let (url, source) = (any_of(&[&former, &next]), Arc::default());
        run(async {
            let writer = Late::new(&url, &source);
            write_long_before(&writer, &former).await;
            let reader = Late::new(&url, &source);
            reader.connect_to(&former).await;
            let viewer = Process::patient(RedisTier::connect(url.replace("//", "//viewer:word@")), &source);
            viewer.cache.invalidate_tag("other").await.unwrap_err();
            until_replicated(&former, &next).await;
            writer.hold();
            reader.hold();
            former.kill();
            promote(&next);

            assert!(!flushes(&reader, &next).await);
            assert!(!flushes(&writer, &next).await);
            next.command(&["ACL", "SETUSER", "viewer", "+@write"]);
            until_connected(&viewer.cache, &next).await;
            assert!(is_shared(&next).await);
        });
    });
}

/// A process that has just written. It checks its connection so seldom that it learns no offset, as when it
/// writes steadily or freezes.
async fn recent_writer(url: &str) -> Late {
    let writer = Late::with_lease(url, &Arc::default(), Duration::from_secs(3600));
    writer.process.cache.catch_up().await.unwrap();
    writer.process.cache.invalidate_tag(unique()).await.unwrap();
    writer.hold();
    writer
}

#[test]
fn writers_flush_nothing_after_a_failover_that_loses_no_write() {
    on_both_servers(|| {
        let Some(former) = Server::start() else { return };
        let next = former.replica();
        let url = any_of(&[&former, &next]);
        run(async {
            let without_tracking = recent_writer(&format!("{url}?protocol=resp2")).await;
            let writers = [without_tracking, recent_writer(&url).await];
            until(async || former.command(&["FAILOVER"]) == "+OK\r\n").await;
            until(async || former.info("master_failover_state") == "no-failover").await;
            close_connections(&former);
            for writer in &writers {
                assert!(!flushes(writer, &next).await);
            }
        });
    });
}

#[test]
fn a_quick_restart_that_loses_no_write_costs_no_flush() {
    let _turn = turn();
    let Some(mut server) = Server::start() else { return };
    run(async {
        let writer = recent_writer(&server.url()).await;
        assert_eq!(server.command(&["SAVE"]), "+OK\r\n");
        server.kill();
        server.restart();
        assert!(!flushes(&writer, &server).await);
    });
}

#[test]
fn a_refused_flush_is_reported_until_it_is_allowed() {
    let _turn = turn();
    let Some(former) = Server::start() else { return };
    let next = former.replica();
    promote(&next);
    next.command(&["ACL", "SETUSER", "default", "resetkeys", "%R~*", "~*:probe", "~*:trial:*"]);
    let writer = Process::patient(RedisTier::connect(any_of(&[&former, &next])), &Arc::default());
    run(async {
        writer.cache.invalidate_tag("other").await.unwrap();
        demote(&former, &next);
        let is_reported = |error: Error| error.to_string().contains("flushing the cache has failed");
        until(async || writer.cache.invalidate_tag("other").await.is_err_and(is_reported)).await;
        next.command(&["ACL", "SETUSER", "default", "allkeys"]);
        until_connected(&writer.cache, &next).await;
    });
}

#[test]
fn closed_connections_and_a_first_replica_cost_no_flush() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    let writer = Late::new(&server.url(), &Arc::default());
    run(async {
        writer.process.cache.invalidate_tag("other").await.unwrap();
        writer.hold();
        close_connections(&server);
        assert!(!flushes(&writer, &server).await);

        writer.hold();
        close_connections(&server);
        let _replica = server.replica();
        assert!(!flushes(&writer, &server).await, "the same server has a new `master_replid`");
    });
}

#[test]
fn a_lost_write_costs_one_flush() {
    let _turn = turn();
    let Some(former) = Server::start() else { return };
    let next = former.replica();
    let writer = Late::new(&any_of(&[&former, &next]), &Arc::default());
    run(async {
        promote(&next);
        write_long_before(&writer, &former).await;
        writer.hold();
        demote(&former, &next);
        assert!(flushes(&writer, &next).await);

        writer.hold();
        close_connections(&next);
        assert!(!flushes(&writer, &next).await);
    });
}

#[test]
fn a_write_that_deletes_nothing_costs_no_flush_if_the_replica_has_later_ones() {
    let _turn = turn();
    let Some(former) = Server::start() else { return };
    let next = former.replica();
    let writer = Late::new(&any_of(&[&former, &next]), &Arc::default());
    run(async {
        former.set("maxmemory", "1");
        write_long_before(&writer, &former).await;
        former.set("maxmemory", "0");
        former.command(&["SET", "later", "1"]);
        until_replicated(&former, &next).await;
        writer.hold();
        promote(&next);
        demote(&former, &next);
        assert!(!flushes(&writer, &next).await);
    });
}

#[test]
fn a_process_that_follows_each_failover_flushes_nothing() {
    let _turn = turn();
    let Some(one) = Server::start() else { return };
    let other = one.replica();
    let writer = Late::new(&any_of(&[&one, &other]), &Arc::default());
    run(async {
        write_long_before(&writer, &one).await;
        for (former, next) in [(&one, &other), (&other, &one)] {
            until_replicated(former, next).await;
            writer.hold();
            promote(next);
            demote(former, next);
            assert!(!flushes(&writer, next).await);
        }
    });
}

#[test]
fn with_min_replicas_to_write_the_former_primary_confirms_no_write() {
    let _turn = turn();
    let Some(former) = Server::start() else { return };
    let next = former.replica();
    let writer = Late::new(&any_of(&[&former, &next]), &Arc::default());
    run(async {
        write_long_before(&writer, &former).await;
        until_replicated(&former, &next).await;
        writer.hold();
        former.set("min-replicas-to-write", "1");
        promote(&next);
        until(async || former.info("connected_slaves") == "0").await;
        writer.process.cache.invalidate_tag("refused").await.unwrap_err();

        assert!(!flushes(&writer, &next).await);
        assert_eq!(next.command(&["EXISTS", "{hydracache}:default:t:refused"]), ":1\r\n");
    });
}

/// The server then looks like a replica that has missed the last writes.
#[test]
fn a_restart_from_an_old_snapshot_costs_no_flush() {
    let _turn = turn();
    let Some(mut server) = Server::start() else { return };
    let _replica = server.replica();
    let writer = Late::new(&server.url(), &Arc::default());
    run(async {
        // The server refuses it until the process that has sent the replica its data has exited.
        until(async || server.command(&["SAVE"]) == "+OK\r\n").await;
        writer.process.cache.invalidate_tag("other").await.unwrap();
        writer.hold();
        restart_later(&mut server).await;
        assert!(!flushes(&writer, &server).await);
    });
}

#[test]
fn a_moved_slot_costs_no_flush() {
    let _turn = turn();
    let Some(cluster) = Cluster::start() else { return };
    let home = cluster.home("hydracache").0;
    let writer = Late::new(&cluster.nodes[home].url(), &Arc::default());
    run(async {
        writer.process.cache.invalidate_tag("other").await.unwrap();
        writer.hold();
        cluster.migrate("hydracache").finish();
        assert!(!flushes(&writer, &cluster.nodes[(home + 1) % 3]).await);
    });
}

/// The tier reports that it cannot notice a failover there.
#[test]
fn without_the_right_to_info_a_closed_connection_costs_no_flush() {
    let _turn = turn();
    let Some(server) = Server::start() else { return };
    server.command(&["ACL", "SETUSER", "default", "-info"]);
    let writer = Late::new(&server.url(), &Arc::default());
    run(async {
        writer.process.cache.invalidate_tag("other").await.unwrap();
        writer.hold();
        close_connections(&server);
        assert!(!flushes(&writer, &server).await);
    });
    assert!(writer.process.status().limitations[0].contains("allow `INFO`, or call `flush`"));
}
