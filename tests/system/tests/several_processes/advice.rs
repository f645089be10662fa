//! Follows the advice of the page about arguments that cannot be sent to the owner.

use hydracache::{KeySegment, cached};
use serde::{Deserialize, Serialize};
use test_fixtures::cures::{Cures, assert_cured, cures};
use test_fixtures::nodes::three;

use crate::kinds_of_values::serving;

#[derive(Clone, PartialEq, Serialize, Deserialize, KeySegment)]
struct Lossy(u8, #[serde(skip)] bool);

#[derive(Clone, PartialEq, Serialize, Deserialize, KeySegment)]
struct Whole(u8, bool);

#[cached(name = "advice.lossy", loader)]
async fn lossy(account: Lossy) -> bool {
    account.1
}

#[cached(name = "advice.whole", loader)]
async fn whole(account: Whole) -> bool {
    account.1
}

#[cached(name = "advice.without_loader")]
async fn without_loader(account: Lossy) -> bool {
    account.1
}

/// What the pages of three nodes say after one of them has made 30 calls.
async fn advice(call: impl AsyncFn(u8) -> bool) -> Cures {
    let nodes = three().await;
    let (runtimes, mut all) = (serving(&nodes).await, Cures::new());
    for id in 0..30 {
        assert!(runtimes[0].scope(call(id)).await);
    }
    for runtime in &runtimes {
        all.extend(cures(runtime).await);
    }
    all
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn arguments_that_change_on_their_way_are_cured() {
    let before = advice(async |id| lossy(Lossy(id, true)).await).await;
    for (advised, after) in [
        ("serde round trip", advice(async |id| whole(Whole(id, true)).await).await),
        ("remove `loader`", advice(async |id| without_loader(Lossy(id, true)).await).await),
    ] {
        assert_cured("arguments_not_sent", advised, [&before, &after]);
    }
}
