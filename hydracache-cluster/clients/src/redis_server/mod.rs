//! [`RedisServer`]: the URL and the certificates of a server.
//!
//! | file | contains |
//! |---|---|
//! | `discovery.rs` | the way to the server that accepts writes: Sentinels and clusters |
//! | `node.rs` | connects to one server, under a name that its certificate has |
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
mod node;
mod tls;

use std::fmt;

use redis::{ConnectionAddr, ConnectionInfo, IntoConnectionInfo, ProtocolVersion, RedisError, RedisResult};

use self::credentials::Provider;
use self::node::tls_address;
use self::tls::Certificates;

pub(crate) use answers::{accepted, is_full, is_refused, is_unsupported};
pub use credentials::RedisCredentials;
pub(crate) use link::Link;

const SENTINEL_PORT: &str = ":26379";

/// One or more servers of Redis or Valkey, and how to log in there.
///
/// A URL string is enough in most programs, because it converts to this type.
///
/// | URL | server |
/// |---|---|
/// | `redis://user:password@host:6379/0` | A single one. The login, the port and the number of the database can be left out. |
/// | `redis://host-1,host-2:6380` | A cluster, or a primary with replicas. One host of them that answers is enough in a cluster. |
/// | `redis-sentinel://host-1,host-2:26380#main` | The primary that Sentinels watch under the name `main`. |
/// | `rediss://…`, `rediss-sentinel://…` | The same with TLS. |
/// | `unix:///run/redis.sock` | A local one. |
///
/// The login is that of the servers. A Sentinel gets the same one if it asks for a password. For a login that
/// expires, see [`credentials`](Self::credentials).
///
/// A server that refuses the protocol RESP3 is asked in RESP2. `?protocol=resp2` at the end of the URL skips
/// the first attempt.
///
/// A cluster or a Sentinel may refer to an IP address. With TLS, the certificate there must be valid for that
/// address, for the `hostname` that the cluster announces for it, or for a host of the URL.
///
/// ```
/// # use hydracache_cluster_clients::{RedisServer, RedisTier};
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

#[derive(Clone)]
struct Url {
    /// Sentinels, or servers of which at least one leads to the right one.
    hosts: Vec<ConnectionInfo>,
    /// The name under which the Sentinels know the primary.
    watched_as: Option<String>,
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
    /// # use hydracache_cluster_clients::{RedisCredentials, RedisServer, RedisTier};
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
        let Url { hosts, watched_as } = self.url.as_ref().ok()?;
        hosts
            .iter()
            .map(|host| format!("{}/{} {watched_as:?}", host.addr(), host.redis_settings().db()))
            .min()
    }

    /// Says what is wrong with the URL or the certificates.
    pub(crate) fn check(&self) -> Result<(), String> {
        let url = self.url.as_ref().map_err(|error| {
            format!("the URL of the Redis server is invalid: {error}; use one like `redis://host:6379`")
        })?;
        let usable = match tls_address(&url.hosts[0]) {
            Some(_) => self.certificates.config().map(drop),
            None if self.certificates.is_empty() => Ok(()),
            None => Err("they need a URL that begins with `rediss://`".to_owned()),
        };
        usable.map_err(|reason| format!("the certificates for the Redis server cannot be used: {reason}"))
    }
}

impl Url {
    fn parse(url: &str) -> Result<Self, String> {
        let (scheme, rest) = url.split_once("://").ok_or("it has no scheme")?;
        let (scheme, rest, watched_as) = match scheme.strip_suffix("-sentinel") {
            None => (scheme, rest, None),
            Some(scheme) => {
                let named = rest.rsplit_once('#').filter(|(_, name)| !name.is_empty());
                let (rest, name) =
                    named.ok_or("the name of the primary is missing: add it at the end, such as `#main`")?;
                (scheme, rest, Some(name.to_owned()))
            }
        };
        let (authority, path) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
        let (login, hosts) = authority.split_at(authority.rfind('@').map_or(0, |at| at + 1));
        let host = |host: &str| {
            let has_port = host.rsplit_once(':').is_some_and(|(_, port)| !port.contains(']'));
            let port = if watched_as.is_some() && !has_port { SENTINEL_PORT } else { "" };
            let info = connection_info(scheme, &format!("{login}{host}{port}{path}"))?;
            if path.split(['?', '&']).skip(1).any(|setting| setting.starts_with("protocol=")) {
                return Ok(info);
            }
            // Only the third version of the protocol reports changes on the same connection.
            let settings = info.redis_settings().clone().set_protocol(ProtocolVersion::RESP3);
            Ok(info.set_redis_settings(settings))
        };
        let hosts = hosts.split(',').map(host).collect::<RedisResult<_>>();
        Ok(Self { hosts: hosts.map_err(|error: RedisError| error.to_string())?, watched_as })
    }
}

/// Without its features for TLS, the client of Redis refuses such a URL. It gets one only with `#insecure`,
/// which the program must have enabled there.
fn connection_info(scheme: &str, rest: &str) -> RedisResult<ConnectionInfo> {
    let has_tls = ["rediss", "valkeys"].iter().any(|known| scheme.eq_ignore_ascii_case(known));
    if !has_tls || rest.contains('#') {
        return format!("{scheme}://{rest}").into_connection_info();
    }
    let info = format!("redis://{rest}").into_connection_info()?;
    let ConnectionAddr::Tcp(host, port) = info.addr().clone() else { return Ok(info) };
    Ok(info.set_addr(ConnectionAddr::TcpTls { host, port, insecure: false, tls_params: None }))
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

    fn hosts(url: &str) -> Result<String, String> {
        let url = Url::parse(url)?;
        let hosts: Vec<String> = url.hosts.iter().map(|host| host.addr().to_string()).collect();
        Ok(hosts.join(" ") + &url.watched_as.map(|name| format!(" {name}")).unwrap_or_default())
    }

    #[test]
    fn each_form_of_url_is_understood() {
        for (url, expected) in [
            ("redis://a", "a:6379"),
            ("redis://user:p%40ss@a:1,b:2/3", "a:1 b:2"),
            ("rediss://[::1]:1", "::1:1"),
            ("redis-sentinel://a,b:2/3#main", "a:26379 b:2 main"),
            ("rediss-sentinel://:secret@[::1]#main", "::1:26379 main"),
            ("unix:///run/redis.sock", "/run/redis.sock"),
        ] {
            assert_eq!(hosts(url).as_deref(), Ok(expected), "{url}");
        }
        let both = Url::parse("redis://user:p%40ss@a,b/3").unwrap();
        for host in &both.hosts {
            let login = host.redis_settings();
            assert_eq!((login.username(), login.password(), login.db()), (Some("user"), Some("p@ss"), 3));
        }
    }

    #[test]
    fn an_invalid_url_says_what_is_missing() {
        assert!(hosts("localhost").unwrap_err().contains("scheme"));
        assert!(hosts("redis-sentinel://a").unwrap_err().contains("`#main`"));
        assert!(hosts("http://a").is_err());
    }

    #[test]
    fn certificates_need_tls_and_must_be_readable() {
        let problem = |url: &str, pem: &str| RedisServer::new(url).authority(pem).check().unwrap_err();
        assert!(problem("redis://a", "").contains("rediss://"));
        assert!(problem("rediss://a", "no certificate").contains("contains no certificate"));
    }
}
