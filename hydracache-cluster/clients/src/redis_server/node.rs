//! One server among several, and the names under which it is reached.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use redis::aio::MultiplexedConnection;
use redis::{
    AsyncConnectionConfig, Client, ConnectionAddr, ConnectionInfo, ProtocolVersion, RedisError, RedisResult,
};
use tokio::sync::Notify;
use tokio::task::JoinSet;

use super::RedisServer;
use super::login::{NotConnected, Refusal};
use super::tls::MAY_LACK_TLS;

/// How long one server may take to accept a connection and to answer the first commands.
pub(super) const SERVER_TIMEOUT: Duration = Duration::from_secs(2);

/// The address of one server.
#[derive(Clone)]
pub(super) struct Node {
    pub(super) info: ConnectionInfo,
    /// Other names for which its certificate may be valid.
    pub(super) aliases: Vec<String>,
}

/// A connection that has logged in.
pub(super) struct Opened {
    pub(super) connection: MultiplexedConnection,
    /// Runs an encrypted connection, until it is dropped.
    pub(super) task: JoinSet<()>,
    /// Whether the server can send messages besides answers.
    pub(super) has_resp3: bool,
    /// `false` if the command would close the connection.
    pub(super) takes_info: bool,
}

impl RedisServer {
    /// The node to which another one has referred, as `host:port`. It gets the same login.
    pub(super) async fn referred(
        &self,
        from: ConnectionInfo,
        mut connection: MultiplexedConnection,
        to: &str,
    ) -> Result<Node, String> {
        let mut aliases = self.tls_hosts();
        if !aliases.is_empty() {
            // A user without the right to this command still has the hosts of the URL.
            let nodes = redis::cmd("CLUSTER").arg("NODES").query_async::<String>(&mut connection).await;
            aliases.splice(..0, hostname(&nodes.unwrap_or_default(), to));
        }
        Ok(Node { info: moved(from, to)?, aliases })
    }

    pub(super) fn tls_hosts(&self) -> Vec<String> {
        let hosts = self.url.iter().flat_map(|url| &url.hosts);
        hosts.filter_map(tls_address).map(|(host, _)| host.to_owned()).collect()
    }

    /// Connects under the first name that the certificate of a node has.
    pub(super) async fn connect(
        &self,
        node: &Node,
        config: &impl Fn(&Arc<Notify>) -> AsyncConnectionConfig,
    ) -> Result<(Opened, Arc<Notify>), NotConnected> {
        let problem = match self.greet(node.info.clone(), None, config).await {
            Ok(connected) => return Ok(connected),
            Err(error) => self.login_problem(&node.info, &error),
        };
        if tls_address(&node.info).is_some_and(|(host, _)| host.parse::<IpAddr>().is_ok()) {
            for alias in &node.aliases {
                let failure = match self.greet(node.info.clone(), Some(alias), config).await {
                    Ok(connected) => return Ok(connected),
                    Err(error) => self.login_problem(&node.info, &error),
                };
                // The certificate has this name, so the first problem was not the real one.
                if failure.refusal.is_some() {
                    return Err(failure);
                }
            }
        }
        Err(problem)
    }

    /// Why a server has not taken the first commands.
    pub(super) fn login_problem(&self, to: &ConnectionInfo, error: &RedisError) -> NotConnected {
        let text = error.to_string();
        // A server that does not know `HELLO` or `AUTH` repeats their arguments, and so the password.
        let text = text.split(", with args beginning with").next().unwrap_or_default();
        let was_closed = error.is_connection_dropped() && !error.is_connection_refusal();
        let problem = if was_closed { self.with_advice_on_tls(to, text) } else { text.to_owned() };
        NotConnected { problem, refusal: Refusal::of_greeting(error) }
    }

    /// A server never answers if only one of the two sides uses TLS.
    pub(super) fn silence_problem(&self, to: &ConnectionInfo, problem: &str) -> String {
        match tls_address(to) {
            Some(_) => format!("{problem} {MAY_LACK_TLS}"),
            None => self.with_advice_on_tls(to, problem),
        }
    }

    /// A port for TLS closes a plain connection, or never answers on it.
    fn with_advice_on_tls(&self, to: &ConnectionInfo, problem: &str) -> String {
        if !matches!(to.addr(), ConnectionAddr::Tcp(..)) {
            return problem.to_owned();
        }
        let has_sentinels = self.url.as_ref().is_ok_and(|url| url.watched_as.is_some());
        let scheme = if has_sentinels { "rediss-sentinel" } else { "rediss" };
        format!("{problem} (if this port expects TLS, begin the URL with `{scheme}://`)")
    }

    /// Connects with the newest protocol that the server has.
    async fn greet(
        &self,
        to: ConnectionInfo,
        alias: Option<&str>,
        config: &impl Fn(&Arc<Notify>) -> AsyncConnectionConfig,
    ) -> RedisResult<(Opened, Arc<Notify>)> {
        let with_resp3 = async || {
            let lost = Arc::default();
            Ok::<_, RedisError>((self.log_in(&to, alias, config(&lost)).await?, lost))
        };
        if !to.redis_settings().protocol().supports_resp3() {
            return Ok((self.greet_with_resp2(&to, alias).await?, Arc::default()));
        }
        let refusal = match with_resp3().await {
            Err(error) if !error.is_connection_refusal() => error,
            connected => return connected,
        };
        // Proxies refuse in many ways, some by closing the connection. But so does a server that has just
        // restarted, which is why it is asked again.
        let older = match self.greet_with_resp2(&to, alias).await {
            Ok(older) => older,
            // A server without RESP3 looks at the login only now.
            Err(error) if Refusal::of_greeting(&error).is_some() => return Err(error),
            Err(_) => return Err(refusal),
        };
        Ok(with_resp3().await.unwrap_or_else(|_| (older, Arc::default())))
    }

    /// Sends no command that a proxy may answer by closing the connection, as twemproxy does.
    async fn greet_with_resp2(&self, to: &ConnectionInfo, alias: Option<&str>) -> RedisResult<Opened> {
        let settings =
            to.redis_settings().clone().set_protocol(ProtocolVersion::RESP2).set_skip_set_lib_name();
        let to = to.clone().set_redis_settings(settings);
        let log_in = || self.log_in(&to, alias, AsyncConnectionConfig::new().set_response_timeout(None));
        let mut opened = log_in().await?;
        if opened.connection.send_packed_command(redis::cmd("INFO").arg("server")).await.is_ok() {
            return Ok(opened);
        }
        // It must answer something else, or it has just gone down.
        let mut opened = log_in().await?;
        opened.connection.send_packed_command(&redis::cmd("PING")).await?;
        Ok(Opened { takes_info: false, ..opened })
    }

    /// Opens one connection. With TLS, the certificate must be valid for the alias, or else for the host.
    ///
    /// Many calls share it. With Nagle's algorithm, a command would wait for the answer to the one before it.
    pub(super) async fn log_in(
        &self,
        to: &ConnectionInfo,
        alias: Option<&str>,
        config: AsyncConnectionConfig,
    ) -> RedisResult<Opened> {
        let (mut task, has_resp3) = (JoinSet::new(), to.redis_settings().protocol().supports_resp3());
        let ConnectionAddr::TcpTls { host, port, insecure, .. } = to.addr() else {
            let to = to.clone().set_tcp_settings(to.tcp_settings().clone().set_nodelay(true));
            let connection = Client::open(to)?.get_multiplexed_async_connection_with_config(&config).await?;
            return Ok(Opened { connection, task, has_resp3, takes_info: true });
        };
        let stream = self.certificates.connect(host, *port, alias.unwrap_or(host), *insecure).await;
        let stream = stream.map_err(io::Error::other)?;
        let (connection, run) =
            MultiplexedConnection::new_with_config(to.redis_settings(), stream, config).await?;
        task.spawn(run);
        Ok(Opened { connection, task, has_resp3, takes_info: true })
    }
}

pub(super) fn tls_address(info: &ConnectionInfo) -> Option<(&str, u16)> {
    match info.addr() {
        ConnectionAddr::TcpTls { host, port, .. } => Some((host, *port)),
        _ => None,
    }
}

/// The name of a node in the answer to `CLUSTER NODES`, whose lines begin with
/// `id address:port@port,hostname`.
fn hostname(nodes: &str, address: &str) -> Option<String> {
    let rest =
        nodes.lines().find_map(|line| line.split(' ').nth(1)?.strip_prefix(address)?.strip_prefix('@'))?;
    rest.split(',').nth(1).filter(|name| !name.is_empty()).map(str::to_owned)
}

/// The server to which `from` has referred, as `host:port`.
fn moved(from: ConnectionInfo, to: &str) -> Result<ConnectionInfo, String> {
    let unclear = || format!("the cluster refers to `{to}`, which is no address");
    let (host, port) = to.rsplit_once(':').ok_or_else(unclear)?;
    let port = port.parse().map_err(|_| unclear())?;
    // A server that does not know its own address means the one that was used to reach it.
    let own = match from.addr() {
        ConnectionAddr::Tcp(own, _) | ConnectionAddr::TcpTls { host: own, .. } => own.clone(),
        _ => return Err("a cluster cannot be used through a local socket".to_owned()),
    };
    let host = if matches!(host, "" | "?") { own } else { host.to_owned() };
    Ok(at(from, host, port))
}

/// The settings of `like` for another address.
pub(super) fn at(like: ConnectionInfo, host: String, port: u16) -> ConnectionInfo {
    let address = match like.addr().clone() {
        ConnectionAddr::TcpTls { insecure, tls_params, .. } => {
            ConnectionAddr::TcpTls { host, port, insecure, tls_params }
        }
        _ => ConnectionAddr::Tcp(host, port),
    };
    like.set_addr(address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cluster_may_refer_to_a_server_without_its_name() {
        let from = || super::super::url::connection_info("rediss", "a:1").unwrap();
        for (to, expected) in [("b:2", "b:2"), (":2", "a:2"), ("?:2", "a:2"), ("::1:2", "::1:2")] {
            assert_eq!(moved(from(), to).unwrap().addr().to_string(), expected);
        }
        moved(from(), "b").unwrap_err();
    }
}
