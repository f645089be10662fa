//! Accepts the connections of other nodes, with limits for slow and for too many clients.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::serve::{Listener, ListenerExt};
use hydracache_runtime::bus_support::masked;
use hyper::server::conn::http1::Builder;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, watch};
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;

use super::clock;
use super::state_log::Refusals;

/// A connection must send the headers of its next request within this time. Longer than the time between two
/// rounds of gossip, so that connections of nodes stay open.
const HEADERS: Duration = Duration::from_secs(60);

/// How long a client may take to open an encrypted connection.
const HANDSHAKE: Duration = Duration::from_secs(10);

/// The limit of open connections. Any more wait until one closes.
const CONNECTIONS: usize = 2_048;

/// Connections that stay open between requests. Any more close after one request.
const KEPT: usize = 1_024;

// Whatever calls wait for a slow source, and whatever other nodes keep open, messages of the protocol find a
// place.
const _: () = assert!(KEPT + super::peer_loads::RUNNING < CONNECTIONS);

/// Serves until the sender of `running` is dropped.
pub(super) async fn run(
    listener: TcpListener,
    tls: Option<TlsAcceptor>,
    routes: Router,
    mut running: watch::Receiver<()>,
) {
    let places = Arc::new(Semaphore::new(CONNECTIONS));
    let bad_certificates = Arc::new(Refusals::default());
    let mut listener = listener.tap_io(|connection| {
        if let Err(error) = connection.set_nodelay(true) {
            tracing::debug!(error = %masked(&error), "small answers to another node may be late");
        }
    });
    loop {
        let accept = async {
            let place = Arc::clone(&places).acquire_owned().await.expect("nobody closes the semaphore");
            (listener.accept().await.0, place)
        };
        let (connection, place) = tokio::select! {
            accepted = accept => accepted,
            // Nobody sends. It fails when the sender is dropped.
            _ = running.changed() => return,
        };
        let is_kept = CONNECTIONS - places.available_permits() <= KEPT;
        let (routes, tls, mut running) = (routes.clone(), tls.clone(), running.clone());
        let bad_certificates = Arc::clone(&bad_certificates);
        tokio::spawn(async move {
            let served = async {
                match tls {
                    None => answer(connection, routes, is_kept).await,
                    Some(tls) => match timeout(HANDSHAKE, tls.accept(connection)).await {
                        Ok(Ok(connection)) => answer(connection, routes, is_kept).await,
                        Ok(Err(error)) if bad_certificates.is_first(clock::now()) => {
                            tracing::warn!(error = %masked(&error), "a connection without a valid certificate was refused; check the authority and the expiry on all nodes. Repetitions are not logged");
                        }
                        Ok(Err(error)) => {
                            tracing::debug!(error = %masked(&error), "another connection was refused");
                        }
                        Err(_) => tracing::debug!("a client was too slow"),
                    },
                }
            };
            tokio::select! {
                () = served => {}
                _ = running.changed() => {}
            }
            drop(place);
        });
    }
}

/// Answers the requests of one connection.
async fn answer(connection: impl AsyncRead + AsyncWrite + Unpin + 'static, routes: Router, is_kept: bool) {
    let served = Builder::new()
        .keep_alive(is_kept)
        .timer(TokioTimer::new())
        .header_read_timeout(HEADERS)
        .serve_connection(TokioIo::new(connection), TowerToHyperService::new(routes));
    if let Err(error) = served.await {
        tracing::debug!(error = %masked(&error), "the connection of a node ended early");
    }
}
