//! Encrypted connections to Redis.
//!
//! The client of Redis could open them. But its features for TLS would also change the other connections of
//! the program, for example from OpenSSL to rustls.

use std::io::ErrorKind::{ConnectionReset, UnexpectedEof};
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::pem_errors::pem_problem;
use crate::tls_provider::provider;

const NO_AUTHORITIES: &str = "this system trusts no authority at all: install the package `ca-certificates`, or pass \
    the authority that has signed the certificate to `RedisServer::authority`";

pub(super) const MAY_LACK_TLS: &str =
    "(if this port has no TLS, write `redis` instead of `rediss` in the URL)";

/// The contents of PEM files.
#[derive(Clone, Default)]
pub(super) struct Certificates {
    /// By default, the authorities of the system are trusted.
    pub(super) authority: Option<Vec<u8>>,
    /// The chain and the private key of this client.
    pub(super) own: Option<(Vec<u8>, Vec<u8>)>,
}

impl Certificates {
    pub(super) fn is_empty(&self) -> bool {
        self.authority.is_none() && self.own.is_none()
    }

    /// Connects to a server whose certificate is valid for `name`. With `insecure`, any certificate will do.
    pub(super) async fn connect(
        &self,
        host: &str,
        port: u16,
        name: &str,
        insecure: bool,
    ) -> Result<TlsStream<TcpStream>, String> {
        let name = ServerName::try_from(name.to_owned()).map_err(|error| format!("`{name}`: {error}"))?;
        let connector = TlsConnector::from(Arc::new(self.config(insecure)?));
        let connected = async {
            let stream = TcpStream::connect((host, port)).await?;
            stream.set_nodelay(true)?;
            connector.connect(name, stream).await
        };
        connected.await.map_err(|error| self.with_advice(&error))
    }

    pub(super) fn config(&self, insecure: bool) -> Result<ClientConfig, String> {
        let provider = provider()?;
        let schemes = provider.signature_verification_algorithms.supported_schemes();
        let config = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
        let config = config.map_err(|error| error.to_string())?;
        let config = if insecure {
            config.dangerous().with_custom_certificate_verifier(Arc::new(AnyCertificate(schemes)))
        } else {
            config.with_root_certificates(self.roots()?)
        };
        let Some((chain, key)) = &self.own else { return Ok(config.with_no_client_auth()) };
        let key = PrivateKeyDer::from_pem_slice(key)
            .map_err(|error| format!("the key cannot be read: {}", pem_problem(&error, "private key")))?;
        config.with_client_auth_cert(read(chain, "chain")?, key).map_err(|error| error.to_string())
    }

    fn roots(&self) -> Result<RootCertStore, String> {
        let mut roots = RootCertStore::empty();
        let Some(authority) = &self.authority else {
            roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
            return Ok(roots);
        };
        for certificate in read(authority, "authority")? {
            roots.add(certificate).map_err(|error| format!("the authority is invalid: {error}"))?;
        }
        Ok(roots)
    }

    fn with_advice(&self, error: &std::io::Error) -> String {
        use rustls::CertificateError::{NotValidForName, NotValidForNameContext, Other, UnknownIssuer};
        let was_closed = matches!(error.kind(), UnexpectedEof | ConnectionReset);
        let cause = match error.get_ref().and_then(|cause| cause.downcast_ref()) {
            Some(rustls::Error::InvalidCertificate(cause)) => cause,
            Some(rustls::Error::InvalidMessage(_)) => return format!("{error} {MAY_LACK_TLS}"),
            _ if was_closed => return format!("{error} {MAY_LACK_TLS}"),
            _ => return error.to_string(),
        };
        if matches!(cause, UnknownIssuer) && self.roots().is_ok_and(|roots| roots.is_empty()) {
            return format!("{error}; {NO_AUTHORITIES}");
        }
        // rustls has no variants for these errors of webpki.
        let is = |name: &str| matches!(cause, Other(other) if format!("{other:?}").contains(name));
        let cure = if is("CaUsedAsEndEntity") {
            "give the server a certificate with `CA:FALSE` and pass its authority to `RedisServer::authority`"
        } else if is("UnsupportedCertVersion")
            || matches!(cause, NotValidForName | NotValidForNameContext { .. })
        {
            "give the server a certificate with the host of the URL in its `subjectAltName`"
        } else if matches!(cause, UnknownIssuer | Other(_)) {
            "pass the authority that has signed it to `RedisServer::authority`"
        } else {
            return error.to_string();
        };
        format!("{error}; {cure}, or end the URL with `#insecure` to accept any certificate")
    }
}

/// The verifier of `#insecure`.
///
/// It checks no signature either. That of an unknown key proves nothing, and the check would refuse the
/// certificates of X.509 version 1 that older OpenSSL makes.
#[derive(Debug)]
struct AnyCertificate(Vec<SignatureScheme>);

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.clone()
    }
}

fn read(text: &[u8], what: &str) -> Result<Vec<CertificateDer<'static>>, String> {
    let error = match CertificateDer::pem_slice_iter(text).collect::<Result<Vec<_>, _>>() {
        Ok(all) if !all.is_empty() => return Ok(all),
        Ok(_) => pem::Error::NoItemsFound,
        Err(error) => error,
    };
    Err(format!("the {what} cannot be read: {}", pem_problem(&error, "certificate")))
}
