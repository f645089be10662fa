//! Logins that change while the program runs.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use redis::{ConnectionInfo, RedisConnectionInfo};
use tokio::task::JoinSet;
use tokio::time::timeout;

/// How long the program may take to provide a login.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The login at a server, for [`RedisServer::credentials`](crate::RedisServer::credentials).
///
/// ```
/// # mod hydracache { pub use hydracache_cluster_clients as tier; }
/// use hydracache::tier::RedisCredentials;
/// let login = RedisCredentials::new("a token").user("orders");
/// assert!(!format!("{login:?}").contains("a token"));
/// ```
#[derive(Clone)]
pub struct RedisCredentials {
    user: Option<String>,
    password: String,
}

impl RedisCredentials {
    /// A password or a token, for the user in the URL. If that has none, for the default user.
    pub fn new(password: impl Into<String>) -> Self {
        Self { user: None, password: password.into() }
    }

    /// Sets the user.
    #[must_use]
    pub fn user(self, name: impl Into<String>) -> Self {
        Self { user: Some(name.into()), ..self }
    }

    fn apply(&self, login: RedisConnectionInfo) -> RedisConnectionInfo {
        let login = login.set_password(&self.password);
        match &self.user {
            Some(user) => login.set_username(user),
            None => login,
        }
    }
}

impl fmt::Debug for RedisCredentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RedisCredentials").field("user", &self.user).finish_non_exhaustive()
    }
}

type Asked = Pin<Box<dyn Future<Output = Result<RedisCredentials, String>> + Send>>;

/// The callback of the program, if it has one.
#[derive(Clone, Default)]
pub(super) struct Provider(Option<Arc<dyn Fn() -> Asked + Send + Sync>>);

// A panic of the callback ends in a task of its own.
impl std::panic::UnwindSafe for Provider {}
impl std::panic::RefUnwindSafe for Provider {}

impl Provider {
    pub(super) fn new<F, E>(provide: impl Fn() -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<RedisCredentials, E>> + Send + 'static,
        E: fmt::Display,
    {
        Self(Some(Arc::new(move || {
            let provided = provide();
            Box::pin(async move { provided.await.map_err(|error| error.to_string()) })
        })))
    }

    /// The address of `host` with the current login.
    pub(super) async fn log_in_at(&self, host: &ConnectionInfo) -> Result<ConnectionInfo, String> {
        let Some(provide) = self.0.clone() else { return Ok(host.clone()) };
        // In a task, so that a panic fails this attempt only.
        let mut task = JoinSet::new();
        task.spawn(async move { provide().await });
        let problem = match timeout(TIMEOUT, task.join_next()).await {
            Ok(Some(Ok(Ok(login)))) => {
                return Ok(host.clone().set_redis_settings(login.apply(host.redis_settings().clone())));
            }
            Ok(Some(Ok(Err(problem)))) => problem,
            Ok(_) => "it has panicked".to_owned(),
            Err(_) => format!("it has not returned within {TIMEOUT:?}"),
        };
        Err(format!("the callback of `credentials` has failed: {problem}"))
    }
}
