//! Nodes call the addresses of dead nodes. They must find those that come back, and nobody else.

use std::net::TcpListener;

use test_fixtures::nodes::{Node, settings};

use crate::advice::until_file_is_free;
use crate::log;
use crate::outages::free_addresses;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_of_another_installation_does_not_join_at_an_address_that_was_left() {
    log::record();
    let [address, _] = free_addresses();
    let production = Node::start(settings("production-0", &[])).await;
    let leaving = Node::start(settings("production-1", &[&production]).listen(&address)).await;
    leaving.cluster.stop().await.unwrap();
    drop(leaving);
    production.until("the address is free", |_| TcpListener::bind(&address).is_ok()).await;

    // The rest of staging has not started yet.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let staging = settings("staging-0", &[]).listen(&address).seed(silent.local_addr().unwrap().to_string());
    let staging = staging.start().await.unwrap();
    let is_refused = || log::count(&["had this address before", "staging-0"]) > 0;
    production.until("production calls", |_| is_refused() || staging.status().is_running).await;
    // The stranger gets as much time as a node of production needs to join.
    let _later = Node::start(settings("production-2", &[&production])).await;
    assert!(!staging.status().is_running, "{:?}", staging.status());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_whose_seed_is_gone_are_found_again_with_and_without_their_logs() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("log");
    let addresses = free_addresses();
    let seed = Node::start(settings("a", &[])).await;
    let member = |at: usize| settings(["c", "d"][at], &[&seed]).listen(&addresses[at]).without_vote();
    let again = [member(0).log_file(&file), member(1)];
    let (staying, c, d) = tokio::join!(
        Node::start(settings("b", &[&seed])),
        Node::start(member(0).log_file(&file)),
        Node::start(member(1))
    );
    seed.cluster.decommission().await.unwrap();
    drop((seed, c, d));
    staying.until("both seem dead", |status| ["c", "d"].iter().all(|id| status.missing.contains(*id))).await;

    until_file_is_free(&staying, &file).await;
    for settings in again {
        let node = settings.start().await.unwrap();
        staying.until("it has a lease again", |_| node.has_lease()).await;
    }
}

/// The first node founds a second cluster. If nobody noticed, each would miss the writes of the other.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_founder_without_seeds_that_restarts_is_found_by_a_node_that_has_other_seeds() {
    let [address, _] = free_addresses();
    let a = Node::start(settings("a", &[]).listen(&address)).await;
    let b = Node::start(settings("b", &[&a])).await;
    let c = Node::start(settings("c", &[&b])).await;
    c.until("three voters", |status| status.voters.len() == 3).await;
    b.cluster.decommission().await.unwrap();
    a.cluster.decommission().await.unwrap();
    drop((a, b));
    c.until("the address is free", |_| TcpListener::bind(&address).is_ok()).await;

    let again = settings("a", &[]).listen(&address).start().await.unwrap();
    c.until("each finds the other", |status| status.rival.is_some() && again.status().rival.is_some()).await;
    assert!(!again.has_lease() && !c.cluster.has_lease());
}

/// The test runs itself in a second process, with the seed in this variable.
#[cfg(unix)]
const SEED_OF_CLIENT: &str = "HYDRACACHE_TEST_SEED_OF_CLIENT";

#[cfg(unix)]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_paused_client_whose_seed_is_gone_is_found_again() {
    use std::process::{Child, Command, Stdio};

    use hydracache_runtime::ClusterControlPlane as _;

    struct Client(Child);

    impl Client {
        fn signal(&self, signal: &str) {
            assert!(
                Command::new("kill").args([signal, &self.0.id().to_string()]).status().unwrap().success()
            );
        }
    }

    impl Drop for Client {
        fn drop(&mut self) {
            let _ = self.0.kill();
        }
    }

    if let Ok(seed) = std::env::var(SEED_OF_CLIENT) {
        let client = Node::start(settings("web", &[]).seed(seed).client()).await;
        // The test closes the input after the pause.
        std::io::stdin().lines().for_each(drop);
        return client.until_it_answers().await;
    }
    let seed = Node::start(settings("a", &[])).await;
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.arg("a_paused_client_whose_seed_is_gone").env(SEED_OF_CLIENT, seed.cluster.address().to_string());
    let mut client = Client(command.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap());
    let staying = Node::start(settings("b", &[&seed])).await;
    staying.until("the client joins", |_| staying.cluster.membership().nodes().get("web").is_some()).await;
    seed.cluster.decommission().await.unwrap();
    drop(seed);

    client.signal("-STOP");
    staying.until("the client seems dead", |status| status.missing.contains("web")).await;
    client.signal("-CONT");
    assert!(client.0.wait().unwrap().success(), "the client gets no lease");
}
