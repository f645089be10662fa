//! The seeds of a node: which addresses they have now, and whether all of them were found.
//!
//! A node founds a cluster only when it has found all seeds. One that it cannot reach may belong to a
//! cluster.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use hydracache_runtime::bus_support::masked;
use tokio::net::lookup_host;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::client::{HttpClient, Knocked};
use super::directory::{Directory, Found, is_reachable};

/// The time between two look-ups. Chitchat itself repeats them only once a minute.
const LOOK_AGAIN: Duration = Duration::from_secs(1);

/// The time between two look-ups while a leader is known.
const LOOK_AGAIN_WITH_LEADER: Duration = Duration::from_secs(5);

/// The result of one look at all seeds.
#[derive(Debug, Default)]
pub(super) struct Seeds {
    /// The addresses of each seed.
    addresses: Vec<Vec<SocketAddr>>,
    /// Addresses that no live node has as its own, but at which a node answers: a service, a NAT, or a node
    /// that has just started.
    pub(super) answering: Vec<SocketAddr>,
}

impl Seeds {
    /// Looks at the seeds again and again, until the result is dropped.
    pub(super) fn watch(
        names: Vec<String>,
        client: HttpClient,
        directory: watch::Receiver<Arc<Directory>>,
    ) -> watch::Receiver<Self> {
        let (latest, receiver) =
            watch::channel(Self { addresses: vec![Vec::new(); names.len()], answering: Vec::new() });
        tokio::spawn(async move {
            loop {
                let known = Arc::clone(&directory.borrow());
                if latest.send(Self::look(&names, &client, &known.nodes).await).is_err() {
                    return;
                }
                sleep(if known.nodes.iter().any(|node| node.said.leads) {
                    LOOK_AGAIN_WITH_LEADER
                } else {
                    LOOK_AGAIN
                })
                .await;
            }
        });
        receiver
    }

    async fn look(names: &[String], client: &HttpClient, nodes: &[Found]) -> Self {
        let (mut addresses, mut knocks) = (Vec::<Vec<_>>::new(), JoinSet::new());
        for name in names {
            addresses.push(addresses_of(name).await);
        }
        for &address in addresses.iter().flatten().filter(|address| !is_node(**address, nodes)) {
            let client = client.clone();
            knocks.spawn(async move { (client.knock(address).await == Knocked::Node).then_some(address) });
        }
        Self { addresses, answering: knocks.join_all().await.into_iter().flatten().collect() }
    }

    pub(super) fn contains(&self, address: SocketAddr) -> bool {
        self.addresses.iter().any(|addresses| addresses.contains(&address))
    }

    /// Whether each seed was found at all its addresses of IPv4, or at all of IPv6. A node listens on only
    /// one of the two.
    ///
    /// The address of a service does not show how many nodes are behind it. It counts only if `founders` says
    /// that.
    pub(super) fn are_found(&self, nodes: &[Found], founders: usize) -> bool {
        let is_found = |address: &SocketAddr| {
            is_node(*address, nodes) || (founders > 1 && self.answering.contains(address))
        };
        self.addresses.iter().all(|addresses| {
            let families: (Vec<_>, Vec<_>) = addresses.iter().copied().partition(SocketAddr::is_ipv4);
            <[_; 2]>::from(families).iter().any(|family| !family.is_empty() && family.iter().all(is_found))
        })
    }
}

async fn addresses_of(name: &str) -> Vec<SocketAddr> {
    let found = lookup_host(name)
        .await
        .inspect_err(|error| tracing::debug!(error = %masked(&error), name, "a seed has no address"));
    found.into_iter().flatten().filter(|address| is_reachable(*address)).collect()
}

/// Whether a seed is a name that may stand for other nodes at another time.
pub(super) fn may_hide_nodes(seed: &str) -> bool {
    let is_address = seed.parse::<SocketAddr>().is_ok();
    !is_address && seed.rsplit_once(':').is_some_and(|(host, _)| !host.eq_ignore_ascii_case("localhost"))
}

/// The seeds that refuse the token within `limit`. Empty if any seed accepts it. `own` is left out, because a
/// node always accepts its own token.
pub(super) async fn refusing_token(
    names: Vec<String>,
    own: SocketAddr,
    client: HttpClient,
    limit: Duration,
) -> BTreeSet<SocketAddr> {
    let (sender, mut answers) = mpsc::unbounded_channel();
    for name in names {
        tokio::spawn(knock_at_all(name, own, client.clone(), sender.clone()));
    }
    drop(sender);
    let mut refusing = BTreeSet::new();
    let collect = async {
        while let Some((address, knocked)) = answers.recv().await {
            match knocked {
                Knocked::Node => return refusing.clear(),
                Knocked::TokenRefused => _ = refusing.insert(address),
                Knocked::NoNode => {}
            }
        }
    };
    // A seed that has not answered by then counts as down.
    let _ = timeout(limit, collect).await;
    refusing
}

/// Knocks at all addresses of a seed at once, so that a silent one does not delay the others.
async fn knock_at_all(
    name: String,
    own: SocketAddr,
    client: HttpClient,
    answers: mpsc::UnboundedSender<(SocketAddr, Knocked)>,
) {
    for address in addresses_of(&name).await.into_iter().filter(|address| *address != own) {
        let (client, answers) = (client.clone(), answers.clone());
        tokio::spawn(async move { answers.send((address, client.knock(address).await)) });
    }
}

fn is_node(address: SocketAddr, nodes: &[Found]) -> bool {
    nodes.iter().any(|node| node.address == address)
}

#[cfg(test)]
mod tests {
    use super::super::directory::Announcement;
    use super::*;

    #[test]
    fn a_name_is_found_when_no_node_can_be_hidden_behind_it() {
        let list = |text: &str| {
            text.split_whitespace().map(|host| format!("{host}:1").parse().unwrap()).collect::<Vec<_>>()
        };
        let nodes = [Found {
            node_id: "a".to_owned(),
            address: list("10.0.0.1")[0],
            member: 1,
            started: 0,
            said: Announcement::default(),
        }];
        for (addresses, answering, founders, expected) in [
            ("", "", 1, false),
            ("10.0.0.1 [fd00::1]", "", 1, true),
            ("10.0.0.1 10.0.0.2 [fd00::1]", "", 1, false),
            ("10.96.0.1", "10.96.0.1", 1, false),
            ("10.96.0.1", "10.96.0.1", 2, true),
            ("10.96.0.1", "", 2, false),
        ] {
            let seeds = Seeds { addresses: vec![list(addresses)], answering: list(answering) };
            assert_eq!(seeds.are_found(&nodes, founders), expected, "{seeds:?} with {founders}");
        }
    }
}
