//! Nodes with certificates.

use std::fs;
use std::path::Path;

use hydracache_cluster::ClusterTls;
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use test_fixtures::nodes::{Node, settings};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::log;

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

/// Whether a text has a part of the key, as it is or as a list of bytes.
fn shows(text: &str, key: &str) -> bool {
    let bytes: Vec<u8> =
        text.split(|it: char| !it.is_ascii_digit()).filter_map(|it| it.parse().ok()).collect();
    let part = &key.lines().nth(2).unwrap()[..16];
    text.contains(part) || String::from_utf8_lossy(&bytes).contains(part)
}

#[tokio::test]
async fn the_error_for_a_key_without_line_breaks_shows_nothing_of_it() {
    for line_break in ["\\n", " "] {
        // The key may also be in the same file as a certificate.
        for file in ["key.pem", "node.pem", "authority.pem"] {
            let folder = tempfile::tempdir().unwrap();
            let tls = certificates(folder.path());
            let key = fs::read_to_string(folder.path().join("key.pem")).unwrap();
            fs::write(folder.path().join(file), key.replace('\n', line_break)).unwrap();
            let error = settings("a", &[]).tls(tls).start().await.unwrap_err().to_string();
            assert!(!shows(&error, &key), "{error}");
            assert!(error.contains(file) && error.contains("line breaks"), "{error}");
        }
    }
}

#[tokio::test]
async fn the_error_for_a_key_in_place_of_its_path_shows_nothing_of_it() {
    let folder = tempfile::tempdir().unwrap();
    certificates(folder.path());
    let key = fs::read_to_string(folder.path().join("key.pem")).unwrap();
    let tls =
        ClusterTls::from_files(folder.path().join("node.pem"), &key, folder.path().join("authority.pem"));
    let error = settings("a", &[]).tls(tls).start().await.unwrap_err().to_string();
    assert!(!shows(&error, &key) && error.contains("takes paths"), "{error}");
}
