//! Finds the problems in the settings of a node, so that its start can report them all at once.

use std::net::SocketAddr;

use axum::http::HeaderValue;
use tokio::net::lookup_host;

use super::{HydraClusterBuilder, Log};
use crate::network::client::Identity;
use crate::network::directory::is_reachable;
use crate::network::seeds::may_hide_nodes;

/// The length of the shortest token.
const SHORTEST_TOKEN: usize = 16;

impl HydraClusterBuilder {
    pub(super) fn problems(&self) -> Vec<String> {
        let mut problems = Vec::new();
        if self.node_id.is_empty() {
            problems.push("it has no `node_id`; set one that no other node of the cluster has".to_owned());
        }
        if self.is_client && self.seeds.is_empty() {
            problems.push("a `client` cannot found a cluster; set `seeds` to find the members".to_owned());
        }
        if self.is_client && (self.founds_alone || !matches!(self.log, Log::InMemory)) {
            let cure = "remove `log_file`, `log_store` and `raft_single_node`";
            problems.push(format!("a `client` keeps no log; {cure}"));
        }
        let needs_founders = self.may_vote && !self.founds_alone && self.founders.is_none();
        if needs_founders && let Some(name) = self.seeds.iter().find(|seed| may_hide_nodes(seed)) {
            problems.push(format!(
                "the seed `{name}` is a name, so the node could found a second cluster while that name lacks the \
                 addresses of the others; set `founders` to more than half of the nodes"
            ));
        }
        if !matches!(self.voters, 1 | 3 | 5) {
            problems.push(format!("`voters` is {}, but must be 1, 3 or 5", self.voters));
        }
        if let Some(token) = &self.token
            && token.len() < SHORTEST_TOKEN
        {
            problems.push(format!(
                "the `token` has {} characters and could be guessed; use at least {SHORTEST_TOKEN} random ones",
                token.len()
            ));
        }
        problems
    }

    /// Checks the address that other nodes use.
    pub(super) fn check_address(&self, address: SocketAddr, problems: &mut Vec<String>) {
        if !is_reachable(address) {
            problems.push(format!(
                "other nodes cannot reach `{address}`; set `advertise` to an address that they can"
            ));
        }
        if address.ip().is_loopback() || self.tls.is_some() {
            return;
        }
        if self.token.is_none() {
            let cure = "set `tls`, or the same `token` on all nodes";
            problems.push(format!("anybody could join from another computer; {cure}"));
        }
        if !self.trusts_network {
            let cure = "set `tls`, or call `trust_network` if nobody else can read them";
            problems.push(format!("connections to other computers are not encrypted; {cure}"));
        }
    }

    /// What the node tells with each request.
    pub(super) fn identity(&self, problems: &mut Vec<String>) -> Identity {
        let mut header = |what: &str, text: &str| {
            HeaderValue::from_str(text).unwrap_or_else(|_| {
                problems
                    .push(format!("{what} contains characters that are not allowed in a header; use ASCII"));
                HeaderValue::from_static("")
            })
        };
        let cluster = header("the name of the cluster", &self.cluster);
        let authorization = self.token.as_ref().map(|token| {
            let mut authorization = header("the `token`", &format!("Bearer {token}"));
            authorization.set_sensitive(true);
            authorization
        });
        Identity { cluster, authorization }
    }
}

/// The address behind `advertise`.
pub(super) async fn resolve(name: &str, problems: &mut Vec<String>) -> Option<SocketAddr> {
    let found = lookup_host(name).await.map(|mut found| found.next());
    match found {
        Ok(Some(address)) => return Some(address),
        Ok(None) => problems.push(format!("`advertise` is `{name}`, which has no address")),
        Err(error) => problems.push(format!("`advertise` is `{name}`, which is not `host:port`: {error}")),
    }
    None
}

#[cfg(test)]
mod tests {
    use crate::network::cluster::HydraCluster;

    #[test]
    fn a_node_that_may_found_a_cluster_needs_founders_if_a_seed_is_a_name() {
        let node = |seed: &str| HydraCluster::builder("orders").node_id("a").seed("127.0.0.1:1").seed(seed);
        let problems = node("nodes:7400").problems();
        std::assert_matches!(&problems[..], [one] if one.contains("`nodes:7400`") && one.contains("`founders`"));
        for accepted in [
            node("nodes:7400").founders(2),
            node("nodes:7400").founders(1),
            node("nodes:7400").client(),
            node("nodes:7400").without_vote(),
            node("nodes:7400").raft_single_node(1),
            node("localhost:7400"),
            node("[::1]:7400"),
        ] {
            assert_eq!(accepted.problems(), [""; 0]);
        }
    }
}
