//! Servers with TLS.

use std::sync::Arc;

use hydracache_cluster::{RedisServer, RedisTier};
use hydracache_runtime::HydraCache;
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use tempfile::TempDir;

use crate::cluster::Cluster;
use crate::process::{PATIENT, Process, run};
use crate::server::{Server, free_port, unique};
use crate::topology::{assert_shared, problem};
use crate::turn;
use crate::urls::problems_with;

struct Authority {
    pem: String,
    issuer: Issuer<'static, KeyPair>,
}

impl Authority {
    fn new() -> Self {
        let (mut own, key) = (CertificateParams::new(Vec::new()).unwrap(), KeyPair::generate().unwrap());
        own.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        // OpenSSL refuses an authority with the name of the certificate.
        own.distinguished_name.push(DnType::CommonName, "authority");
        Self { pem: own.self_signed(&key).unwrap().pem(), issuer: Issuer::new(own, key) }
    }

    /// A certificate and its key.
    fn sign(&self, host: &str) -> (String, String) {
        let key = KeyPair::generate().unwrap();
        let certificate = CertificateParams::new(vec![host.to_owned()]).unwrap();
        (certificate.signed_by(&key, &self.issuer).unwrap().pem(), key.serialize_pem())
    }

    /// Writes the files of a server, and returns its arguments.
    fn equip(&self, folder: &TempDir, host: &str, port: u16) -> Vec<String> {
        let ((certificate, key), mut arguments) =
            (self.sign(host), vec!["--tls-port".to_owned(), port.to_string()]);
        for (name, content) in [("ca-cert", &self.pem), ("cert", &certificate), ("key", &key)] {
            std::fs::write(folder.path().join(name), content).unwrap();
            arguments.extend([format!("--tls-{name}-file"), name.to_owned()]);
        }
        arguments
    }

    fn client(&self, url: &str) -> RedisTier {
        let (certificate, key) = self.sign("client");
        RedisTier::connect(RedisServer::new(url).authority(self.pem.clone()).certificate(certificate, key))
    }
}

fn assert_works(tier: impl Fn() -> RedisTier) {
    let source = Arc::default();
    let [here, there] = [(); 2].map(|()| Process::patient(tier(), &source));
    run(assert_shared(&here, &there));
}

#[test]
fn both_sides_of_an_encrypted_connection_need_a_certificate_of_the_authority() {
    let _turn = turn();
    let (authority, folder, port) = (Authority::new(), tempfile::tempdir().unwrap(), free_port());
    let arguments = authority.equip(&folder, "127.0.0.1", port);
    let Some(_server) = Server::with(folder, &arguments.iter().map(String::as_str).collect::<Vec<_>>())
    else {
        return;
    };
    let url = format!("rediss://127.0.0.1:{port}");
    assert!(
        problem(RedisTier::connect(&url)).contains("certificate"),
        "the system does not know the authority"
    );
    let trusting = RedisServer::new(&url).authority(authority.pem.clone());
    assert!(!problem(RedisTier::connect(trusting)).is_empty(), "the server asks for a certificate");
    assert_works(|| authority.client(&url));
}

#[test]
fn a_node_that_is_known_by_its_address_may_have_a_certificate_for_a_name() {
    let _turn = turn();
    let (authority, ports) = (Authority::new(), [(); 3].map(|()| free_port()));
    let prepare = |node: usize, folder: &TempDir| {
        let mut arguments =
            authority.equip(folder, ["localhost", "localhost", "third.invalid"][node], ports[node]);
        arguments.extend(["--tls-cluster", "yes"].map(str::to_owned));
        arguments
    };
    let Some(cluster) = Cluster::with(prepare) else { return };
    let [second, third] = [1, 2]
        .map(|node| std::iter::repeat_with(unique).find(|prefix| cluster.home(prefix).0 == node).unwrap());
    let tier = |prefix: &str| authority.client(&format!("rediss://localhost:{}", ports[0])).prefix(prefix);
    cluster.nodes[0].until(&["CLUSTER", "SHARDS"], &ports[1].to_string());
    cluster.nodes[0].until(&["CLUSTER", "SHARDS"], &ports[2].to_string());
    assert_works(|| tier(&second));
    assert!(problem(tier(&third)).contains("`subjectAltName`"), "nobody has named this host");
    cluster.nodes[2].set("cluster-announce-hostname", "third.invalid");
    cluster.nodes[0].until(&["CLUSTER", "NODES"], "third.invalid");
    assert_works(|| tier(&third));
}

/// Writes a self-signed certificate, and returns the arguments of a server with it.
fn self_signed(folder: &TempDir, is_ca: IsCa, port: u16) -> Vec<String> {
    let (mut own, key) =
        (CertificateParams::new(["127.0.0.1".to_owned()]).unwrap(), KeyPair::generate().unwrap());
    own.is_ca = is_ca;
    std::fs::write(folder.path().join("cert"), own.self_signed(&key).unwrap().pem()).unwrap();
    std::fs::write(folder.path().join("key"), key.serialize_pem()).unwrap();
    let arguments =
        format!("--tls-port {port} --tls-cert-file cert --tls-key-file key --tls-auth-clients no");
    arguments.split(' ').map(str::to_owned).collect()
}

#[test]
fn a_self_signed_certificate_needs_insecure_or_must_be_the_authority() {
    let _turn = turn();
    // `openssl req -x509` marks its certificates as authorities.
    for is_ca in [IsCa::Ca(BasicConstraints::Unconstrained), IsCa::ExplicitNoCa] {
        let (folder, port, can_be_trusted) =
            (tempfile::tempdir().unwrap(), free_port(), is_ca == IsCa::ExplicitNoCa);
        let arguments = self_signed(&folder, is_ca, port);
        let pem = std::fs::read(folder.path().join("cert")).unwrap();
        let Some(_server) = Server::with(folder, &arguments.iter().map(String::as_str).collect::<Vec<_>>())
        else {
            return;
        };
        let url = format!("rediss://127.0.0.1:{port}");
        assert_works(|| RedisTier::connect(format!("{url}/#insecure")));
        for problems in problems_with(&format!("{url}#insecure")) {
            assert!(problems.contains("is not verified"), "{problems}");
        }
        let [of_tier, of_bus] = crate::urls::refusals_of(&format!("{url}?insecure=true"));
        for error in [problem(RedisTier::connect(&url)), of_tier, of_bus] {
            assert!(error.contains("`#insecure`"), "{error}");
        }
        let trusting = || RedisTier::connect(RedisServer::new(&url).authority(pem.clone()));
        if can_be_trusted {
            assert_works(trusting);
        } else {
            assert!(problem(trusting()).contains("`#insecure`"));
        }
    }
}

#[test]
fn insecure_also_holds_for_the_server_to_which_a_cluster_or_a_sentinel_refers() {
    let _turn = turn();
    let (authority, ports) = (Authority::new(), [(); 4].map(|()| free_port()));
    let prepare = |node: usize, folder: &TempDir| {
        let mut arguments = authority.equip(folder, "other.invalid", ports[node]);
        arguments.extend(["--tls-cluster", "yes", "--tls-auth-clients", "no"].map(str::to_owned));
        arguments
    };
    let Some(cluster) = Cluster::with(prepare) else { return };
    let prefix = std::iter::repeat_with(unique).find(|prefix| cluster.home(prefix).0 == 1).unwrap();
    cluster.nodes[0].until(&["CLUSTER", "SHARDS"], &ports[1].to_string());
    assert_works(|| RedisTier::connect(format!("rediss://127.0.0.1:{}#insecure", ports[0])).prefix(&prefix));

    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("conf"), format!("sentinel monitor main 127.0.0.1 {} 1\n", ports[1]))
        .unwrap();
    let tls = prepare(3, &folder);
    let mut arguments = vec!["conf", "--sentinel", "--tls-replication", "yes"];
    arguments.extend(tls.iter().map(String::as_str));
    let _sentinel = Server::with(folder, &arguments).unwrap();
    let url = format!("rediss-sentinel://127.0.0.1:{}#main", ports[3]);
    assert_works(|| RedisTier::connect(format!("{url}#insecure")).prefix(&prefix));
    assert!(problem(RedisTier::connect(url)).contains("certificate"));
}

/// The variable with a URL. It marks the process that prints why it cannot connect.
const IN_SLIM_IMAGE: &str = "HYDRACACHE_IN_SLIM_IMAGE";

/// It does nothing unless the test below has started it.
#[test]
fn in_slim_image() {
    if let Ok(url) = std::env::var(IN_SLIM_IMAGE) {
        let cache = HydraCache::local().tier(RedisTier::connect(url)).tier_timeout(PATIENT).build();
        println!("{:?}", cache.invalidate_tag("any").wait_blocking().map_err(|error| error.to_string()));
    }
}

/// A server with a certificate of `authority`, and its port for TLS. Clients need no certificate.
fn encrypted_server(authority: &Authority) -> Option<(Server, u16)> {
    let folder = tempfile::tempdir().unwrap();
    let port = free_port();
    let mut arguments = authority.equip(&folder, "127.0.0.1", port);
    arguments.extend(["--tls-auth-clients", "no"].map(str::to_owned));
    Some((Server::with(folder, &arguments.iter().map(String::as_str).collect::<Vec<_>>())?, port))
}

#[test]
fn a_system_without_authorities_is_told_to_install_them() {
    let _turn = turn();
    let Some((server, port)) = encrypted_server(&Authority::new()) else { return };
    let empty = tempfile::tempdir().unwrap();
    let answer_with = |trusted: &str| {
        let mut process = test_tools::child::this_program();
        process.args(["--exact", "tls::in_slim_image", "--nocapture"]);
        process.env(IN_SLIM_IMAGE, format!("rediss://127.0.0.1:{port}"));
        process.env("SSL_CERT_FILE", server.folder.path().join(trusted)).env("SSL_CERT_DIR", empty.path());
        String::from_utf8(process.output().unwrap().stdout).unwrap()
    };
    let refused = answer_with("missing");
    assert!(refused.contains("`ca-certificates`") && !refused.contains("#insecure"), "{refused}");
    let cured = answer_with("ca-cert");
    assert!(cured.contains("Ok(())"), "{cured}");
}

#[test]
fn a_url_without_tls_for_an_encrypted_port_is_told_the_scheme() {
    let _turn = turn();
    let Some((_server, port)) = encrypted_server(&Authority::new()) else { return };
    for (url, cure) in [
        (format!("redis://127.0.0.1:{port}"), "`rediss://`"),
        (format!("redis://:password@127.0.0.1:{port}?protocol=resp2"), "`rediss://`"),
        (format!("redis-sentinel://127.0.0.1:{port}#main"), "`rediss-sentinel://`"),
    ] {
        let problem = problem(RedisTier::connect(url));
        assert!(problem.contains(cure), "{problem}");
    }
    let refused = problem(RedisTier::connect(format!("redis://127.0.0.1:{}", free_port())));
    assert!(!refused.contains("rediss"), "{refused}");
}
