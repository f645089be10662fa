//! Ids in a case-insensitive column.

use std::io;
use std::sync::atomic::{AtomicU32, Ordering};

use hydracache_db::{DbCache, HydraCacheEntity, IgnoreCase, PreparedQueryPolicy};
use hydracache_runtime::HydraCache;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "account", ignore_case)]
struct Account {
    #[hydracache(id)]
    name: String,
    read: u32,
}

/// A table with one row, which counts its reads.
struct Table {
    db: DbCache,
    reads: AtomicU32,
}

impl Table {
    fn new() -> Self {
        Self { db: DbCache::new(HydraCache::local().build(), "db"), reads: AtomicU32::new(0) }
    }

    fn row(&self) -> impl Future<Output = io::Result<Account>> + Send + 'static {
        let read = self.reads.fetch_add(1, Ordering::Relaxed) + 1;
        async move { Ok(Account { name: "bob".to_owned(), read }) }
    }

    /// Which read of the table the cache returns for this name, by each kind of read.
    async fn read(&self, name: &str) -> [u32; 4] {
        let id = || name.to_owned();
        let prepared = self.db.prepare::<Account>(PreparedQueryPolicy::new().cache_entity::<Account>());
        let many = self.db.for_entities::<Account>([id()]);
        let many = many.load_many(|_| {
            let row = self.row();
            async move { row.await.map(|row| vec![row]) }
        });
        [
            self.db.for_entity::<Account>(id()).load(|| self.row()).await.unwrap().read,
            prepared.load_id(id(), || self.row()).await.unwrap().read,
            prepared.id(id()).load(|| self.row()).await.unwrap().read,
            many.await.unwrap()[name].read,
        ]
    }
}

#[tokio::test]
async fn all_case_variants_of_an_id_share_an_entry_and_are_invalidated_together() {
    let table = Table::new();
    assert_eq!(table.read("Bob").await, [1; 4]);
    assert_eq!(table.read("BOB").await, [1; 4]);
    table.db.invalidate_entity::<Account>("bOB".to_owned()).await.unwrap();
    assert_eq!(table.read("Bob").await, [2; 4]);
    table.db.invalidate_entity_named("account", IgnoreCase("Bob")).await.unwrap();
    assert_eq!(table.read("bob").await, [3; 4]);
}

#[tokio::test]
async fn prepared_reads_have_the_tags_of_all_case_variants() {
    for (read, written) in [("Müller", "MUELLER"), ("Straße", "strase")] {
        let table = Table::new();
        let prepared = table.db.prepare::<Account>(PreparedQueryPolicy::new().cache_entity::<Account>());
        prepared.load_id(read.to_owned(), || table.row()).await.unwrap();
        table.db.invalidate_entity::<Account>(written.to_owned()).await.unwrap();
        assert_eq!(prepared.load_id(read.to_owned(), || table.row()).await.unwrap().read, 2);
    }
}

#[tokio::test]
async fn without_the_option_an_id_is_not_absent_because_another_spelling_has_got_its_row() {
    #[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
    #[hydracache(entity = "guest")]
    struct Guest(#[hydracache(id)] String);

    let db = DbCache::new(HydraCache::local().build(), "db");
    let row = || Guest("Ada".to_owned());
    let all = db.for_entities::<Guest>(["ada", "Ada", "eve"].map(str::to_owned));
    all.load_many(|_| std::future::ready(Ok::<_, io::Error>(vec![row()]))).await.unwrap();

    for (name, is_asked_again) in [("ada", true), ("eve", false)] {
        let mut is_asked = false;
        let load = |_| {
            is_asked = true;
            std::future::ready(Ok::<_, io::Error>(Vec::new()))
        };
        db.for_entities::<Guest>([name.to_owned()]).load_many(load).await.unwrap();
        assert_eq!(is_asked, is_asked_again, "{name}");
    }
}
