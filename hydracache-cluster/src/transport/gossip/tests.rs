//! Nodes that come and go, in simulated time.

use std::collections::VecDeque;

use chitchat::ChitchatMessage;
use chitchat::transport::ChannelTransport;
use futures_util::FutureExt as _;
use tokio::time::{advance, sleep};
use xxhash_rust::xxh3::xxh3_128;

use super::*;

const UDP: usize = 65_507;

/// The port of the node that stays.
const SEED: u16 = 1;

const STARTS: u16 = 16;

struct Network {
    transport: ChannelTransport,
    forget_after: Duration,
    /// The nodes run chitchat as it is.
    is_plain: bool,
}

impl Network {
    fn new(forget_after: Duration) -> Self {
        Self { transport: ChannelTransport::with_mtu(UDP), forget_after, is_plain: false }
    }

    async fn start(&self, node_id: String, port: u16, values: Vec<(String, String)>) -> ChitchatHandle {
        let address = SocketAddr::from(([127, 0, 0, 1], port));
        let mut config = settings("orders".to_owned(), node_id, address, vec![format!("127.0.0.1:{SEED}")]);
        config.failure_detector_config.dead_node_grace_period = self.forget_after;
        if self.is_plain {
            return spawn_chitchat(config, values, &self.transport).await.unwrap();
        }
        let socket = self.transport.open(address).await.unwrap();
        spawn(config, values, socket, KnownNodes::default()).await.unwrap()
    }

    /// How many nodes the last client knows, after clients have overlapped for twice `forget_after`.
    async fn known_after_overlapping_clients(&self) -> usize {
        let _seed = self.start("seed".to_owned(), SEED, Vec::new()).await;
        let mut clients = VecDeque::new();
        for number in 1..=STARTS {
            clients.push_back(self.start(number.to_string(), SEED + number, Vec::new()).await);
            if clients.len() > 2 {
                clients.pop_front().unwrap().shutdown().await.unwrap();
            }
            sleep(2 * self.forget_after / u32::from(STARTS)).await;
        }
        clients[1].with_chitchat(|chitchat| chitchat.node_states().len()).await
    }
}

/// The seed, two clients, and those that have stopped in half of `forget_after` before the last start.
const KNOWN: std::ops::RangeInclusive<usize> = 7..=8;

#[tokio::test(start_paused = true)]
async fn clients_that_overlap_pass_no_dead_nodes_on() {
    let forget_after = Duration::from_secs(16);
    let known = Network::new(forget_after).known_after_overlapping_clients().await;
    assert!(KNOWN.contains(&known), "{known}");

    let plain = Network { is_plain: true, ..Network::new(forget_after) };
    let known = plain.known_after_overlapping_clients().await;
    assert_eq!(known, usize::from(STARTS) + 1, "chitchat alone forgets none");
}

#[tokio::test(start_paused = true)]
#[ignore = "only in the soak"]
async fn the_list_stays_short_for_half_an_hour() {
    let known = Network::new(FORGET_AFTER).known_after_overlapping_clients().await;
    assert!(KNOWN.contains(&known), "{known}");
}

const VALUES: usize = 150;

fn noise(seed: usize) -> String {
    format!("{:032x}", xxh3_128(&seed.to_le_bytes()))
}

/// They need several datagrams, even if compressed.
fn large_values() -> Vec<(String, String)> {
    (0..VALUES).map(|key| (key.to_string(), (key * 50..key * 50 + 50).map(noise).collect())).collect()
}

/// How many values of `other` have reached `node`.
async fn values_of(other: &ChitchatHandle, node: &ChitchatHandle) -> usize {
    node.with_chitchat(|known| known.node_state(other.chitchat_id()).unwrap().num_key_values()).await
}

#[tokio::test(start_paused = true)]
async fn a_new_node_gets_all_live_values_and_few_dead_nodes() {
    let network = Network::new(FORGET_AFTER);
    let seed = network.start("seed".to_owned(), SEED, large_values()).await;
    // These names do not fit into one datagram.
    for number in 1..=24 {
        let values = vec![("role".to_owned(), "job".to_owned())];
        let job = network.start(format!("{number:03000}"), SEED + number, values).await;
        sleep(2 * INTERVAL).await;
        job.shutdown().await.unwrap();
    }
    sleep(Duration::from_secs(5)).await;

    let new = network.start("new".to_owned(), 100, Vec::new()).await;
    sleep(Duration::from_secs(5)).await;
    let known = new.chitchat();
    let known = known.lock().await;
    assert_eq!(known.node_state(seed.chitchat_id()).unwrap().num_key_values(), VALUES);
    assert_eq!(known.live_nodes().count(), 2);
    let dead: Vec<_> = known.dead_nodes().map(|id| known.node_state(id).unwrap().num_key_values()).collect();
    assert_eq!(dead, [0, 0], "the last two, without their values");
}

#[tokio::test(start_paused = true)]
async fn two_nodes_that_each_lack_more_than_a_datagram_get_all_values() {
    // With long names, no digest fits alongside a full delta.
    let name = |letter: &str| letter.repeat(6_000);
    for is_plain in [true, false] {
        let network = Network::new(FORGET_AFTER);
        let seed = network.start(name("a"), SEED, large_values()).await;
        let other = Network { is_plain, ..network }.start(name("b"), 2, large_values()).await;
        sleep(Duration::from_secs(3)).await;
        assert_eq!(
            [values_of(&seed, &other).await, values_of(&other, &seed).await],
            [VALUES; 2],
            "{is_plain}"
        );
    }
}

/// Keeps its thread busy for this long with each message, and receives none.
struct SlowSocket(Duration);

#[async_trait]
impl Socket for SlowSocket {
    async fn send(&mut self, _: SocketAddr, _: ChitchatMessage) -> anyhow::Result<()> {
        // The first poll moves the clock. An `await` would also let other tasks run.
        advance(self.0).now_or_never();
        Ok(())
    }

    async fn recv(&mut self) -> anyhow::Result<(SocketAddr, ChitchatMessage)> {
        std::future::pending().await
    }
}

/// The most rounds between two turns of another task, while a node is 40 rounds late.
async fn rounds_in_a_row(per_message: Duration) -> u64 {
    let seeds = vec![format!("127.0.0.1:{SEED}")];
    let config = settings("orders".to_owned(), "late".to_owned(), ([127, 0, 0, 1], 2).into(), seeds);
    let socket = Box::new(SlowSocket(per_message));
    let node = spawn(config, Vec::new(), socket, KnownNodes::default()).await.unwrap();
    sleep(INTERVAL / 2).await;
    advance(40 * INTERVAL).await;
    let (mut seen, mut most) = (2, 0);
    while seen < 40 {
        let heartbeat = node.with_chitchat(|known| u64::from(known.self_node_state().heartbeat())).await;
        (seen, most) = (heartbeat, most.max(heartbeat - seen));
        tokio::task::yield_now().await;
    }
    node.shutdown().await.unwrap();
    most
}

#[tokio::test(start_paused = true)]
async fn slow_rounds_share_their_thread_and_fast_ones_catch_up() {
    let slow = rounds_in_a_row(Duration::from_millis(50)).await;
    let fast = rounds_in_a_row(Duration::ZERO).await;
    assert!(slow <= 2 && fast >= 10, "{slow} slow and {fast} fast rounds in a row");
}
