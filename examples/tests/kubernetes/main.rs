//! The lives of a cluster in Kubernetes, played with processes of the example `kubernetes` under load.
//!
//! `pods.rs` runs them as the manifests say. Each test is the order of events of a controller. `TERM` is a
//! graceful stop, `KILL` a crash or an application that never calls `stop`.
#![cfg(all(target_os = "linux", target_env = "gnu"))]
#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod load;
mod pods;

use pods::Pods;
use test_tools::speed;

fn started(workload: &str, replicas: u32) -> Pods {
    let mut pods = Pods::of(workload);
    pods.create(0..replicas);
    pods.until_ready();
    pods
}

fn assert_unharmed(pods: &mut Pods) {
    pods.settle();
    // The share depends on how long the elections take.
    if speed::is_checked() {
        pods.load.assert_mostly_cached();
    }
    pods.until("each pod answers from its cache", 60, |pods| pods.load.is_cached_everywhere());
    assert_eq!(pods.restarts, 0);
}

#[test]
fn a_deployment_rolls() {
    let mut pods = started("deployment", 3);
    // The old pods 0 to 2 stop after their successors have started, and 3 to 5 crash before.
    for old in 0..3 {
        pods.create([old + 3]);
        pods.until_ready();
        pods.delete([old], "TERM");
    }
    pods.settle();
    for old in 3..6 {
        pods.delete([old], "KILL");
        pods.create([old + 3]);
        pods.until_ready();
    }
    assert_unharmed(&mut pods);
}

#[test]
#[ignore = "only in the soak"]
fn a_deployment_scales_from_1_to_5_to_1_to_0_and_back() {
    let mut pods = started("deployment", 1);
    pods.create(1..5);
    pods.settle();
    pods.delete(0..4, "TERM");
    pods.settle();
    // The only voter is replaced.
    pods.create([5]);
    pods.until_ready();
    pods.delete([4], "TERM");
    pods.settle();
    pods.delete([5], "TERM");
    pods.until_gone();
    pods.create(6..9);
    assert_unharmed(&mut pods);
}

#[test]
#[ignore = "only in the soak"]
fn a_deployment_recovers_from_the_loss_of_its_majority_and_of_all_pods() {
    let mut pods = started("deployment", 3);
    assert!(
        pods.actuators("metrics")[2].contains("hydracache_cluster_has_leader{cluster_name=\"orders\"} 1")
    );
    pods.delete(0..2, "KILL");
    pods.until_gone();
    pods.until("the health says why", 20, |pods| {
        pods.actuators("health")[0].contains("has no leader, so reads")
    });
    assert!(pods.actuators("health")[0].contains("\"degraded\""));
    for gauge in ["has_lease", "has_leader", "failed"].map(|name| format!("hydracache_cluster_{name}")) {
        assert!(pods.actuators("metrics")[0].contains(&format!("{gauge}{{cluster_name=\"orders\"}} 0")));
        assert!(pods.actuators("alerts.yaml")[0].contains(&gauge));
    }
    pods.create(3..5);
    pods.settle();
    // The new pods start while the old ones stop.
    pods.delete(2..5, "TERM");
    pods.create(5..8);
    pods.settle();
}

#[test]
#[ignore = "only in the soak"]
fn a_statefulset_rolls_and_loses_a_volume() {
    let mut pods = started("statefulset", 3);
    for (pod, signal, loses_volume) in
        [(2, "TERM", false), (1, "TERM", false), (0, "TERM", false), (0, "KILL", true), (1, "KILL", false)]
    {
        pods.delete([pod], signal);
        pods.until_gone();
        pods.delete_volumes(loses_volume.then_some(pod));
        pods.create([pod]);
        pods.until_ready();
    }
    assert_unharmed(&mut pods);
}

#[test]
#[ignore = "only in the soak"]
fn a_statefulset_restarts_at_once_and_scales() {
    let mut pods = started("statefulset", 3);
    assert_eq!(pods.spec["podManagementPolicy"].as_str(), Some("Parallel"), "the order that is played here");
    for (signal, lost_volume) in [("TERM", None), ("KILL", Some(0))] {
        pods.delete(0..3, signal);
        pods.until_gone();
        pods.delete_volumes(lost_volume);
        pods.create(0..3);
        pods.settle();
    }
    pods.delete(1..3, "TERM");
    pods.settle();
    // With the old volumes, as without the policy that deletes them.
    pods.create(1..5);
    pods.settle();
    pods.delete(1..5, "TERM");
    assert_unharmed(&mut pods);
}

#[test]
fn a_pod_with_caching_switched_off_is_ready_without_its_cluster() {
    let mut pods = Pods::of("statefulset");
    pods.variables = vec![("HYDRACACHE_ENABLED", "false"), ("CLUSTER_FOUNDERS", "3")];
    pods.create([0]);
    pods.until_ready();
    assert!(pods.actuators("health")[0].contains("has no leader"));
}
