//! Forwards connections to a node, and cuts them on request.

use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;
use std::{fs, io};

#[derive(Default)]
struct State {
    /// `None` while the node is cut off or not running.
    target: Option<SocketAddr>,
    /// The process whose connections are refused.
    blocked: Option<u32>,
    open: Vec<TcpStream>,
}

pub(crate) struct Proxy {
    address: SocketAddr,
    state: Arc<Mutex<State>>,
}

impl Proxy {
    pub(crate) fn start() -> io::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let (address, state) = (listener.local_addr()?, Arc::<Mutex<State>>::default());
        let shared = Arc::clone(&state);
        thread::spawn(move || {
            for connection in listener.incoming().flatten() {
                let mut state = shared.lock().unwrap();
                if state.blocked.is_some_and(|process| comes_from(&connection, process).unwrap_or(true)) {
                    continue;
                }
                let Some(node) = state.target.and_then(|target| TcpStream::connect(target).ok()) else {
                    continue;
                };
                for stream in [&connection, &node] {
                    stream.set_nodelay(true).expect("it is connected");
                    state.open.extend(stream.try_clone());
                }
                forward(&connection, &node);
                forward(&node, &connection);
            }
        });
        Ok(Self { address, state })
    }

    pub(crate) fn address(&self) -> SocketAddr {
        self.address
    }

    #[allow(dead_code, reason = "not each program that includes this file asks")]
    pub(crate) fn target(&self) -> Option<SocketAddr> {
        self.state.lock().unwrap().target
    }

    /// Accepts connections and never answers, so callers wait as they do behind a firewall that drops
    /// packets.
    pub(crate) fn swallow(&self) {
        let hole = TcpListener::bind("127.0.0.1:0").unwrap();
        self.set_target(Some(hole.local_addr().unwrap()));
        thread::spawn(move || hole.incoming().map_while(Result::ok).collect::<Vec<_>>());
    }

    /// Refuses new connections of a process from now on.
    pub(crate) fn block(&self, process: Option<u32>) {
        self.state.lock().unwrap().blocked = process;
    }

    /// Forwards to this address from now on. `None` cuts all connections and accepts no new ones.
    pub(crate) fn set_target(&self, target: Option<SocketAddr>) {
        let mut state = self.state.lock().unwrap();
        state.target = target;
        for connection in state.open.drain(..) {
            // It may already be closed.
            let _ = connection.shutdown(Shutdown::Both);
        }
    }
}

fn forward(from: &TcpStream, to: &TcpStream) {
    let (mut from, mut to) = (from.try_clone().unwrap(), to.try_clone().unwrap());
    thread::spawn(move || {
        let _ = io::copy(&mut from, &mut to);
        let _ = to.shutdown(Shutdown::Write);
    });
}

/// Whether a process has the other end of the connection. Only Linux can tell.
fn comes_from(connection: &TcpStream, process: u32) -> io::Result<bool> {
    let (from, to) = (connection.peer_addr()?.port(), connection.local_addr()?.port());
    let ends = format!(":{from:04X} 0100007F:{to:04X} ");
    let sockets = fs::read_to_string("/proc/net/tcp")?;
    let inode =
        sockets.lines().find(|line| line.contains(&ends)).and_then(|line| line.split_whitespace().nth(9));
    let socket = format!("socket:[{}]", inode.ok_or(io::ErrorKind::NotFound)?);
    let mut descriptors = fs::read_dir(format!("/proc/{process}/fd"))?.flatten();
    Ok(descriptors.any(|it| fs::read_link(it.path()).is_ok_and(|target| target.as_os_str() == &*socket)))
}
