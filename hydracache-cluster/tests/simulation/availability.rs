//! How well the cluster works without faults, and while one process is dead.
//!
//! Clocks differ by up to 5 percent, as the protocol allows.

use hydracache_cluster::raft::SavedLog;

use crate::random::Random;
use crate::world::{Conditions, MS, SECOND, Time, World};

/// The number of simulations for each test.
const SEEDS: u64 = 1_000;

/// Three voters, a learner and a client, after a start that takes between 8 and 9 s.
fn cluster(seed: u64) -> World {
    let conditions = Conditions { load_time: 5 * MS, log_entries: 1_000, ..Conditions::default() };
    let mut world = World::new(Random::new(seed), conditions, false);
    world.found(3, 1);
    let client = world.add_node(SavedLog::default(), true);
    world.start(client);
    for node in 0..world.nodes.len() {
        let speed = world.random.pick(&[950, 1_000, 1_050]);
        world.set_clock_speed(node, speed);
    }
    let start = 8 * SECOND + world.random.range(0, SECOND);
    world.run_to(start);
    world
}

#[test]
fn without_faults_95_percent_of_reads_come_from_the_cache() {
    let mut world = cluster(1);
    let mut without_lease = 0;
    for step in 0..3_000 {
        // One write a second, and 50 reads a second on each node.
        if step % 50 == 0 {
            let node = step / 50 % world.nodes.len();
            world.write(node);
        }
        world.run_to(world.now + 20 * MS);
        for node in 0..world.nodes.len() {
            let read = world.begin_read(node).unwrap();
            without_lease += u64::from(!read.lease);
            let at = world.at(node);
            world.look_up(at, read);
        }
    }
    let counts = world.counts;
    println!("{} of {} reads come from the cache", counts.hits, counts.reads);
    assert_eq!(world.violation, None);
    assert_eq!(without_lease, 0, "each process always has a lease");
    assert!(counts.hits * 100 >= counts.reads * 95, "{counts:?}");
}

/// Breaks something and writes at once on the node that `fault` returns. Returns the longest time until a
/// write was confirmed.
fn longest_wait(fault: impl Fn(&mut World) -> usize) -> Time {
    let times = (0..SEEDS).map(|seed| {
        let mut world = cluster(seed);
        let writer = fault(&mut world);
        let (version, start) = (world.write(writer), world.now);
        while world.confirmed < version {
            assert!(world.now < start + 20 * SECOND, "seed {seed}: not confirmed after 20 s");
            world.run_to(world.now + MS);
        }
        world.now - start
    });
    let mut times: Vec<Time> = times.collect();
    times.sort_unstable();
    let (median, longest) = (times[times.len() / 2], times[times.len() - 1]);
    println!("confirmed after {} ms (median), {} ms (longest)", median / MS, longest / MS);
    longest
}

/// Kills a node, and returns another one.
fn kill(world: &mut World, node: usize) -> usize {
    world.kill(node, false);
    (node + 1) % world.nodes.len()
}

fn follower(world: &mut World) -> usize {
    (world.leader().unwrap() + 1) % 3
}

#[test]
fn without_faults_a_write_is_confirmed_within_100_ms() {
    assert!(longest_wait(|world| (0..4).find(|_| world.random.chance(250)).unwrap_or(4)) <= 100 * MS);
}

#[test]
fn a_dead_follower_delays_a_write_by_at_most_4_s() {
    let fault = |world: &mut World| {
        let follower = follower(world);
        kill(world, follower)
    };
    assert!(longest_wait(fault) <= 4 * SECOND);
}

#[test]
fn a_dead_learner_or_client_delays_a_write_by_at_most_4_s() {
    assert!(longest_wait(|world| kill(world, 3)) <= 4 * SECOND);
    assert!(longest_wait(|world| kill(world, 4)) <= 4 * SECOND);
}

/// Its requests reach the leader, which must refuse them at some time.
#[test]
fn a_follower_that_hears_nothing_delays_a_write_by_at_most_5_s() {
    let fault = |world: &mut World| {
        let follower = follower(world);
        world.lose(move |packet| packet.to == follower);
        world.leader().unwrap()
    };
    assert!(longest_wait(fault) <= 5 * SECOND);
}

#[test]
fn a_dead_leader_delays_a_write_by_at_most_6_s() {
    let fault = |world: &mut World| {
        let leader = world.leader().unwrap();
        kill(world, leader)
    };
    assert!(longest_wait(fault) <= 6 * SECOND);
}
