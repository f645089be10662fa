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
    let socket = format!("socket:[{}]", inode_of_peer(connection)?);
    let mut descriptors = fs::read_dir(format!("/proc/{process}/fd"))?.flatten();
    Ok(descriptors.any(|it| fs::read_link(it.path()).is_ok_and(|target| target.as_os_str() == &*socket)))
}

/// Asks the kernel for one socket, see `sock_diag(7)`. Reading all of `/proc/net/tcp` can take seconds on a
/// busy machine. The connections of the healthy nodes would then time out behind those of the blocked one.
#[cfg(target_os = "linux")]
fn inode_of_peer(connection: &TcpStream) -> io::Result<u32> {
    use rustix::net::{AddressFamily, SocketType, netlink, socket};

    const SOCK_DIAG_BY_FAMILY: [u8; 2] = 20_u16.to_ne_bytes();
    const LOCALHOST: [u8; 16] = (0x7F00_0001_u128 << 96).to_be_bytes();
    let request: [&[u8]; 12] = [
        &72_u32.to_ne_bytes(), // the length of this message
        &SOCK_DIAG_BY_FAMILY,
        &1_u16.to_ne_bytes(), // NLM_F_REQUEST
        &[0; 8],              // no sequence number or sender
        &[2, 6, 0, 0],        // AF_INET, IPPROTO_TCP, no extensions
        &[0xFF; 4],           // any state
        &connection.peer_addr()?.port().to_be_bytes(),
        &connection.local_addr()?.port().to_be_bytes(),
        &LOCALHOST,
        &LOCALHOST,
        &[0; 4],    // any interface
        &[0xFF; 8], // INET_DIAG_NOCOOKIE
    ];
    let kernel = socket(AddressFamily::NETLINK, SocketType::DGRAM, Some(netlink::SOCK_DIAG))?;
    rustix::io::write(&kernel, &request.concat())?;
    // The header and an `inet_diag_msg`, which ends with the inode.
    let mut answer = [0; 88];
    rustix::io::read(&kernel, &mut answer)?;
    if answer[4..6] != SOCK_DIAG_BY_FAMILY {
        return Err(io::ErrorKind::NotFound.into());
    }
    Ok(u32::from_ne_bytes(*answer.last_chunk().expect("the answer is longer")))
}

#[cfg(not(target_os = "linux"))]
fn inode_of_peer(_: &TcpStream) -> io::Result<u32> {
    Err(io::ErrorKind::Unsupported.into())
}
