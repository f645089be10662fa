//! The record of a list has the tags of its entities.

use hydracache::prelude::*;
use hydracache_db::DbCache;
use serde::{Deserialize, Serialize};

use crate::support::{cache, load, on, on_both};

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "member", collection = "members", tags = ["club:{club}"])]
struct Member {
    #[hydracache(id)]
    id: u64,
    club: u8,
}

fn rows(count: u64) -> Vec<Member> {
    (0..count).map(|id| Member { id, club: 3 }).collect()
}

#[cached]
fn members() -> Vec<Member> {
    load().unwrap();
    rows(5_000)
}

#[test]
fn a_long_list_is_shared_until_one_of_its_rows_is_written() {
    on_both(async |shared| {
        for (tag, loads) in [("other", 1), ("member:4999", 2), ("members", 3)] {
            let writer = shared.process();
            on(&writer, async { writer.default_cache().invalidate_tag(tag).await }).await.unwrap();
            for _ in 0..2 {
                assert_eq!(
                    (shared.run(async { members().len() }).await, shared.loads()),
                    (5_000, loads),
                    "{tag}"
                );
            }
        }
    });
}

#[derive(Debug, Clone, serde::Serialize, serde::Deserialize, HydraCacheEntity)]
#[hydracache(entity = "clerk", collection = "clerks")]
struct Clerk(#[hydracache(id)] u64);

#[cached]
async fn clerks() -> Vec<Clerk> {
    (0..load().unwrap()).map(Clerk).collect()
}

#[cached(tags = ["clerk:*"])]
async fn headcount() -> u64 {
    load().unwrap()
}

#[test]
fn a_worker_without_the_type_of_a_row_invalidates_its_lists() {
    on_both(async |shared| {
        let counts = async || [clerks().await.len() as u64, headcount().await];
        let service = shared.process();
        assert_eq!(crate::support::on(&service, counts()).await, [1, 1]);
        shared.set(2);
        assert_eq!(shared.run(counts()).await, [1, 1]);
        crate::releases::run_as(&shared, 1, 1, Some("hire"), true);
        service.catch_up().await.unwrap();
        assert_eq!([crate::support::on(&service, counts()).await, shared.run(counts()).await], [[2, 2]; 2]);
    });
}

/// The length of the list that a query returns.
async fn count(namespace: &str) -> usize {
    let rows = (0..load().unwrap()).map(Clerk).collect();
    let list = DbCache::new(cache(), namespace).for_collection::<Clerk>();
    list.load_all(|| async { Ok::<_, &str>(rows) }).await.unwrap().len()
}

#[test]
fn a_worker_without_the_type_of_a_row_invalidates_the_lists_of_queries() {
    on_both(async |shared| {
        let service = shared.process();
        assert_eq!(on(&service, count("shop")).await, 1);
        shared.set(2);
        let of_other_shop = async { DbCache::new(cache(), "other").invalidate_entity::<Clerk>(1).await };
        shared.run(of_other_shop).await.unwrap();
        assert_eq!(shared.run(count("shop")).await, 1);
        crate::releases::run_as(&shared, 1, 1, Some("hire"), true);
        service.catch_up().await.unwrap();
        assert_eq!([on(&service, count("shop")).await, shared.run(count("shop")).await], [2, 2]);
    });
}

/// The lengths of the lists of a function and of a query.
async fn lengths() -> [usize; 2] {
    [clerks().await.len(), count("shop").await]
}

#[test]
fn a_whole_tag_in_a_placeholder_invalidates_lists_from_a_worker_without_the_type() {
    on_both(async |shared| {
        assert_eq!(shared.run(lengths()).await, [1, 1]);
        shared.set(2);
        crate::releases::run_as(&shared, 1, 1, Some("hire_by_tag"), true);
        assert_eq!(shared.run(lengths()).await, [2, 2]);
    });
}

#[test]
fn a_whole_tag_in_a_placeholder_invalidates_lists_from_a_writer_with_the_type() {
    #[invalidates(tags = ["{tag}"])]
    async fn hire(tag: &str) {}

    on_both(async |shared| {
        let service = shared.process();
        assert_eq!(on(&service, lengths()).await, [1, 1]);
        shared.set(2);
        on(&service, hire("clerk:1")).await;
        assert_eq!([shared.run(lengths()).await, on(&service, lengths()).await], [[2, 2]; 2]);
    });
}
