//! A release as a node of a cluster. It answers each line of its input with one line.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hydracache::cluster::ClusterControlPlane as _;
use hydracache::{Runtime, cached, invalidates};
use hydracache_cluster::HydraCluster;

use crate::{price, tax};

static SHARED_LOADS: AtomicU64 = AtomicU64::new(0);

/// Both releases have this body, but it calls one that differs.
#[cached(name = "gross", tags = ["article:{id}"], loader)]
async fn gross(id: u64) -> u64 {
    tax(id).await
}

// On a busy machine, a hedge would load a second time.
#[cached(name = "unchanged", tags = ["article:{id}"], loader, hedge = false)]
async fn unchanged(id: u64) -> u64 {
    SHARED_LOADS.fetch_add(1, Ordering::SeqCst);
    id
}

#[invalidates(tags = ["article:{id}"], unconfirmed = "fail")]
async fn save(id: u64) -> Result<(), hydracache::writes::NotConfirmed> {
    Ok(())
}

/// `log` is a file for this node. `seed` is empty for the first node.
#[tokio::main]
pub(crate) async fn serve(name: &str, log: &str, seed: &str) {
    let node = HydraCluster::builder("shop").node_id(name).listen("127.0.0.1:0").log_file(log);
    let cluster = node.seeds(seed.split_terminator(',')).start().await.expect("the node starts");
    let cache = cluster.member_cache().local(crate::run::cache()).start().await.expect("the node joins");
    Runtime::builder().expect_tag("clerk:{id}").cache(cache).install().expect("the settings are valid");
    println!("{}", cluster.address());
    let is_settled = || {
        let owners = cluster.membership().nodes().owners().filter(|node| !node.loaders().is_empty()).count();
        cluster.has_lease() && owners == 3 && cluster.status().voters.len() == 3
    };
    for line in std::io::stdin().lines().map_while(Result::ok) {
        let (command, id) = line.split_once(' ').expect("a line has a command and a number");
        let id = id.parse().expect("it is a number");
        let answer = match command {
            "price" => price(id).await,
            "gross" => gross(id).await,
            "unchanged" => unchanged(id).await,
            "loads" => SHARED_LOADS.load(Ordering::SeqCst),
            "save" => save(id).await.is_ok().into(),
            _ => {
                while !is_settled() {
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
                0
            }
        };
        println!("{answer}");
    }
}
