//! The cable of a node: it forwards connections until it is cut.

use std::net::SocketAddr;

use anyhow::Result;
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::JoinSet;

pub(super) struct Proxy {
    pub(super) address: SocketAddr,
    /// Each change closes all connections.
    pub(super) target: watch::Sender<Option<SocketAddr>>,
}

impl Proxy {
    pub(super) fn start(runtime: &Handle) -> Result<Self> {
        let _inside = runtime.enter();
        let listener = std::net::TcpListener::bind("127.0.0.1:0")?;
        listener.set_nonblocking(true)?;
        let proxy = Self { address: listener.local_addr()?, target: watch::Sender::new(None) };
        runtime.spawn(accept(TcpListener::from_std(listener)?, proxy.target.subscribe()));
        Ok(proxy)
    }
}

async fn accept(listener: TcpListener, mut target: watch::Receiver<Option<SocketAddr>>) {
    let mut open = JoinSet::new();
    loop {
        tokio::select! {
            changed = target.changed() => if changed.is_ok() { open.abort_all() } else { return },
            accepted = listener.accept() => {
                if let (Ok((connection, _)), Some(target)) = (accepted, *target.borrow()) {
                    open.spawn(forward(connection, target));
                }
            }
            Some(_) = open.join_next() => {}
        }
    }
}

async fn forward(mut connection: TcpStream, target: SocketAddr) -> std::io::Result<(u64, u64)> {
    let mut node = TcpStream::connect(target).await?;
    node.set_nodelay(true)?;
    connection.set_nodelay(true)?;
    tokio::io::copy_bidirectional(&mut connection, &mut node).await
}
