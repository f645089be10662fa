//! Encrypted connections between nodes, with certificates on both sides (mutual TLS).

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use hydracache_cluster_clients::__private::{pem_problem, provider};
use hydracache_runtime::bus_support::masked;
use rustls::client::ResolvesClientCert;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::{ClientHello, ResolvesServerCert, WebPkiClientVerifier};
use rustls::sign::CertifiedKey;
use rustls::version::TLS13;
use rustls::{ClientConfig, RootCertStore, ServerConfig, SignatureScheme};

/// How often the files of the certificate are read again.
const RELOAD: Duration = Duration::from_secs(60);

/// The certificates with which the nodes of a cluster recognise each other (mutual TLS). For
/// [`HydraClusterBuilder::tls`](crate::HydraClusterBuilder::tls).
///
/// Use an authority of your own that signs nothing but the certificates of this cluster: whoever has one of
/// them can read and change everything in the caches. Each certificate must be valid for the name of the
/// cluster as its DNS name, and for clients as well as for servers.
///
/// To rotate the certificate of a node, replace its two files. They are read again within a minute. To
/// replace the authority, put both authorities into its file, restart all nodes, and then rotate the
/// certificates.
#[derive(Debug, Clone)]
pub struct ClusterTls {
    certificate: PathBuf,
    key: PathBuf,
    authority: PathBuf,
}

impl ClusterTls {
    /// The paths of three PEM files: the certificate of this node with its chain, its private key, and the
    /// authorities that have signed the certificates of all nodes. They are read when the node starts.
    pub fn from_files(
        certificate: impl Into<PathBuf>,
        key: impl Into<PathBuf>,
        authority: impl Into<PathBuf>,
    ) -> Self {
        Self { certificate: certificate.into(), key: key.into(), authority: authority.into() }
    }
}

/// The two sides of each connection.
#[derive(Debug, Clone)]
pub(super) struct Configs {
    pub(super) server: Arc<ServerConfig>,
    pub(super) client: ClientConfig,
    /// The name that all certificates have.
    pub(super) name: ServerName<'static>,
}

impl Configs {
    /// Reads the files. An error says which one is wrong.
    pub(super) fn new(tls: &ClusterTls, cluster: &str) -> Result<Self, String> {
        // The errors below name the paths.
        if [&tls.certificate, &tls.key, &tls.authority].iter().any(|path| is_content(path)) {
            return Err(
                "`ClusterTls::from_files` takes paths, but has got the content of a PEM file; write that \
                        to a file, and pass its path"
                    .to_owned(),
            );
        }
        let name = ServerName::try_from(cluster.to_owned());
        let name =
            name.map_err(|_| format!("`{cluster}` is no DNS name, so certificates cannot contain it"))?;
        let roots = Arc::new(authorities(&tls.authority)?);
        let certificate = Arc::new(Certificate::read(tls)?);
        let failed = |error: &dyn fmt::Display| format!("TLS cannot be used: {error}");
        let verifier = WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), provider()?);
        let verifier = verifier.build().map_err(|error| failed(&error))?;
        let server = ServerConfig::builder_with_provider(provider()?).with_protocol_versions(&[&TLS13]);
        let server = server.map_err(|error| failed(&error))?.with_client_cert_verifier(verifier);
        let server = server.with_cert_resolver(Arc::clone(&certificate) as _);
        let client = ClientConfig::builder_with_provider(provider()?).with_protocol_versions(&[&TLS13]);
        let client = client.map_err(|error| failed(&error))?.with_root_certificates(roots);
        Ok(Self { server: Arc::new(server), client: client.with_client_cert_resolver(certificate), name })
    }
}

fn is_content(path: &Path) -> bool {
    path.to_string_lossy().contains("-----BEGIN")
}

fn authorities(path: &Path) -> Result<RootCertStore, String> {
    let mut roots = RootCertStore::empty();
    for authority in certificates(path).map_err(|problem| format!("the authority {problem}"))? {
        roots
            .add(authority)
            .map_err(|error| format!("the authority `{}` is invalid: {error}", path.display()))?;
    }
    Ok(roots)
}

/// All certificates of a file. It must have one.
fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let error = match CertificateDer::pem_file_iter(path).and_then(Iterator::collect::<Result<Vec<_>, _>>) {
        Ok(all) if !all.is_empty() => return Ok(all),
        Ok(_) => pem::Error::NoItemsFound,
        Err(error) => error,
    };
    Err(unreadable(path, &error, "certificate"))
}

fn unreadable(path: &Path, error: &pem::Error, item: &str) -> String {
    format!("`{}` cannot be read: {}", path.display(), pem_problem(error, item))
}

/// The certificate of this node, as its files contain it now.
#[derive(Debug)]
struct Certificate {
    files: ClusterTls,
    current: Mutex<(Instant, Arc<CertifiedKey>)>,
}

impl Certificate {
    fn read(files: &ClusterTls) -> Result<Self, String> {
        let current = Mutex::new((Instant::now(), read_certificate(files)?));
        Ok(Self { files: files.clone(), current })
    }

    /// The certificate. Keeps the last one if the files cannot be read.
    fn at(&self, now: Instant) -> Arc<CertifiedKey> {
        let mut current = self.current.lock().unwrap_or_else(PoisonError::into_inner);
        if now >= current.0 + RELOAD {
            current.0 = now;
            match read_certificate(&self.files) {
                Ok(certificate) => current.1 = certificate,
                Err(error) => {
                    tracing::error!("the former certificate of this node is used on: {}", masked(&error));
                }
            }
        }
        Arc::clone(&current.1)
    }
}

fn read_certificate(files: &ClusterTls) -> Result<Arc<CertifiedKey>, String> {
    let chain = certificates(&files.certificate)?;
    let key = PrivateKeyDer::from_pem_file(&files.key);
    let key = key.map_err(|error| unreadable(&files.key, &error, "private key"))?;
    let certified = CertifiedKey::from_der(chain, key, &*provider()?);
    certified.map(Arc::new).map_err(|error| {
        let (certificate, key) = (files.certificate.display(), files.key.display());
        format!("`{key}` is not the key of `{certificate}`: {error}")
    })
}

impl ResolvesServerCert for Certificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.at(Instant::now()))
    }
}

impl ResolvesClientCert for Certificate {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(self.at(Instant::now()))
    }

    fn has_certs(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use rcgen::{CertificateParams, KeyPair};

    use super::*;

    fn write(files: &ClusterTls) {
        let key = KeyPair::generate().unwrap();
        let certificate =
            CertificateParams::new(vec!["orders".to_owned()]).unwrap().self_signed(&key).unwrap();
        fs::write(&files.certificate, certificate.pem()).unwrap();
        fs::write(&files.key, key.serialize_pem()).unwrap();
    }

    #[test]
    fn a_new_certificate_is_used_within_a_minute_and_a_damaged_one_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let files = ClusterTls::from_files(folder.path().join("node.pem"), folder.path().join("key.pem"), "");
        write(&files);
        let (start, certificate) = (Instant::now(), Certificate::read(&files).unwrap());
        let first = certificate.at(start);
        write(&files);
        assert!(Arc::ptr_eq(&first, &certificate.at(start + RELOAD / 2)));
        let second = certificate.at(start + RELOAD * 2);
        assert_ne!(first.cert, second.cert);
        fs::write(&files.key, "noise").unwrap();
        assert!(Arc::ptr_eq(&second, &certificate.at(start + RELOAD * 4)));
    }

    #[test]
    fn a_reload_logs_nothing_of_a_key_without_line_breaks() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        let files = ClusterTls::from_files(path("node.pem"), path("key.pem"), "");
        let log_of_reload = || {
            write(&files);
            let certificate = Certificate::read(&files).unwrap();
            fs::write(&files.key, fs::read_to_string(&files.key).unwrap().replace('\n', "\\n")).unwrap();
            let (log, _collecting) = test_tools::log::Log::of_this_thread();
            drop(certificate.at(Instant::now() + RELOAD));
            log.text()
        };
        let log = log_of_reload();
        assert!(log.contains("line breaks"), "{log}");
        assert_eq!(log, log_of_reload(), "another key gives the same text");
    }

    #[test]
    fn errors_name_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        let files = ClusterTls::from_files(path("node.pem"), path("key.pem"), path("authority.pem"));
        let error = || Configs::new(&files, "orders").unwrap_err();
        assert!(error().contains("authority.pem"), "{}", error());
        write(&files);
        fs::copy(path("node.pem"), path("authority.pem")).unwrap();
        assert!(Configs::new(&files, "orders").is_ok());
        fs::write(path("key.pem"), KeyPair::generate().unwrap().serialize_pem()).unwrap();
        assert!(error().contains("is not the key of"), "{}", error());
        assert!(Configs::new(&files, "no name").unwrap_err().contains("no DNS name"));
    }
}
