//! Three nodes in this process, of which the last can be cut off.

use test_tools::proxy::Proxy;

use crate::nodes::{Node, settings};

/// The first node leads, and the last one is reached through the proxy. All are ready.
pub async fn three([first, second, last]: [&str; 3]) -> ([Node; 3], Proxy) {
    let first = Node::start(settings(first, &[])).await;
    let second = Node::start(settings(second, &[&first])).await;
    let (proxy, free) = (Proxy::start().unwrap(), test_tools::ports::free_address());
    proxy.set_target(Some(free));
    let last = Node::start(
        settings(last, &[&first]).listen(free.to_string()).advertise(proxy.address().to_string()),
    )
    .await;
    let nodes = [first, second, last];
    for node in &nodes {
        node.until("three voters", |status| status.voters.len() == 3 && status.is_ready).await;
    }
    (nodes, proxy)
}
