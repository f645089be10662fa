//! The server for a port of its own, with clients that misbehave.

use std::net::SocketAddr;
use std::sync::mpsc;
use std::time::Duration;

use hydracache::HydraCache;
use hydracache::actuator::{HydraCacheActuator, serve};
use hydracache::registry::HydraCacheRegistry;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::Instant;

/// After this time without progress, a test counts as hung on any machine.
const HUNG: Duration = Duration::from_mins(1);

struct Server {
    address: SocketAddr,
    stop: oneshot::Sender<()>,
    running: JoinHandle<std::io::Result<()>>,
}

async fn start() -> Server {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let (stop, stopped) = oneshot::channel();
    let registry = HydraCacheRegistry::new().with_cache("main", HydraCache::local().build());
    let routes = HydraCacheActuator::new(registry).routes();
    let until = async { stopped.await.unwrap_or_default() };
    Server { address, stop, running: tokio::spawn(serve(listener, routes, until)) }
}

/// Sends a string and returns all that the server answers until it closes the connection.
async fn send(address: SocketAddr, text: &str) -> String {
    let mut connection = TcpStream::connect(address).await.unwrap();
    connection.write_all(text.as_bytes()).await.unwrap();
    let mut answer = String::new();
    connection.read_to_string(&mut answer).await.unwrap();
    answer
}

const HEALTH: &str = "GET /health HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n";

/// Keeps a paused clock from moving on by itself, as long as the result reports progress.
fn hold_the_clock() -> mpsc::Sender<()> {
    let (progress, reports) = mpsc::channel();
    tokio::task::spawn_blocking(move || while reports.recv_timeout(HUNG).is_ok() {});
    progress
}

#[tokio::test(start_paused = true)]
async fn two_thousand_slow_clients_do_not_stop_the_others() {
    if !test_tools::open_files::allow(4_096) {
        return;
    }
    let (progress, began) = (hold_the_clock(), Instant::now());
    let server = start().await;
    let mut slow = Vec::new();
    for _ in 0..2_000 {
        let mut connection = TcpStream::connect(server.address).await.unwrap();
        connection.write_all(b"GET /health HTTP/1.1\r\nho").await.unwrap();
        slow.push(connection);
        progress.send(()).unwrap();
    }
    for _ in 0..20 {
        let answer = tokio::time::timeout(HUNG, send(server.address, HEALTH)).await.unwrap();
        assert!(answer.starts_with("HTTP/1.1 200 OK"), "{answer}");
        progress.send(()).unwrap();
    }
    assert_eq!(began.elapsed(), Duration::ZERO, "no slow client has timed out");
}

#[tokio::test(start_paused = true)]
async fn a_connection_without_a_request_is_closed() {
    let server = start().await;
    for unfinished in ["", "GET /health HTTP/1.1\r\nhost: local"] {
        let _held = hold_the_clock();
        let mut connection = TcpStream::connect(server.address).await.unwrap();
        connection.write_all(unfinished.as_bytes()).await.unwrap();
        // After this answer, the server has also accepted the connection before it.
        send(server.address, HEALTH).await;
        tokio::time::advance(Duration::from_secs(11)).await;
        let mut answer = String::new();
        let closed = tokio::time::timeout(Duration::from_secs(1), connection.read_to_string(&mut answer));
        assert_eq!(closed.await.unwrap().unwrap(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn the_server_ends_although_event_streams_are_open() {
    let server = start().await;
    let held = hold_the_clock();
    let mut reader = TcpStream::connect(server.address).await.unwrap();
    reader.write_all(b"GET /events HTTP/1.1\r\nhost: localhost\r\n\r\n").await.unwrap();
    let mut start = [0; 15];
    reader.read_exact(&mut start).await.unwrap();
    assert_eq!(&start, b"HTTP/1.1 200 OK");
    drop(held);
    server.stop.send(()).unwrap();
    tokio::time::timeout(Duration::from_mins(1), server.running).await.unwrap().unwrap().unwrap();
    assert!(TcpStream::connect(server.address).await.is_err(), "the port is free again");
}
