//! Nodes with certificates.

use std::fs;
use std::path::Path;

use hydracache_cluster::ClusterTls;
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::log;
use crate::nodes::{Node, settings};

/// Writes an authority and a certificate that it has signed.
fn certificates(folder: &Path) -> ClusterTls {
    let mut authority = CertificateParams::new(Vec::new()).unwrap();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let (authority_key, key) = (KeyPair::generate().unwrap(), KeyPair::generate().unwrap());
    let own = authority.self_signed(&authority_key).unwrap();
    let node = CertificateParams::new(vec!["orders".to_owned()]).unwrap();
    let node = node.signed_by(&key, &Issuer::new(authority, authority_key)).unwrap();
    let write = |name: &str, content: String| {
        let path = folder.join(name);
        fs::write(&path, content).unwrap();
        path
    };
    let (node, key) = (write("node.pem", node.pem()), write("key.pem", key.serialize_pem()));
    ClusterTls::from_files(node, key, write("authority.pem", own.pem()))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_nodes_of_the_same_authority_meet() {
    log::record();
    let (folder, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (tls, foreign) = (certificates(folder.path()), certificates(other.path()));
    let a = Node::start(settings("a", &[]).tls(tls.clone())).await;
    // Neither hears anything of the cluster, and none founds one, because its seed does not answer.
    let stranger = settings("c", &[&a]).tls(foreign).start().await.unwrap();
    let plain = settings("d", &[&a]).start().await.unwrap();

    let b = Node::start(settings("b", &[&a]).tls(tls)).await;
    a.until("two nodes", |status| status.learners.len() == 1).await;
    b.until_it_answers().await;
    b.cache.invalidate_tag("orders").await.unwrap();

    let mut connection = TcpStream::connect(a.cluster.address()).await.unwrap();
    connection.write_all(b"POST /hydracache/v1/messages HTTP/1.1\r\nhost: node\r\n\r\n").await.unwrap();
    let mut answer = Vec::new();
    // The node may also reset the connection.
    let _ = connection.read_to_end(&mut answer).await;
    assert!(!answer.starts_with(b"HTTP"), "{answer:?}");
    assert!(!stranger.status().is_running && !plain.status().is_running);
    assert_eq!(a.cache.cluster_diagnostics().unwrap().participant_count(), 2);
    assert_eq!(log::count(&["without a valid certificate"]), 1);
}
