//! A service whose replicas form a cluster. The manifests in `examples/kubernetes` run it.
//!
//! Its source is the clock: `GET /times/{key}` says when the key was loaded, and `DELETE /times/{key}`
//! invalidates it.

use std::env;
use std::error::Error;
use std::future::pending;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::SystemTime;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::get;
use hydracache::actuator::{self, HydraCacheActuator};
use hydracache::{Runtime, cached};
use hydracache_cluster::HydraCluster;
use tokio::net::TcpListener;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const PUBLIC_PORT: u16 = 8080;

/// The actuator shows keys. So no service leads to its port, and the network policy closes it.
const ACTUATOR_PORT: u16 = 9090;

/// Microseconds since 1970.
#[cached(name = "times.get", ttl = "1h", loader)]
async fn loaded_at(key: String) -> u128 {
    let _ = key;
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_micros()
}

#[tokio::main]
async fn main() -> Result<()> {
    tracing_subscriber::fmt().init();
    let (terminated, ip) = (termination()?, variable("POD_IP")?.parse()?);
    let cluster = start_node(ip).await?;
    let ended = tokio::select! {
        ended = serve(&cluster, ip) => ended,
        // The `preStop` pause of the pod has already taken the requests away.
        () = terminated => Ok(()),
    };
    let stopped = cluster.stop().await;
    ended?;
    Ok(stopped?)
}

async fn start_node(ip: IpAddr) -> Result<Arc<HydraCluster>> {
    // Each environment needs its own name and token, because the address of a pod may pass to another one.
    let name = env::var("CLUSTER_NAME").unwrap_or_else(|_| "orders".to_owned());
    let mut node = HydraCluster::builder(name)
        .node_id(variable("POD_NAME")?)
        .listen(SocketAddr::new(ip, 7400).to_string())
        .seed(variable("CLUSTER_SEED")?)
        .founders(variable("CLUSTER_FOUNDERS")?.parse()?)
        .token(variable("CLUSTER_TOKEN")?)
        .trust_network();
    if let Ok(path) = env::var("CLUSTER_LOG") {
        node = node.log_file(path);
    }
    Ok(node.start().await?)
}

async fn serve(cluster: &Arc<HydraCluster>, ip: IpAddr) -> Result<()> {
    let runtime = Runtime::builder().cluster_cache(cluster.member_cache().join_in_background()).await?;
    // With caching switched off, the pod serves without its cluster.
    let is_off = !runtime.install()?.is_enabled();
    let read = async |Path(key): Path<String>| format!("{}\n", loaded_at(key).await);
    let invalidate = async |Path(key): Path<String>| status(loaded_at::invalidate(key).await.is_ok());
    let routes = Router::new()
        .route("/alive", get(async |node: State<Arc<HydraCluster>>| status(!node.needs_restart())))
        .route("/times/{key}", get(read).delete(invalidate))
        .route(
            "/ready",
            get(move |node: State<Arc<HydraCluster>>| async move { status(is_off || node.is_ready()) }),
        )
        .with_state(Arc::clone(cluster));
    // The network policy keeps its port private, so it may show keys and errors.
    let actuator = HydraCacheActuator::discover().show_keys().routes();
    let actuator = Router::new().nest_service("/actuator/hydracache", actuator);
    // The actuator first, so that it answers when the pod is ready.
    let operators = bind(ip, ACTUATOR_PORT).await?;
    let (operators, public) = (actuator::serve(operators, actuator, pending()), listen(ip, routes));
    tokio::select! {
        ended = operators => Ok(ended?),
        ended = public => ended,
    }
}

async fn listen(ip: IpAddr, routes: Router) -> Result<()> {
    Ok(axum::serve(bind(ip, PUBLIC_PORT).await?, routes).await?)
}

async fn bind(ip: IpAddr, port: u16) -> Result<TcpListener> {
    // `kubectl port-forward` needs all addresses of the pod. Several processes on one computer need one each.
    let ip = match ip {
        _ if ip.is_loopback() => ip,
        IpAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        IpAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    };
    Ok(TcpListener::bind((ip, port)).await?)
}

fn status(is_ok: bool) -> StatusCode {
    if is_ok { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE }
}

fn variable(name: &str) -> Result<String> {
    Ok(env::var(name).map_err(|_| format!("{name} is not set; see the manifests in examples/kubernetes"))?)
}

/// Returns when the process is told to stop.
fn termination() -> Result<impl Future<Output = ()>> {
    #[cfg(unix)]
    let mut signal = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::terminate())?;
    #[cfg(windows)]
    let mut signal = tokio::signal::windows::ctrl_c()?;
    Ok(async move { signal.recv().await.unwrap_or_default() })
}
