//! The way to the server that accepts writes.

use std::sync::Arc;

use redis::{AsyncConnectionConfig, Cmd, ConnectionInfo, RedisConnectionInfo};
use tokio::sync::Notify;
use tokio::time::timeout;

use super::login::{NotConnected, Refusal};
use super::node::{Node, SERVER_TIMEOUT, at};
use super::{Link, RedisServer};

/// How often a connection follows the way that a cluster shows.
const REDIRECTIONS: usize = 4;

impl RedisServer {
    /// Opens a connection to the server that accepts writes.
    ///
    /// `probe` is a command with a key, so that a cluster shows which server has it. `config` receives what
    /// it must notify when the connection closes.
    pub(crate) async fn open(
        &self,
        probe: &Cmd,
        config: impl Fn(&Arc<Notify>) -> AsyncConnectionConfig,
    ) -> Result<Link, NotConnected> {
        let url = self.url.as_ref().map_err(Clone::clone)?;
        let mut problems = Vec::new();
        let mut refusal = None;
        let login = self.credentials.log_in_at(&url.hosts[0]).await?;
        for host in &url.hosts {
            let host = &login.clone().set_addr(host.addr().clone());
            let mut asked = host.addr().to_string();
            let opened = async {
                let node = match &url.watched_as {
                    None => Node { info: host.clone(), aliases: Vec::new() },
                    Some(name) => {
                        let answer = in_time(self.ask_sentinel(host, name)).await;
                        let info = answer.map_err(|late| self.silence_problem(host, &late))??;
                        asked =
                            format!("the primary {} (named by the Sentinel {})", info.addr(), host.addr());
                        Node { info, aliases: self.tls_hosts() }
                    }
                };
                self.open_at(node, &mut asked, probe, &config).await
            };
            match opened.await {
                Ok(opened) => return Ok(opened),
                Err(failure) => {
                    refusal = refusal.or(failure.refusal);
                    problems.push(format!("{asked}: {}", failure.problem));
                }
            }
        }
        Err(NotConnected { problem: with_advice_on_login(&login, problems.join("; ")), refusal })
    }

    /// Connects to a server, or to the one to which it refers. `asked` names the server that an error is
    /// about.
    async fn open_at(
        &self,
        mut node: Node,
        asked: &mut String,
        probe: &Cmd,
        config: &impl Fn(&Arc<Notify>) -> AsyncConnectionConfig,
    ) -> Result<Link, NotConnected> {
        for _ in 0..REDIRECTIONS {
            let connected = in_time(self.connect(&node, config)).await;
            let (mut opened, lost) = connected.map_err(|late| self.silence_problem(&node.info, &late))??;
            match in_time(probe.exec_async(&mut opened.connection)).await? {
                // With `ASK`, this server still owns the slot, and is moving it.
                Err(error) if error.code() != Some("ASK") => {
                    let Some((to, _)) = error.redirect_node() else {
                        return Err(NotConnected {
                            problem: error.to_string(),
                            refusal: Refusal::of_probe(&error),
                        });
                    };
                    let from = node.info.addr().to_string();
                    node = in_time(self.referred(node.info, opened.connection.clone(), to)).await??;
                    *asked = format!("the node {} (named by {from})", node.info.addr());
                }
                _ => return Ok(in_time(Link::new(self.clone(), node, opened, lost)).await??),
            }
        }
        Err("the servers of the cluster refer to each other".to_owned().into())
    }

    /// Asks a Sentinel for the primary.
    async fn ask_sentinel(
        &self,
        sentinel: &ConnectionInfo,
        name: &str,
    ) -> Result<ConnectionInfo, NotConnected> {
        let login = sentinel.redis_settings();
        let anonymous = RedisConnectionInfo::default();
        let mut with_password = anonymous.clone().set_password(login.password().unwrap_or_default());
        if let Some(user) = login.username() {
            with_password = with_password.set_username(user);
        }
        let ask = async |login| {
            let to = sentinel.clone().set_redis_settings(login);
            let mut opened = self.log_in(&to, None, AsyncConnectionConfig::new()).await?;
            let mut ask = redis::cmd("SENTINEL");
            ask.arg("GET-MASTER-ADDR-BY-NAME").arg(name);
            ask.query_async::<Option<(String, u16)>>(&mut opened.connection).await
        };
        let answer = match ask(anonymous).await {
            Err(error) if error.code() == Some("NOAUTH") => ask(with_password).await,
            answer => answer,
        };
        match answer {
            Ok(Some((host, port))) => Ok(at(sentinel.clone(), host, port)),
            Ok(None) => Err(format!("this Sentinel does not watch `{name}`").into()),
            Err(error) => Err(self.login_problem(sentinel, &error)),
        }
    }
}

/// Some clients take `redis://PASSWORD@host` for a password. The advice must not show that user.
fn with_advice_on_login(login: &ConnectionInfo, problem: String) -> String {
    let login = login.redis_settings();
    let has_only_user = login.username().is_some() && login.password().is_none();
    // The client drops the code from a failure of `SELECT`.
    let lacks_login = problem.contains("NOAUTH") || problem.contains("Authentication required");
    if has_only_user && lacks_login {
        format!(
            "{problem} (the URL has a user but no password; a password follows a colon, as in `redis://:password@host`)"
        )
    } else {
        problem
    }
}

/// Each step has its own limit. Together they take a dozen round trips or more, which is long if the servers
/// are far away.
async fn in_time<F: Future>(step: F) -> Result<F::Output, String> {
    timeout(SERVER_TIMEOUT, step).await.map_err(|_| format!("no answer within {SERVER_TIMEOUT:?}"))
}
