//! Seeded random histories: a cached program returns what the same program returns without a cache.
//!
//! The program is a graph of functions over rows, each of which is read through one entrance. A history is a
//! series of rounds, in which a few calls and writes run at once. A call may see any state of a row from the
//! last write that had returned when it began; without a concurrent write that is exactly one.
//!
//! `HYDRACACHE_NESTED_HISTORIES` multiplies the number of histories.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard};

use fastrand::Rng;
use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, join, join_all};
use hydracache::{HydraCache, Runtime, cached, invalidates};

use crate::entrances::{ENTRANCES, Seen, Source, TTL, runtime_of};
use crate::places::{Nodes, Place};
use crate::support::{HUNG, pause, settle};
use crate::world::Outcome;

const ROWS: u64 = 2 * ENTRANCES.len() as u64;
const NODES: u64 = ROWS + 20;
const ROUNDS: u64 = 80;

/// Each row that a function has read, directly or not, and what it has seen.
type Reads = Vec<(u64, Seen)>;

tokio::task_local! {
    /// The change of a transaction, which only its own task sees.
    static UNCOMMITTED: (u64, Seen);
}

/// A mistake of the program, which the comparison must notice.
#[derive(Clone, Copy, PartialEq)]
enum Fault {
    ForgetsInvalidations,
    ReadsUncommittedDataOutsideOfAWrite,
    DoesNotWaitForTheTtl,
}

struct State {
    random: Rng,
    /// All committed states of each row.
    rows: HashMap<u64, Vec<Seen>>,
    /// For each row, the oldest of them that a new call may see.
    oldest: HashMap<u64, usize>,
    /// The two parts of each function that is not a row.
    parts: HashMap<u64, [u64; 2]>,
    wrong: Vec<String>,
}

struct Program(Mutex<State>);

impl Program {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap()
    }

    fn random(&self, below: u64) -> u64 {
        self.state().random.u64(..below)
    }

    async fn pause(&self) {
        let turns = self.state().random.choice([0, 0, 1, 2, 5, 12]).unwrap();
        pause(turns).await;
    }

    fn new_state(&self) -> Seen {
        let random = &mut self.state().random;
        let outcomes = [Outcome::Value, Outcome::Value, Outcome::Error, Outcome::Absence];
        random.choice(outcomes).unwrap().seen(random.u32(..).into())
    }

    /// Returns the position of the new state.
    fn change(&self, row: u64) -> usize {
        let (new, mut state) = (self.new_state(), self.state());
        state.rows.get_mut(&row).unwrap().push(new);
        state.rows[&row].len() - 1
    }

    fn forbid_older(&self, row: u64, position: usize) {
        self.state().oldest.entry(row).and_modify(|oldest| *oldest = position.max(*oldest));
    }

    /// The program without a cache: each row that the function reads, with the states that it may see.
    fn uncached(&self, node: u64, oldest: &HashMap<u64, usize>) -> Vec<(u64, Vec<Seen>)> {
        let parts = self.state().parts.get(&node).copied();
        if let Some(parts) = parts {
            return parts.into_iter().flat_map(|part| self.uncached(part, oldest)).collect();
        }
        let committed = || self.state().rows[&node][oldest[&node]..].to_vec();
        vec![(node, uncommitted(node).map_or_else(committed, |seen| vec![seen]))]
    }

    /// `written`: a state that the caller has just committed, so that it must not see an older one.
    async fn compare(&self, node: u64, written: Option<(u64, usize)>) {
        let mut oldest = self.state().oldest.clone();
        oldest.extend(written);
        let (got, right) = (call(node).await, self.uncached(node, &oldest));
        assert!(got.iter().map(|read| read.0).eq(right.iter().map(|read| read.0)), "other rows were read");
        for ((row, seen), (_, states)) in
            got.iter().zip(right).filter(|(got, right)| !right.1.contains(&got.1))
        {
            self.state()
                .wrong
                .push(format!("function {node} sees {seen:?} in row {row}, not one of {states:?}"));
        }
    }

    async fn step(self: Arc<Self>, fault: Option<Fault>) {
        let (row, node) = (self.random(ROWS), self.random(NODES));
        self.pause().await;
        match self.random(12) {
            0 => {
                let position = self.change(row);
                if fault != Some(Fault::ForgetsInvalidations) {
                    write(row, self.compare(node, Some((row, position))).map(Ok)).await.unwrap();
                }
                self.forbid_older(row, position);
            }
            1 => {
                let transaction = UNCOMMITTED.scope((row, self.new_state()), self.compare(node, None));
                if fault == Some(Fault::ReadsUncommittedDataOutsideOfAWrite) {
                    transaction.await;
                } else {
                    write(row, transaction.map(Err)).await.unwrap_err();
                }
            }
            2 if row < ROWS / 2 => {
                let position = self.change(row);
                (ENTRANCES[usize::try_from(row).unwrap()].invalidate)(row).await.unwrap();
                self.forbid_older(row, position);
            }
            4 if row < ROWS / 2 => {
                let Some(refresh) = ENTRANCES[usize::try_from(row).unwrap()].refresh else { return };
                refresh(row).await;
            }
            // A caller that gives up.
            3 => tokio::select! { biased; () = self.compare(node, None) => {}, () = self.pause() => {} },
            _ => self.compare(node, None).await,
        }
    }
}

fn uncommitted(id: u64) -> Option<Seen> {
    UNCOMMITTED.try_with(|&(row, seen)| (row == id).then_some(seen)).ok().flatten()
}

impl Source for Program {
    fn query(self: Arc<Self>, id: u64) -> BoxFuture<'static, Seen> {
        let seen = uncommitted(id).unwrap_or_else(|| *self.state().rows[&id].last().unwrap());
        async move { self.pause().map(|()| seen).await }.boxed()
    }

    fn bypasses(&self, _: u64) -> bool {
        self.random(5) == 0
    }
}

fn program() -> Arc<Program> {
    Runtime::current().provided().unwrap()
}

#[invalidates(tags = ["row:{row}", "group:{row}"], at = "after_ok")]
async fn write(row: u64, body: impl Future<Output = Result<(), ()>>) -> Result<(), ()> {
    body.await
}

async fn body(node: u64) -> Reads {
    let program = program();
    let [left, right] = program.state().parts[&node].map(call);
    let reads = if program.random(2) == 0 { join(left, right).await } else { (left.await, right.await) };
    program.pause().await;
    [reads.0, reads.1].concat()
}

#[cached]
async fn plain(node: u64) -> Reads {
    body(node).await
}

#[cached(errors = "10s")]
async fn failing(node: u64) -> Result<Reads, Reads> {
    let reads = body(node).await;
    if matches!(reads[0].1, Seen::Row(_)) { Ok(reads) } else { Err(reads) }
}

#[cached(when = program().random(3) > 0, unless = |reads: &Reads| reads[0].1 == Seen::Nothing)]
async fn sometimes(node: u64) -> Reads {
    body(node).await
}

#[cached(bulk = nodes)]
async fn batch(nodes: &[u64]) -> HashMap<u64, Reads> {
    join_all(nodes.iter().map(|&node| body(node).map(move |reads| (node, reads)))).await.into_iter().collect()
}

fn call(node: u64) -> BoxFuture<'static, Reads> {
    async move {
        let entrance = &ENTRANCES[usize::try_from(node).unwrap() % ENTRANCES.len()];
        match node % 4 {
            _ if node < ROWS / 2 => vec![(node, (entrance.read)(node).await)],
            _ if node < ROWS => {
                vec![(node, entrance.read_tagged_by_value.unwrap_or(entrance.read)(node).await)]
            }
            0 => plain(node).await,
            1 => failing(node).await.unwrap_or_else(|reads| reads),
            2 => sometimes(node).await,
            _ => batch(&[node, ROWS]).await.remove(&node).unwrap(),
        }
    }
    .boxed()
}

/// Returns the wrong answers.
#[tokio::main(flavor = "current_thread")]
async fn play(seed: u64, place: Place, fault: Option<Fault>) -> Vec<String> {
    let mut random = Rng::with_seed(seed);
    let program = Arc::new(Program(Mutex::new(State {
        parts: (ROWS..NODES).map(|node| (node, [random.u64(..node), random.u64(..node)])).collect(),
        random,
        rows: (0..ROWS).map(|row| (row, vec![Seen::Row(0)])).collect(),
        oldest: (0..ROWS).map(|row| (row, 0)).collect(),
        wrong: Vec::new(),
    })));
    let cache = || HydraCache::local().max_capacity(if seed.is_multiple_of(3) { 12 } else { 1_000 });
    let mut nodes = Nodes::new(place, cache(), HydraCache::local(), &(program.clone() as _));
    for _ in 0..ROUNDS {
        if !place.has_one_node() && program.random(8) == 0 {
            settle().await;
            nodes.restart_near(cache());
        }
        let runtime = runtime_of(nodes.near.default_cache().clone(), program.clone(), place);
        let runtime = runtime.provide(program.clone()).build().unwrap();
        let steps = (0..=program.random(6)).map(|_| tokio::spawn(runtime.scope(program.clone().step(fault))));
        let mut round = join_all(steps);
        tokio::time::timeout(HUNG, &mut round).await.unwrap().into_iter().for_each(Result::unwrap);
        if program.random(12) == 0 {
            // A change that only the time to live reveals. Loads whose callers gave up end first.
            settle().await;
            let row = program.random(ROWS);
            program.forbid_older(row, program.change(row));
            nodes.advance(if fault == Some(Fault::DoesNotWaitForTheTtl) { TTL / 60 } else { TTL + TTL / 60 });
        }
    }
    std::mem::take(&mut program.state().wrong)
}

#[test]
fn a_cached_program_returns_what_it_would_without_a_cache() {
    let histories =
        [(0..16, Place::Memory), (16..24, Place::Tier), (24..28, Place::Disk), (28..32, Place::Sized)];
    let histories = histories.into_iter().flat_map(|(seeds, place)| seeds.map(move |seed| (seed, place)));
    let rounds = std::env::var("HYDRACACHE_NESTED_HISTORIES").map_or(1, |count| count.parse().unwrap());
    let histories =
        histories.flat_map(|(seed, place)| (0..rounds).map(move |round| (seed + 32 * round, place)));
    let first_wrong =
        |(seed, place)| Some(format!("seed {seed}, {place:?}: {}", play(seed, place, None).first()?));
    let failures: Vec<String> = histories.filter_map(first_wrong).collect();
    assert!(failures.is_empty(), "{} histories fail:\n{}", failures.len(), failures.join("\n"));
}

#[test]
fn planted_faults_are_noticed() {
    for fault in
        [Fault::ForgetsInvalidations, Fault::ReadsUncommittedDataOutsideOfAWrite, Fault::DoesNotWaitForTheTtl]
    {
        assert!((1..5).any(|seed| !play(seed, Place::Memory, Some(fault)).is_empty()));
    }
}
