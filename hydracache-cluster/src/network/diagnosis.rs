//! Why a node does not work, with the cure: for its errors, its log and `/health`.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use super::directory::{Directory, Found};
use super::status::NodeStatus;

/// Why the node cannot work until somebody acts.
pub(super) fn failure(status: &NodeStatus, directory: &Directory) -> Option<String> {
    let split = |rival| {
        format!(
            "`{rival}` leads a second cluster of this name; stop the nodes of one, delete their log files, and start them again"
        )
    };
    let lost_votes = || {
        // A client has a position in the old log too.
        let survivors = names(
            directory.nodes.iter().filter(|node| node.said.cluster.is_some() || node.said.client.is_some()),
        );
        format!(
            "too many voters have restarted without their logs, so the cluster can elect no leader; restart {survivors} \
             too, without a log file from before, and the nodes will found a new cluster. `log_file` on each node \
             prevents this"
        )
    };
    let has_lost_votes = status.leader.is_none() && directory.nodes.iter().any(|node| node.said.lost_votes);
    status
        .failure
        .clone()
        .or_else(|| directory.successor.map(replaced))
        .or_else(|| status.rival.as_ref().map(split))
        .or_else(|| has_lost_votes.then(lost_votes))
}

/// For a process whose node id has passed to the one at `successor`.
pub(super) fn replaced(successor: SocketAddr) -> String {
    format!(
        "a newer process at {successor} has the same `node_id`, and replaces this one; stop one of the two, or \
         give each its own `node_id`"
    )
}

/// For a node whose token all these seeds refuse.
pub(super) fn token_refused(node_id: &str, seeds: &BTreeSet<SocketAddr>) -> String {
    let seeds = seeds.iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(", ");
    format!(
        "all seeds that answer ({seeds}) refuse the token of the node `{node_id}`, so the other nodes would miss \
         its writes; give all nodes the same `token`"
    )
}

/// For whom the node waits when it joins or leaves.
pub(super) fn awaited(
    status: &NodeStatus,
    directory: &Directory,
    seeds: &[String],
    is_client: bool,
) -> String {
    let found = format!("the seeds are {seeds:?}, and this node has found {}", names(directory.nodes.iter()));
    let laptop = "To run one process alone, as on a laptop, start it without seeds and without a log file";
    match (failure(status, directory), status.leader, directory.cluster()) {
        (Some(failure), ..) => failure,
        (None, Some(_), _) => "its leader does not answer".to_owned(),
        (None, None, Some(_)) if is_client => {
            "no member gives this client a lease; the members need a leader, a \
                                               release with `client`, and access to the port of this node"
                .to_owned()
        }
        (None, None, Some(_)) => format!("{}; {found}. {laptop}", no_leader(status)),
        (None, None, None) => format!(
            "this node has found neither a cluster nor enough founders ({} seeds answer); {found}. Check `seeds`, \
             `founders` and the token on all nodes; in Kubernetes, set `publishNotReadyAddresses` and \
             `podManagementPolicy: Parallel`. {laptop}",
            if directory.has_seeds { "all" } else { "not all" }
        ),
    }
}

fn no_leader(status: &NodeStatus) -> String {
    let majority = "more than half of its voters must run with their logs, reach each other and this node over the \
                    network, and have the token of this node";
    if status.missing_voters.is_empty() {
        return format!("it has no leader; {majority}");
    }
    let mut sentences =
        vec![format!("it has no leader, and waits for {}; {majority}", quoted(&status.missing_voters))];
    if status.missing != status.missing_voters {
        sentences.push(format!(
            "The nodes that do not answer, with or without a vote, are {}",
            quoted(&status.missing)
        ));
    }
    if status.voters.len() == 1 {
        sentences.push(
            "After nodes have stopped one by one, the last one has the only vote. Only if that node is gone for \
             good, stop all nodes, delete their log files, and start them again"
                .to_owned(),
        );
    }
    sentences.join(". ")
}

fn quoted(names: &BTreeSet<String>) -> String {
    names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

fn names<'a>(nodes: impl Iterator<Item = &'a Found>) -> String {
    nodes.map(|node| format!("`{}` ({})", node.node_id, node.address)).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::super::directory::Announcement;
    use super::*;

    /// What a member without a leader says.
    fn message(voters: u64, missing_voters: &[&str], missing: &[&str]) -> String {
        let set = |names: &[&str]| names.iter().map(ToString::to_string).collect();
        let status = NodeStatus {
            voters: (1..=voters).collect(),
            missing_voters: set(missing_voters),
            missing: set(missing),
            ..NodeStatus::default()
        };
        let own = Found {
            node_id: "own".to_owned(),
            address: ([127, 0, 0, 1], 7_000).into(),
            member: 2,
            started: 0,
            said: Announcement { cluster: Some(7), ..Announcement::default() },
        };
        let message = awaited(&status, &Directory { nodes: vec![own], ..Directory::default() }, &[], false);
        assert!(message.contains("more than half") && message.contains("network"), "{message}");
        message
    }

    #[test]
    fn only_the_loss_of_a_single_voter_is_a_reason_to_delete_log_files() {
        let isolated = message(3, &["a", "c"], &["a", "c"]);
        assert!(isolated.contains("waits for `a`, `c`;") && !isolated.contains("delete"), "{isolated}");
        let stopped = message(1, &["last"], &["last"]);
        assert!(stopped.contains("waits for `last`;") && stopped.contains("delete"), "{stopped}");
    }

    #[test]
    fn a_node_waits_only_for_voters() {
        let both = message(1, &["last"], &["last", "web"]);
        assert!(both.contains("waits for `last`;") && both.contains("are `last`, `web`."), "{both}");
        let client = message(1, &[], &["web"]);
        assert!(!client.contains("web") && !client.contains("delete"), "{client}");
    }
}
