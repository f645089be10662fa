//! [`RedisServer`]: the URL and the certificates of a server.
//!
//! | file | contains |
//! |---|---|
//! | `url.rs` | reads the URL, and finds the parts of it that have no effect |
//! | `discovery.rs` | the way to the server that accepts writes: Sentinels and clusters |
//! | `node.rs` | connects to one server, under a name that its certificate has |
//! | `login.rs` | tells settings that a server refuses from a server that is down |
//! | `credentials.rs` | logins that change |
//! | `tls.rs` | encrypted connections |
//! | `answers.rs` | errors among the answers |
//! | `link.rs` | an open connection, which follows names that move to another node |
//! | `identity.rs` | what identifies the data of a server |

mod answers;
mod credentials;
mod discovery;
mod identity;
mod link;
mod login;
mod node;
mod tls;
mod url;

use std::fmt;

use hydracache_runtime::bus_support::{Finding, ProblemKind};

use self::credentials::Provider;
use self::node::tls_address;
use self::tls::Certificates;
use self::url::Url;

pub(crate) use answers::{accepted, is_full, is_refused, is_unsupported};
pub use credentials::RedisCredentials;
pub(crate) use identity::{Identity, field as info_field};
pub(crate) use link::Link;
pub(crate) use login::Access;

/// One or more servers of Redis or Valkey, and how to log in there.
///
/// A URL string is enough in most programs, because it converts to this type.
///
/// | URL | server |
/// |---|---|
/// | `redis://user:password@host:6379/0` | A single one. The login, the port and the number of the database can be left out. |
/// | `redis://host-1,host-2:6380` | A cluster, or a primary with replicas. One host of them that answers is enough in a cluster. |
/// | `redis-sentinel://host-1,host-2:26380#main` | The primary that Sentinels watch under the name `main`. |
/// | `rediss://…`, `rediss-sentinel://…` | Any of those above, with TLS. |
/// | `rediss://host#insecure`, `rediss-sentinel://host#main#insecure` | TLS that accepts any certificate, such as a self-signed one. |
/// | `unix:///run/redis.sock` | A local one. |
///
/// The login is that of the servers. A Sentinel gets the same one if it asks for a password. For a login that
/// expires, see [`credentials`](Self::credentials).
///
/// A server that refuses the protocol RESP3 is asked in RESP2. `?protocol=resp2` at the end of the URL skips
/// the first attempt. The URL of a socket also takes `db`, `user` and `pass`. Any other parameter has no
/// effect. It is an error if it is about TLS, the login or the database, such as `?ssl=true`, and otherwise
/// reported as a problem. In a user or a password, write `/` as `%2F`, `?` as `%3F`, `#` as
/// `%23` and `%` as `%25`.
///
/// With `#insecure`, anybody who can redirect the connection can read the password and change cached values.
/// So it is reported as a problem too. Prefer [`authority`](Self::authority), which `#insecure` overrides.
///
/// A cluster or a Sentinel may refer to an IP address. With TLS, the certificate there must be valid for that
/// address, for the `hostname` that the cluster announces for it, or for a host of the URL.
///
/// ```
/// # mod hydracache { pub use hydracache_cluster_clients as tier; }
/// use hydracache::tier::{RedisServer, RedisTier};
///
/// # fn example() -> std::io::Result<RedisTier> {
/// let server = RedisServer::new("rediss://cache.example.com").authority(std::fs::read("authority.pem")?);
/// let tier = RedisTier::connect(server).prefix("shop-production");
/// # Ok(tier)
/// # }
/// ```
#[derive(Clone)]
pub struct RedisServer {
    /// Or what is wrong with the URL.
    url: Result<Url, String>,
    certificates: Certificates,
    credentials: Provider,
}

impl RedisServer {
    /// The servers with this URL. An invalid one is reported when the server is used.
    pub fn new(url: impl AsRef<str>) -> Self {
        Self {
            url: Url::parse(url.as_ref()),
            certificates: Certificates::default(),
            credentials: Provider::default(),
        }
    }

    /// Asks `provide` for the login before each attempt to connect, instead of using the password in the URL.
    /// Use it for tokens that expire, such as those of AWS IAM, and for passwords that are rotated.
    ///
    /// It runs in a tokio runtime on the thread of the connection, so it must not block. After an error, a
    /// panic or ten seconds, the attempt has failed and is repeated, up to twice a second. So keep a token
    /// that is costly to get until it expires. An open connection does not log in again: when the server
    /// closes it, a new one is opened.
    ///
    /// ```
    /// # mod hydracache { pub use hydracache_cluster_clients as tier; }
    /// use hydracache::tier::{RedisCredentials, RedisServer, RedisTier};
    ///
    /// async fn token() -> std::io::Result<String> {
    ///     Ok("from your secret manager".to_owned())
    /// }
    ///
    /// let server = RedisServer::new("rediss://cache.example.com")
    ///     .credentials(|| async { token().await.map(|token| RedisCredentials::new(token).user("orders")) });
    /// let tier = RedisTier::connect(server).prefix("shop-production");
    /// ```
    #[must_use]
    pub fn credentials<F, E>(self, provide: impl Fn() -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<RedisCredentials, E>> + Send + 'static,
        E: fmt::Display,
    {
        Self { credentials: Provider::new(provide), ..self }
    }

    /// Trusts the certificates that this authority has signed, instead of those that the system trusts. `pem`
    /// is the content of a PEM file. Needs a URL with TLS.
    #[must_use]
    pub fn authority(mut self, pem: impl Into<Vec<u8>>) -> Self {
        self.certificates.authority = Some(pem.into());
        self
    }

    /// Presents a certificate to the server (mutual TLS). The arguments are the contents of PEM files: the
    /// certificate with its chain, and its private key. Needs a URL with TLS.
    #[must_use]
    pub fn certificate(mut self, chain: impl Into<Vec<u8>>, key: impl Into<Vec<u8>>) -> Self {
        self.certificates.own = Some((chain.into(), key.into()));
        self
    }

    /// The first host, the database and the name of the primary.
    pub(crate) fn place(&self) -> Option<String> {
        let Url { hosts, watched_as, .. } = self.url.as_ref().ok()?;
        hosts
            .iter()
            .map(|host| format!("{}/{} {watched_as:?}", host.addr(), host.redis_settings().db()))
            .min()
    }

    pub(crate) fn setup_problems(&self) -> Vec<(ProblemKind, Finding)> {
        self.url.as_ref().map_or_default(|url| url.problems.clone())
    }

    /// Says what is wrong with the URL or the certificates.
    pub(crate) fn check(&self) -> Result<(), String> {
        let url = self.url.as_ref().map_err(|error| {
            format!("the URL of the Redis server is invalid: {error}; use one like `redis://host:6379`")
        })?;
        if let Some(refusal) = &url.refusal {
            return Err(refusal.clone());
        }
        let usable = match tls_address(&url.hosts[0]) {
            Some(_) => self.certificates.config(false).map(drop),
            None if self.certificates.is_empty() => Ok(()),
            None => Err("they need a URL that begins with `rediss://`".to_owned()),
        };
        usable.map_err(|reason| format!("the certificates for the Redis server cannot be used: {reason}"))
    }
}

impl<T: AsRef<str>> From<T> for RedisServer {
    fn from(url: T) -> Self {
        Self::new(url)
    }
}

impl fmt::Debug for RedisServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Without the password.
        let hosts = self.url.as_ref().map(|url| {
            let hosts = url.hosts.iter().map(|host| host.addr().to_string());
            hosts.collect::<Vec<_>>().join(",")
        });
        f.debug_struct("RedisServer").field("hosts", &hosts).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificates_need_tls_and_must_be_readable() {
        let problem = |url: &str, pem: &str| RedisServer::new(url).authority(pem).check().unwrap_err();
        assert!(problem("redis://a", "").contains("rediss://"));
        assert!(problem("rediss://a", "no certificate").contains("contains no certificate"));
    }
}
