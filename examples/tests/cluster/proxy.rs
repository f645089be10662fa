//! Forwards connections to a node, and cuts them on request.

use std::io;
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;

#[derive(Default)]
struct State {
    /// `None` while the node is cut off or not running.
    target: Option<SocketAddr>,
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
