//! The tags of entities between two processes that share a second tier.

use std::collections::{BTreeSet, HashMap};
use std::sync::Mutex;
use std::time::Duration;

use hydracache::DiskTier;
use hydracache::prelude::*;
use hydracache::testing::ManualClock;
use hydracache::tier::RedisTier;
use serde::{Deserialize, Serialize};
use test_tools::wait::until;

pub(crate) const MINUTE: Duration = Duration::from_mins(1);

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "book", collection = "books")]
struct Book(#[hydracache(id)] u64);

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "loan")]
struct Loan(#[hydracache(id)] u64);

pub(crate) struct Pair {
    pub(crate) processes: [Runtime; 2],
    pub(crate) is_redis: bool,
    clock: ManualClock,
    pub(crate) rows: Mutex<BTreeSet<u64>>,
}

impl Pair {
    pub(crate) fn rows(&self) -> BTreeSet<u64> {
        self.rows.lock().unwrap().clone()
    }

    /// Runs a call in one process. Afterwards both know of all that it has changed.
    pub(crate) async fn call<T>(&self, process: usize, call: impl Future<Output = T>) -> T {
        let answer = self.processes[process].scope(call).await;
        self.processes[process].default_cache().drain(MINUTE).await.unwrap();
        self.processes[1 - process].catch_up().await.unwrap();
        answer
    }

    /// Moves the clock, and waits until the tier has renewed the lease of the first process.
    pub(crate) async fn pass(&self, time: Duration) {
        #[cached]
        async fn leased() {}

        self.call(0, leased()).await;
        self.clock.advance(time);
        self.processes[0].scope(until("the lease is renewed", async || leased::peek().is_some())).await;
    }

    pub(crate) fn loads(&self) -> u64 {
        self.processes.iter().map(|one| one.default_cache().stats().loads).sum()
    }
}

pub(crate) async fn on_each_tier(test: impl AsyncFn(&Pair)) {
    let folder = tempfile::tempdir().unwrap();
    for redis in test_tools::servers::redis().map(Some).into_iter().chain([None]) {
        let is_redis = redis.is_some();
        println!("on Redis: {is_redis}");
        let clock = ManualClock::new();
        let process = |()| {
            let cache = HydraCache::local().tier_timeout(MINUTE).clock(clock.clone());
            let cache = if let Some(url) = &redis {
                cache.tier(RedisTier::connect(url).prefix(folder.path().to_string_lossy()))
            } else {
                cache.tier(DiskTier::open(&folder))
            };
            Runtime::builder().cache(cache).build().unwrap()
        };
        test(&Pair { processes: [(); 2].map(process), is_redis, clock, rows: Mutex::default() }).await;
    }
}

#[cached(skip(pair))]
async fn book(pair: &Pair, id: u64) -> Option<Book> {
    pair.rows().take(&id).map(Book)
}

#[cached(skip(pair), tags = ["book:{id}"])]
async fn stated(pair: &Pair, id: u64) -> Option<Book> {
    pair.rows().take(&id).map(Book)
}

#[cached(skip(pair), tags = |book| book.iter().flat_map(hydracache::entity_tags))]
async fn with_closure(pair: &Pair, id: u64) -> Option<Book> {
    pair.rows().take(&id).map(Book)
}

#[cached(skip(pair), bulk = ids, none = "cache")]
async fn in_bulk(pair: &Pair, ids: &[u64]) -> HashMap<u64, Book> {
    pair.rows().into_iter().filter(|id| ids.contains(id)).map(|id| (id, Book(id))).collect()
}

#[cached(skip(pair))]
async fn page(pair: &Pair, id: u64) -> bool {
    book(pair, id).await.is_some()
}

#[cached(skip(pair))]
async fn loans(pair: &Pair) -> Vec<Loan> {
    pair.rows().into_iter().map(Loan).collect()
}

#[invalidates(tags = ["book:{id}", "loan:{id}"])]
async fn insert(pair: &Pair, id: u64) {
    pair.rows.lock().unwrap().insert(id);
}

#[tokio::test]
async fn a_new_row_ends_absences_and_lists_in_both_processes() {
    on_each_tier(async |pair| {
        let finds = async |id| {
            let (bulk, list) = (in_bulk(pair, &[id]).await, loans(pair).await);
            [
                page(pair, id).await,
                with_closure(pair, id).await.is_some(),
                bulk.len() == 1,
                list.contains(&Loan(id)),
            ]
        };
        for (id, writer) in [(1, 0), (2, 1), (3, 0)] {
            for is_there in [false, true] {
                for process in [0, 1, 0, 1] {
                    assert_eq!(pair.call(process, finds(id)).await, [is_there; 4], "{id} in {process}");
                }
                pair.call(writer, insert(pair, id)).await;
            }
        }
    })
    .await;
}

#[tokio::test]
async fn an_absence_and_its_caller_are_shared_while_nothing_is_written() {
    on_each_tier(async |pair| {
        for process in [0, 1, 0, 1] {
            pair.call(process, async { (page(pair, 7).await, loans(pair).await) }).await;
            pair.call(0, in_bulk(pair, &[7])).await;
        }
        assert_eq!(pair.loads(), 4);
    })
    .await;
}

#[tokio::test]
async fn a_list_is_stored_beside_unrelated_writes() {
    #[cached(skip(pair), only = ["shelf:1"])]
    async fn shelf(pair: &Pair) -> Vec<Book> {
        for cart in 0..20 {
            pair.processes[1].default_cache().invalidate_tag(format!("cart:{cart}")).await.unwrap();
        }
        (0..50).map(Book).collect()
    }
    on_each_tier(async |pair| {
        for process in [0, 0, 0, 1, 0] {
            pair.call(process, shelf(pair)).await;
        }
        assert_eq!(pair.loads(), 2);
    })
    .await;
}

#[cache_put(book(id) = Some(Book(id)))]
#[invalidates(tags = ["book:{id}", "loan:{id}"])]
#[cache_put(stated(id) = Some(Book(id)))]
async fn save(pair: &Pair, id: u64, meanwhile: impl Future<Output = ()>) {
    pair.rows.lock().unwrap().insert(id);
    meanwhile.await;
}

#[tokio::test]
async fn the_values_of_a_write_survive_its_own_tags_only() {
    on_each_tier(async |pair| {
        let both = async || [book(pair, 7).await, stated(pair, 7).await];
        // A write stores values only for functions that its process has loaded.
        pair.rows.lock().unwrap().insert(1);
        pair.call(0, async { (book(pair, 1).await, stated(pair, 1).await) }).await;
        pair.rows.lock().unwrap().clear();
        assert_eq!(pair.call(1, loans(pair)).await, []);
        pair.call(0, save(pair, 7, async {})).await;
        for process in [0, 1] {
            assert_eq!(pair.call(process, both()).await, [Some(Book(7)), Some(Book(7))]);
        }
        assert_eq!((pair.loads(), pair.call(1, loans(pair)).await), (3, vec![Loan(7)]));
        for deleter in &pair.processes {
            let delete = async {
                pair.rows.lock().unwrap().clear();
                deleter.default_cache().invalidate_tag("book:7").await.unwrap();
            };
            pair.call(0, save(pair, 7, delete)).await;
            for process in [1, 0] {
                assert_eq!(pair.call(process, both()).await, [None, None]);
            }
        }
    })
    .await;
}

#[cached(skip(pair), tags = ["books"], ttl = "5m", errors = "1m", stale_on_error = "1h")]
async fn first_book(pair: &Pair) -> Result<Book, &'static str> {
    pair.rows().pop_first().map(Book).ok_or("not found")
}

#[cached(skip(pair), tags = ["book:{id}"], ttl = "5m", errors = "1m", stale_on_error = "1h")]
async fn required(pair: &Pair, id: u64) -> Result<Book, &'static str> {
    pair.rows().take(&id).map(Book).ok_or("not found")
}

#[tokio::test]
async fn an_error_with_a_stale_window_lasts_until_it_expires_or_is_invalidated() {
    on_each_tier(async |pair| {
        let finds = async || [first_book(pair).await.is_ok(), required(pair, 7).await.is_ok()];
        for (seconds, loads) in [(0, 1), (5, 1), (50, 1), (10, 2)] {
            pair.pass(Duration::from_secs(seconds)).await;
            assert_eq!(pair.call(0, finds()).await, [false; 2]);
            let actual =
                pair.processes[0].sync_scope(|| [first_book::stats().loads, required::stats().loads]);
            assert_eq!(actual, [loads; 2], "after {seconds} more seconds");
        }
        pair.rows.lock().unwrap().insert(7);
        pair.call(1, async { crate::inside::cache().invalidate_tag("books").await.unwrap() }).await;
        assert_eq!(pair.call(0, finds()).await, [true; 2]);
    })
    .await;
}

#[tokio::test]
async fn an_outage_leaves_the_stale_value_in_the_tier() {
    #[cached(skip(pair))]
    async fn has_books(pair: &Pair) -> bool {
        first_book(pair).await.is_ok()
    }
    on_each_tier(async |pair| {
        pair.rows.lock().unwrap().insert(7);
        pair.call(0, first_book(pair)).await.unwrap();
        pair.rows.lock().unwrap().clear();
        pair.clock.advance(6 * MINUTE);
        assert!(pair.call(0, has_books(pair)).await);
        assert_eq!(pair.call(1, first_book(pair)).await, Ok(Book(7)));
    })
    .await;
}

#[tokio::test]
async fn another_process_finds_the_value_of_an_awaited_put() {
    #[cached]
    async fn text(id: u64) -> Vec<String> {
        Vec::new()
    }
    on_each_tier(async |pair| {
        let [writer, reader] = &pair.processes;
        for id in 0..10 {
            let words = (0..5_000).map(|word| word.to_string()).collect();
            writer.scope(async { text::put(id, words).await }).await.unwrap();
            reader.catch_up().await.unwrap();
            assert_eq!(reader.scope(text(id)).await.len(), 5_000, "{id}");
        }
    })
    .await;
}
