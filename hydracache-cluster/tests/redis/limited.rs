//! Servers and users that lack commands.

use std::sync::Arc;

use hydracache_cluster::{RedisBus, RedisTier};

use crate::process::{Process, run};
use crate::server::{Server, on_both_servers};
use crate::topology::{assert_shared, change, invalidations_arrive};

/// Checks that values are shared and invalidated, and returns the limitations.
pub(crate) fn limitations(url: &str) -> Vec<String> {
    let source = Arc::default();
    let [here, there] = [(); 2].map(|()| Process::patient(RedisTier::connect(url), &source));
    run(async {
        assert_shared(&here, &there).await;
        there.read("key").await;
        change(&here, &there, 1).await;
        // The erasure after a flush must not cost the connection.
        here.cache.flush().await.unwrap();
        here.cache.drain(crate::process::PATIENT).await.unwrap();
        here.read("key").await;
    });
    assert_eq!(here.status().last_error, None);
    here.status().limitations
}

fn assert_the_bus_works(url: &str) {
    run(invalidations_arrive(RedisBus::connect(url).unwrap(), RedisBus::connect(url).unwrap()));
}

#[test]
fn a_server_that_lacks_a_command_is_used_and_the_consequence_is_named() {
    on_both_servers(|| {
        for (command, consequence) in [
            ("CLIENT", "one `near_lease`"),
            ("HELLO", "one `near_lease`"),
            ("INFO", "can come back"),
            ("EVAL", "no scripts"),
        ] {
            let Some(server) =
                Server::with(tempfile::tempdir().unwrap(), &["--rename-command", command, "HIDDEN"])
            else {
                return;
            };
            let found = limitations(&server.url());
            assert!(matches!(&found[..], [only] if only.contains(consequence)), "{command}: {found:?}");
            assert_the_bus_works(&server.url());
        }
    });
}

/// Creates a user with the commands that the documentation in `source` lists, and returns its URL.
fn documented_user(server: &Server, name: &str, keys: &str, source: &str) -> String {
    let list = source.split("with restricted rights").nth(1).unwrap().split("In a cluster").next().unwrap();
    let commands = list.split('`').filter(|word| word.chars().all(|letter| letter.is_ascii_uppercase()));
    let rights: Vec<String> = commands.map(|command| format!("+{command}")).collect();
    let mut words = vec!["ACL", "SETUSER", name, "on", ">secret", keys];
    words.extend(rights.iter().map(String::as_str));
    assert_eq!(server.command(&words), "+OK\r\n");
    format!("redis://{name}:secret@127.0.0.1:{}/3", server.port)
}

#[test]
fn the_documented_rights_are_enough() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let tier = documented_user(
            &server,
            "tier",
            "~{hydracache}:*",
            include_str!("../../clients/src/redis_tier/mod.rs"),
        );
        assert_eq!(limitations(&tier), [""; 0]);
        server.set("maxmemory", "1");
        assert_the_bus_works(&documented_user(
            &server,
            "bus",
            "~hydracache:*",
            include_str!("../../clients/src/redis_bus/mod.rs"),
        ));
        assert_eq!(server.command(&["ACL", "LOG"]), "*0\r\n");
    });
}
