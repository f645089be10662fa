//! The staleness checker on a `RedisBus`: three processes read and write, while the stream, its server and
//! the processes fail.
//!
//! Each round has one fault. No read after `catch_up` may return a version from before a confirmed write.
//! In a planned failover, that holds again once the replicas have found the new primary by themselves.
//!
//! `catch_up` flushes at each call while Redis is down, and a replica's own write can end a loop of flushes.
//! So in each round one replica, the bystander, does neither. Its flushes are limited.
//!
//! `HYDRACACHE_BUS_FAULTS` is the number of rounds on each server.

mod checker;
mod faults;
mod replica;
mod service;
mod traffic;

use std::env;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Instant;

use test_tools::wait::until_blocking;

use crate::random::Random;
use crate::server::on_both_servers;
use crate::turn;
use checker::Checker;
use faults::{Fault, Servers};
use replica::{BUG, Counts, Program, Replica};
use traffic::Traffic;

/// The faults of the rounds, in turn. The first [`USUAL_ROUNDS`] have one of each kind.
const FAULTS: [Fault; 11] = [
    Fault::Trim,
    Fault::Delete,
    Fault::RestartEmpty,
    Fault::FailoverWithLoss,
    Fault::NewReplica,
    Fault::RefusedWrites,
    Fault::PlannedFailover,
    Fault::None,
    Fault::FlushAll,
    Fault::RestartFromSnapshot,
    Fault::Failover,
];
const USUAL_ROUNDS: usize = 8;

/// The writes of a replica in each step of a round.
const WRITES: u64 = 6;

/// What one fault may cost a replica.
const MOST_FLUSHES: u64 = 3;

struct Race {
    replicas: [Replica; 3],
    servers: Servers,
    checker: Arc<Checker>,
    random: Random,
}

impl Race {
    fn start(programs: [Program; 3]) -> Option<Self> {
        let servers = Servers::start()?;
        let checker = Arc::new(Checker::new());
        let replicas = programs.map(|program| Replica::start(program, &servers.url(), checker.directory()));
        Some(Self { replicas, servers, checker, random: Random::new(1) })
    }

    /// Returns the most flushes of a replica whose flushes are limited.
    fn round(&mut self, fault: Fault) -> u64 {
        let roles = self.draw_roles();
        let before = self.replicas.each_ref().map(Replica::counts);
        self.run_traffic(fault, roles);
        let after = self.replicas.each_ref().map(Replica::counts);
        self.servers.stop_former_primary();
        self.check_all();

        let flushes = |at: usize| after[at].flushes - before[at].flushes;
        if fault != Fault::None {
            return flushes(roles.bystander);
        }
        let has_hits = |(before, after): (&Counts, &Counts)| after.hits > before.hits;
        assert!(before.iter().zip(&after).all(has_hits), "a replica does not cache, so it cannot be stale");
        (0..3).map(flushes).max().unwrap()
    }

    fn draw_roles(&mut self) -> Roles {
        loop {
            let [bystander, victim] = [(); 2].map(|()| self.random.pick(&[0, 1, 2]));
            if bystander != victim {
                return Roles { bystander, victim, writer: 3 - bystander - victim };
            }
        }
    }

    fn run_traffic(&mut self, fault: Fault, Roles { bystander, victim, writer }: Roles) {
        let mut traffic = Traffic::new(&self.checker);
        traffic.add_plain_reader(&self.replicas[bystander]);
        let writes = traffic.add_reader_and_writer(&self.replicas[writer], self.random.next());
        let mut writes_of_victim = traffic.add_reader_and_writer(&self.replicas[victim], self.random.next());
        let mut waiting_client = self.replicas[victim].connect();
        writes_of_victim.wait_for_more(WRITES);
        self.servers.prepare(fault);
        let before = self.replicas.each_ref().map(Replica::counts);

        // A replica that runs has read each message before the fault can destroy it.
        let paused = if self.random.chance(500) { vec![victim, bystander] } else { vec![victim] };
        for at in &paused {
            self.replicas[*at].pause();
        }
        writes.wait_for_more(WRITES);
        traffic.spare_most_rows();
        self.checker.has_two_primaries.store(fault == Fault::PlannedFailover, SeqCst);
        self.servers.inflict(fault);
        // The paused replicas find a stream that has gone on, or one that may be empty.
        if fault != Fault::RefusedWrites {
            writes.wait_for_more(self.random.pick(&[0, WRITES]));
        }
        let resume = || paused.iter().for_each(|at| self.replicas[*at].resume());
        // This `catch_up` begins before the reader of the victim has noticed the fault.
        self.checker.check_and(&mut waiting_client, resume).expect("the replica answers");
        match fault {
            Fault::RefusedWrites => self.servers.accept_writes_once_probed(),
            Fault::PlannedFailover => self.wait_for_new_primary(before),
            Fault::NewReplica => {
                let program = self.replicas[victim].program.clone();
                self.replicas[victim] =
                    Replica::start(program, &self.servers.url(), self.checker.directory());
                writes_of_victim = traffic.add_reader_and_writer(&self.replicas[victim], self.random.next());
            }
            _ => {}
        }

        writes.wait_for_more(WRITES);
        writes_of_victim.wait_for_more(WRITES);
        // A replica in a loop of flushes receives nothing, so its count grows during this wait.
        let received = || self.replicas[bystander].counts().received;
        let enough = received() + 2 * WRITES;
        until_blocking("the bystander follows the stream", || received() >= enough);
        traffic.finish();
    }

    /// A reader flushes when it finds the new primary. Its next messages come from there.
    fn wait_for_new_primary(&self, before: [Counts; 3]) {
        for (replica, before) in self.replicas.iter().zip(before) {
            until_blocking("a reader leaves the former primary", || {
                replica.counts().flushes > before.flushes
            });
            let enough = replica.counts().received + 4 * WRITES;
            until_blocking("it follows the new primary", || replica.counts().received >= enough);
        }
        self.checker.has_two_primaries.store(false, SeqCst);
    }

    fn check_all(&self) {
        for replica in &self.replicas {
            let mut client = replica.connect();
            self.checker.check(&mut client).expect("the replica answers");
        }
    }

    fn stale(&self) -> u64 {
        self.checker.stale.load(SeqCst)
    }
}

/// Positions in [`Race::replicas`].
#[derive(Clone, Copy)]
struct Roles {
    bystander: usize,
    /// It reads and writes, and is paused during the fault.
    victim: usize,
    /// It reads and writes all the time.
    writer: usize,
}

fn faults(rounds: usize) -> impl Iterator<Item = Fault> {
    FAULTS.into_iter().cycle().take(rounds)
}

/// It does nothing unless a test below has started it.
#[test]
fn replica_process() {
    if env::var_os(service::URL).is_none() {
        return;
    }
    service::run(|bus| match env::var(BUG).as_deref() {
        Ok("hasty catch_up") => bus.with_hasty_catch_up(),
        Ok("lost place") => bus.with_return_to_lost_place(),
        _ => bus,
    });
}

#[test]
fn no_read_is_stale_after_catch_up_and_no_replica_flushes_in_a_loop() {
    let rounds = env::var("HYDRACACHE_BUS_FAULTS")
        .map_or(USUAL_ROUNDS, |rounds| rounds.parse().expect("`HYDRACACHE_BUS_FAULTS` must be a number"));
    on_both_servers(|| {
        let Some(mut race) = Race::start([const { Program::Right }; 3]) else { return };
        let mut most_flushes = 0;
        for (number, fault) in faults(rounds).enumerate() {
            let began = Instant::now();
            let flushes = race.round(fault);
            println!("round {number}, {fault:?}: {flushes} flushes, {:.1?}", began.elapsed());
            most_flushes = most_flushes.max(flushes);
            if race.stale() > 0 || flushes > MOST_FLUSHES {
                break;
            }
        }
        let reads = race.checker.reads.load(SeqCst);
        println!("{reads} reads, {} stale; most flushes for one fault: {most_flushes}", race.stale());
        assert_eq!(race.stale(), 0);
        assert!(most_flushes <= MOST_FLUSHES);
    });
}

/// Runs rounds with a planted bug until `is_found` holds for the stale reads and the flushes.
fn assert_found(bug: &'static str, is_found: fn(u64, u64) -> bool) {
    let _turn = turn();
    let Some(mut race) = Race::start([(); 3].map(|()| Program::WithBug(bug))) else { return };
    let found = faults(5 * FAULTS.len()).position(|fault| {
        let flushes = race.round(fault);
        is_found(race.stale(), flushes)
    });
    println!("the bug was found in round {found:?}");
    assert!(found.is_some(), "the bug was not detected");
}

#[test]
fn a_catch_up_that_does_not_wait_leaves_stale_reads() {
    assert_found("hasty catch_up", |stale, _| stale > 0);
}

#[test]
#[ignore = "only in the soak"]
fn a_reader_that_returns_to_the_lost_place_flushes_too_often() {
    assert_found("lost place", |_, flushes| flushes > MOST_FLUSHES);
}
