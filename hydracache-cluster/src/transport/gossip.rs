//! How often nodes gossip, and when they forget each other.

use std::net::SocketAddr;
use std::time::{Duration, SystemTime};

use chitchat::{ChitchatConfig, ChitchatId, FailureDetectorConfig};

/// The time between two rounds of gossip.
const INTERVAL: Duration = Duration::from_millis(250);

/// Dead nodes are forgotten after this time.
const FORGET_AFTER: Duration = Duration::from_secs(15 * 60);

/// The settings of the gossip of one node. Each start counts as a new node.
pub(crate) fn settings(
    cluster: String,
    node_id: String,
    address: SocketAddr,
    seeds: Vec<String>,
) -> ChitchatConfig {
    let since_1970 = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let start = u64::try_from(since_1970.as_nanos()).unwrap_or(u64::MAX);
    ChitchatConfig {
        chitchat_id: ChitchatId::new(node_id, start, address),
        cluster_id: cluster,
        gossip_interval: INTERVAL,
        listen_addr: address,
        seed_nodes: seeds,
        failure_detector_config: FailureDetectorConfig {
            initial_interval: INTERVAL,
            dead_node_grace_period: FORGET_AFTER,
            ..FailureDetectorConfig::default()
        },
        marked_for_deletion_grace_period: FORGET_AFTER,
        catchup_callback: None,
        extra_liveness_predicate: None,
    }
}
