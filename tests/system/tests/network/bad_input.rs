//! Wrong settings, and requests that no node would send.

use hydracache_cluster::{ErrorKind, HydraCluster};
use test_fixtures::nodes::{Node, settings};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

const TOKEN: &str = "a secret of 24 characters";

/// The status that a node returns.
async fn status(node: &Node, path: &str, headers: &str, body: &[u8]) -> u16 {
    let mut connection = TcpStream::connect(node.cluster.address()).await.unwrap();
    let head =
        format!("POST {path} HTTP/1.1\r\nhost: node\r\ncontent-length: {}\r\n{headers}\r\n", body.len());
    connection.write_all(head.as_bytes()).await.unwrap();
    // The node may refuse the headers and close the connection before it has read the body.
    let _ = connection.write_all(body).await;
    let mut answer = [0; 12];
    connection.read_exact(&mut answer).await.unwrap();
    std::str::from_utf8(&answer[9..]).unwrap().parse().unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_of_strangers_and_damaged_ones_are_refused() {
    let node = Node::start(settings("a", &[]).token(TOKEN)).await;
    let token = format!("authorization: Bearer {TOKEN}\r\n");
    let both = format!("{token}x-hydracache-cluster: orders\r\n");
    let other_cluster = format!("{token}x-hydracache-cluster: payments\r\n");
    let other_node = format!("{both}x-hydracache-recipient: 7\r\n");
    for path in ["/hydracache/v1/messages", "/hydracache/v1/gossip", "/hydracache/v1/load"] {
        assert_eq!(status(&node, path, "", b"").await, 401, "{path}");
        assert_eq!(status(&node, path, "authorization: Bearer guessed\r\n", b"").await, 401, "{path}");
        assert_eq!(status(&node, path, &other_cluster, b"").await, 421, "{path}");
        assert_eq!(status(&node, path, &other_node, b"").await, 421, "{path}");
        assert_eq!(status(&node, path, &both, b"\xff\xff\xff\xff\xff noise").await, 400, "{path}");
        assert_eq!(status(&node, path, &both, &vec![0; 17 * 1024 * 1024]).await, 413, "{path}");
    }
    assert_eq!(status(&node, "/hydracache/v2/messages", &both, b"").await, 404, "a later version");
    node.until_it_answers().await;
    node.cache.invalidate_tag("orders").await.unwrap();
}

#[tokio::test]
async fn wrong_settings_are_listed_with_a_cure() {
    let wrong = HydraCluster::builder("orders").listen("0.0.0.0:0").voters(2).token("short").start().await;
    let error = wrong.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Configuration);
    for cure in
        ["`node_id`", "`voters` is 2", "`token` has 5 characters", "set `advertise`", "`trust_network`"]
    {
        assert!(error.to_string().contains(cure), "{cure} is missing in: {error}");
    }
    let error = HydraCluster::builder("orders").node_id("a").listen("nowhere").start().await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Listen);
    assert!(error.to_string().contains("`nowhere`"), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_process_is_one_node() {
    let node = Node::start(settings("a", &[])).await;
    let error = node.cluster.member_cache().node_id("b").start().await.unwrap_err();
    assert!(error.to_string().contains("is the node `a`"), "{error}");
}
