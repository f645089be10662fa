//! Finds the process at the other end of a connection.

use std::net::TcpStream;
use std::{fs, io};

/// Whether a process has the other end of the connection. Only Linux can tell.
pub(crate) fn comes_from(connection: &TcpStream, process: u32) -> io::Result<bool> {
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
