//! The stale-read race: one writer, many readers, and a checker that knows the acknowledged commits.
//!
//! After each acknowledged commit, the writer publishes the new version of the row. A reader reads this
//! version before a cached read. The result may be newer, but never older. Some transactions write a version
//! that they never commit. No reader may see it.
//!
//! After each commit, the readers first read quickly, because that is when they would find an old row. Then
//! they read slowly, so that the database gets enough processor time for the next transaction.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use hydracache_db::{PreparedQuery, PreparedQueryPolicy};
use tokio::sync::watch;

use super::adapter::{Adapter, End, ReadInTransaction, Write};
use super::suite::Suite;
use super::user::{EVERYBODY, User, by_id, by_ids};

const READERS: u64 = 32;

const ROWS: usize = 4;

/// The id of the last row. The first is 1.
const LAST: i64 = 4;

/// The minimum number of reads between two commits.
const READS_PER_COMMIT: u64 = 2 * READERS;

/// The number of reads without a pause after a commit.
const BURST: u32 = 3;

/// The pause between the reads after that.
const PACE: Duration = Duration::from_millis(2);

/// The number of commits, from `HYDRACACHE_COMMITS`.
pub(crate) fn commits() -> u64 {
    std::env::var("HYDRACACHE_COMMITS")
        .map_or(300, |commits| commits.parse().expect("`HYDRACACHE_COMMITS` is a number"))
}

/// The result of a race.
#[derive(Debug)]
pub(crate) struct Report {
    pub(crate) commits: u64,
    pub(crate) reads: u64,
    /// Reads that returned an older version than the one acknowledged before they started.
    pub(crate) stale: u64,
    /// Reads that returned a version that was never committed.
    pub(crate) uncommitted: u64,
    /// Requests as the cache counts them. A bulk read counts each row.
    pub(crate) requests: u64,
    pub(crate) hits: u64,
    pub(crate) loads: u64,
}

impl Report {
    /// Whether there were enough hits and loads for the race to prove anything.
    pub(crate) fn is_meaningful(&self) -> bool {
        self.hits > self.requests / 2 && self.loads > self.commits / 2 && self.reads >= self.commits * READERS
    }
}

struct Race<A> {
    suite: Suite<A>,
    prepared: PreparedQuery<User>,
    /// The last acknowledged version of each row.
    acknowledged: [AtomicI64; ROWS],
    /// The number of acknowledged commits.
    round: watch::Sender<u64>,
    reads: AtomicU64,
    stale: AtomicU64,
    uncommitted: AtomicU64,
    ended: AtomicBool,
}

/// Runs a race with this number of commits.
pub(crate) async fn race<A: Adapter>(suite: Suite<A>, commits: u64) -> Report {
    let rows: Vec<_> = (1..=LAST).map(|id| format!("({id}, 'x', 0)")).collect();
    suite.other_program().run("delete from users").await;
    suite.other_program().run(&format!("insert into users values {}", rows.join(", "))).await;
    let prepared = suite.users.prepare(PreparedQueryPolicy::new().cache_entity::<User>());
    let race = Arc::new(Race {
        suite,
        prepared,
        acknowledged: Default::default(),
        round: watch::Sender::new(0),
        reads: AtomicU64::new(0),
        stale: AtomicU64::new(0),
        uncommitted: AtomicU64::new(0),
        ended: AtomicBool::new(false),
    });
    let readers = (0..READERS).map(|seed| tokio::spawn(Arc::clone(&race).read_on(seed)));
    let readers: Vec<_> = readers.collect();
    tokio::spawn(Arc::clone(&race).write(commits)).await.unwrap();
    race.ended.store(true, Ordering::Relaxed);
    for reader in readers {
        reader.await.unwrap();
    }
    race.report(commits).await
}

impl<A: Adapter> Race<A> {
    async fn write(self: Arc<Self>, commits: u64) {
        for number in 0..commits {
            let id = 1 + i64::try_from(number).unwrap() % LAST;
            if number % 8 == 0 {
                self.write_in_vain(id).await;
            }
            // Every fifth commit changes two rows, in the order of their ids.
            let last = if number % 5 == 0 { LAST.min(id + 1) } else { id };
            let update = format!("update users set version = version + 1 where id between {id} and {last}");
            let write = (id..=last).fold(Write::default().sql(update), Write::user);
            self.suite.transact(write, End::Commit).await.unwrap();
            for id in id..=last {
                self.of(id).fetch_add(1, Ordering::Release);
            }
            let enough = self.reads.load(Ordering::Relaxed) + READS_PER_COMMIT;
            self.round.send_replace(number + 1);
            while self.reads.load(Ordering::Relaxed) < enough {
                tokio::task::yield_now().await;
            }
        }
    }

    /// Rolls back a write, after reading it in the transaction if possible.
    async fn write_in_vain(&self, id: i64) {
        let write = Write::default().sql(format!("update users set version = -1 where id = {id}")).user(id);
        if A::READS_IN_TRANSACTIONS {
            let inside = ReadInTransaction::of(id).after(write).end(End::Rollback);
            let seen = self.suite.adapter.read_in_transaction(&self.suite.users, inside).await.unwrap();
            assert_eq!(seen.map(|user| user.version), Some(-1), "a transaction reads its own writes");
        } else {
            self.suite.transact(write, End::Rollback).await.unwrap();
        }
    }

    fn of(&self, id: i64) -> &AtomicI64 {
        &self.acknowledged[usize::try_from(id - 1).unwrap()]
    }

    async fn read_on(self: Arc<Self>, seed: u64) {
        let (mut at, mut quick) = (seed, 0);
        let mut round = self.round.subscribe();
        while !self.ended.load(Ordering::Relaxed) {
            at += 1;
            let id = 1 + i64::try_from(at % LAST.unsigned_abs()).unwrap();
            let min_version: Vec<_> =
                self.acknowledged.iter().map(|version| version.load(Ordering::Acquire)).collect();
            let users = self.read(seed % 4, id).await;
            for User { id, version, .. } in users {
                let min_version = min_version[usize::try_from(id - 1).unwrap()];
                self.stale.fetch_add(u64::from((0..min_version).contains(&version)), Ordering::Relaxed);
                self.uncommitted.fetch_add(u64::from(version < 0), Ordering::Relaxed);
            }
            self.reads.fetch_add(1, Ordering::Relaxed);
            quick += 1;
            if quick < BURST {
                tokio::task::yield_now().await;
            } else if let Ok(changed) = tokio::time::timeout(PACE, round.changed()).await {
                changed.unwrap();
                quick = 0;
            }
        }
    }

    /// Reads one row or all rows, with one of four methods.
    async fn read(&self, way: u64, id: i64) -> Vec<User> {
        let Self { suite, prepared, .. } = self;
        let adapter = suite.adapter.clone();
        match way {
            0 => vec![adapter.one(suite.query(id), &by_id(id)).await.unwrap()],
            1 => adapter.all(suite.users.collection("users").key("users"), EVERYBODY).await.unwrap(),
            2 => {
                let load =
                    || async move { Ok::<_, super::BoxError>(adapter.plain(by_id(id)).await?.remove(0)) };
                vec![prepared.load_id(id, load).await.unwrap()]
            }
            _ => {
                let load = |missing: Vec<i64>| adapter.plain(by_ids(&missing));
                let many = suite.users.for_entities::<User>(1..=LAST).load_many(load).await.unwrap();
                assert_eq!(many.len(), ROWS);
                many.into_values().collect()
            }
        }
    }

    async fn report(&self, commits: u64) -> Report {
        let stats = self.suite.users.cache().stats();
        for id in 1..=LAST {
            // Checks the checker itself.
            let version = self
                .suite
                .other_program()
                .number(&format!("select version from users where id = {id}"))
                .await;
            assert_eq!(version, self.of(id).load(Ordering::Relaxed));
        }
        Report {
            commits,
            reads: self.reads.load(Ordering::Relaxed),
            stale: self.stale.load(Ordering::Relaxed),
            uncommitted: self.uncommitted.load(Ordering::Relaxed),
            requests: stats.requests(),
            hits: stats.hits,
            loads: stats.loads,
        }
    }
}
