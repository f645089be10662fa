//! [`serve`]: an HTTP server with time limits, for a port of its own.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use hyper::server::conn::http1::Builder;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulShutdown;
use hyper_util::service::TowerToHyperService;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

/// A connection must send the headers of each request within this time.
const HEADERS: Duration = Duration::from_secs(10);

/// The limit of open connections. Any more wait until one closes.
const CONNECTIONS: usize = 4_096;

/// How long running requests may go on after `until` has completed.
const GRACE: Duration = Duration::from_secs(5);

/// The pause after a failure to accept a connection, for example because the process has too many open files.
const PAUSE: Duration = Duration::from_millis(100);

/// Serves routes over HTTP/1.1 until `until` completes. Then running requests get 5 seconds.
///
/// `axum::serve` waits for slow clients without a limit. Here a connection is closed if it does not send the
/// headers of a request within 10 seconds, so idle and malicious clients cannot use up the connections, of
/// which there are at most 4,096.
///
/// ```
/// use axum::Router;
/// use hydracache::actuator::{HydraCacheActuator, serve};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> std::io::Result<()> {
/// let port = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
/// let actuator = HydraCacheActuator::discover().show_keys(); // only this machine reaches the port
/// let routes = Router::new().nest_service("/actuator/hydracache", actuator.routes());
/// # let forever = async {};
/// serve(port, routes, forever).await // for example `async { tokio::signal::ctrl_c().await.unwrap() }`
/// # }
/// ```
///
/// # Errors
///
/// If the address of the listener is no longer usable. A failure of one connection is logged.
pub async fn serve(listener: TcpListener, routes: Router, until: impl Future<Output = ()>) -> io::Result<()> {
    let (connections, graceful) = (Arc::new(Semaphore::new(CONNECTIONS)), GracefulShutdown::new());
    let mut until = std::pin::pin!(until);
    listener.local_addr()?;
    loop {
        let accept = async {
            let place = Arc::clone(&connections).acquire_owned().await.expect("nobody closes the semaphore");
            (listener.accept().await, place)
        };
        let (accepted, place) = tokio::select! {
            accepted = accept => accepted,
            () = &mut until => break,
        };
        let connection = match accepted {
            Ok((connection, _)) => connection,
            Err(error) => {
                tracing::warn!(%error, "a connection could not be accepted");
                sleep(PAUSE).await;
                continue;
            }
        };
        let http = Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(HEADERS)
            .serve_connection(TokioIo::new(connection), TowerToHyperService::new(routes.clone()));
        let served = graceful.watch(http);
        tokio::spawn(async move {
            if let Err(error) = served.await {
                tracing::debug!(%error, "a connection ended early");
            }
            drop(place);
        });
    }
    drop(listener);
    // Event streams never end by themselves.
    let _ = timeout(GRACE, graceful.shutdown()).await;
    Ok(())
}
