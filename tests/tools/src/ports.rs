//! Ports for servers that a test starts later.

use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};

/// An address at which nobody listens, and which no other test gets for a minute.
///
/// Linux may assign a port again as soon as its listener is closed, and then one of the two servers does
/// not start. So this leaves a connection of the port in `TIME_WAIT`. The system then skips the port, but a
/// server with `SO_REUSEADDR` can still ask for it.
pub fn free_address() -> SocketAddr {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let address = listener.local_addr().unwrap();
    let client = TcpStream::connect(address).unwrap();
    // The side that closes first stays in `TIME_WAIT`.
    drop(listener.accept().unwrap());
    drop(client);
    address
}
