//! The measurements of the node of a cluster with a log. Other processes have none.

use super::{Family, Kind, family, number};
use crate::sharing::cluster::Session;

pub(super) fn families(session: &Session) -> Vec<Family> {
    let Some(log) = session.log_status() else { return Vec::new() };
    let membership = session.membership();
    let gauge = |name, help, value: u64| Family {
        samples: vec![number(vec![("cluster_name", membership.cluster().to_owned())], value)],
        ..family(name, Kind::Gauge, help)
    };
    let of_node =
        |node| number(vec![("cluster_name", membership.cluster().to_owned()), ("missing_node", node)], 1);
    let spare = session.spare_voters().map(|spare| {
        gauge("hydracache_cluster_spare_voters", "How many more voters may fail.", spare as u64)
    });
    let mut all = vec![
        Family {
            samples: session.missing_nodes().into_iter().map(of_node).collect(),
            ..gauge("hydracache_cluster_node_missing", "1 for each node that does not answer.", 0)
        },
        gauge(
            "hydracache_cluster_has_lease",
            "1 while this node may answer from its caches, else 0.",
            (!log.lease.is_zero()).into(),
        ),
        gauge(
            "hydracache_cluster_has_leader",
            "1 while this node hears of a leader, else 0.",
            log.leader.is_some().into(),
        ),
        gauge(
            "hydracache_cluster_failed",
            "1 if this node cannot work until somebody acts, else 0.",
            session.failure().is_some().into(),
        ),
        gauge(
            "hydracache_cluster_position",
            "The position in the log up to which this node has invalidated.",
            log.position,
        ),
        gauge(
            "hydracache_cluster_nodes",
            "The nodes of the cluster, as this one knows them.",
            membership.nodes().all().count() as u64,
        ),
    ];
    all.extend(spare);
    all
}
