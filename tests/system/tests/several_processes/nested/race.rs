//! The staleness checker. Each task reads all pages, and is the only writer of one row.
//!
//! A page must not contain a version that is older than the one confirmed before the read began.

use std::ops::Range;
use std::time::{Duration, Instant};

use hydracache::{Runtime, Source};
use tokio::task::JoinSet;

use super::counter::Counter;
use super::pages::{PAGES, ROWS, invalidate, page, rows_of_page, version};
use crate::random::Random;

const WRITES_IN_1000_READS: u64 = 20;

#[derive(Clone)]
pub(super) struct Race {
    folder: String,
    reads: u64,
    /// How long a member may miss the writes of the others.
    lag: Duration,
}

impl Race {
    /// The environment variable has the number of reads. The default is 10,000.
    pub(super) fn new(folder: &str, variable: &str, lag: Duration) -> Self {
        let number = |text: String| text.parse().unwrap_or_else(|_| panic!("`{variable}` must be a number"));
        Self { folder: folder.to_owned(), reads: std::env::var(variable).map_or(10_000, number), lag }
    }

    /// Runs the tasks of one member, as soon as all members are there.
    pub(super) async fn take_part(self, runtime: Runtime, member: u64, members: u64) {
        let (present, begin) = (self.counter("present"), Instant::now());
        present.bump();
        while present.get() < members {
            assert!(begin.elapsed() < Duration::from_mins(1), "another member has not started");
            tokio::task::yield_now().await;
        }
        let own = member * ROWS / members..(member + 1) * ROWS / members;
        let tasks = own.clone().map(|row| runtime.scope(self.clone().work(row, own.clone())));
        tasks.collect::<JoinSet<_>>().join_all().await;
    }

    async fn work(self, row: u64, own: Range<u64>) {
        let (mut random, reads) = (Random::new(row), self.counter("reads"));
        while reads.get() < self.reads && self.counter("stale").get() == 0 {
            if self.is_stale(random.range(0, PAGES), &own).await {
                self.counter("stale").bump();
            }
            reads.bump();
            // Another write would invalidate the old page, and so hide a lost invalidation.
            let nobody_waits = || self.counter("waits ended").get() == self.counter("waits").get();
            if random.chance(WRITES_IN_1000_READS) && nobody_waits() {
                self.write(row, random.chance(500)).await;
            }
            tokio::task::yield_now().await;
        }
    }

    /// Reads a page. If it misses the write of another member, asks again until the lag is over.
    async fn is_stale(&self, id: u64, own: &Range<u64>) -> bool {
        let floors = rows_of_page(id).map(|row| self.confirmed(row).get());
        let noted = Instant::now();
        let (source, mut old) = self.old_rows(id, floors).await;
        self.answers(source).bump();
        if !old.is_empty() && !self.lag.is_zero() && old.iter().all(|row| !own.contains(row)) {
            self.counter("waits").bump();
            let mut is_over = false;
            while !old.is_empty() && !is_over {
                tokio::task::yield_now().await;
                is_over = noted.elapsed() > self.lag;
                old = self.old_rows(id, floors).await.1;
            }
            self.counter("waits ended").bump();
        }
        if !old.is_empty() {
            eprintln!("the writer of {own:?} got page {id} with the old rows {old:?}, as {source:?}");
        }
        !old.is_empty()
    }

    async fn old_rows(&self, id: u64, floors: [u64; 4]) -> (Source, Vec<u64>) {
        let found = page::fetch(self.folder.clone(), id).await;
        let old = found.value.into_iter().zip(floors).filter(|((_, version), floor)| version < floor);
        (found.source, old.map(|((row, _), _)| row).collect())
    }

    async fn write(&self, row: u64, by_tag: bool) {
        version(&self.folder, row).bump();
        let (runtime, begin) = (Runtime::current(), Instant::now());
        // A busy machine can cause an election.
        while !invalidate(runtime.default_cache(), &self.folder, row, by_tag).await {
            assert!(begin.elapsed() < Duration::from_mins(1), "no invalidation is confirmed");
        }
        self.confirmed(row).bump();
    }

    /// Prints the counts of all members and checks them. Some pages must have come from `elsewhere`.
    pub(super) fn check(&self, elsewhere: Source) {
        let [reads, stale] = ["reads", "stale"].map(|name| self.counter(name).get());
        let [hits, shared] = [Source::Hit, elsewhere].map(|source| self.answers(source).get());
        let writes: u64 = (0..ROWS).map(|row| self.confirmed(row).get()).sum();
        println!("{reads} reads, {stale} stale: {writes} writes, {hits} hits, {shared} from {elsewhere:?}");
        assert_eq!(stale, 0);
        let is_meaningful = hits > reads / 4 && writes > reads / 2_000 && shared > writes / 20;
        assert!(is_meaningful, "the race proves nothing");
    }

    fn confirmed(&self, row: u64) -> Counter {
        self.counter(&format!("confirmed-{row}"))
    }

    fn answers(&self, source: Source) -> Counter {
        self.counter(&format!("{source:?}"))
    }

    fn counter(&self, name: &str) -> Counter {
        Counter::new(&self.folder, name)
    }
}
