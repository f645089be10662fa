//! An id of several parts has one tag, whether it is written as a tuple or part by part.

use hydracache::prelude::*;
use hydracache::{Tag, entity_tags};
use hydracache_db::DbCache;
use serde::{Deserialize, Serialize};

use crate::on_tiers::on_each_tier;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "berth", collection = "berths")]
struct Berth(#[hydracache(id)] (String, u32));

#[derive(Debug, Clone, KeySegment)]
struct Place {
    deck: u8,
    number: u32,
}

#[derive(Debug, Clone, HydraCacheEntity)]
#[hydracache(entity = "cabin")]
struct Cabin(#[hydracache(id)] Place);

#[cached(tags = ["berth:{port}:{number}"])]
async fn berth(port: &str, number: u32) -> Berth {
    Berth((port.to_owned(), number))
}

#[cached(only = ["berths_of:{port}"])]
async fn berths(port: &str) -> Vec<Berth> {
    vec![Berth((port.to_owned(), 1))]
}

#[cached(tags = ["berth:{port}:{number}"])]
async fn fee(port: &str, number: u32) -> u32 {
    0
}

#[cached(only = [])]
fn best_cabin() -> Cabin {
    Cabin(Place { deck: 1, number: 2 })
}

#[invalidates(tags = ["berth:{port}:{number}"])]
async fn repair(port: &str, number: u32) {}

#[invalidates(tags = ["berths_of:{port}"])]
fn add_berth(port: &str) {}

#[invalidates(tags = [Tag::entity("berth", (port, number))])]
async fn rent(port: &str, number: u32) {}

#[invalidates(tags = ["cabin:{deck}:{id}"])]
fn clean(deck: u8, id: u32) {}

async fn fill(port: &str) {
    drop((berth(port, 1).await, berth(port, 2).await, berths(port).await, fee(port, 1).await));
}

/// Whether the row, its list, its fee and another row are cached.
fn cached(port: &str) -> [bool; 4] {
    let (row, other) = (berth::peek(port, 1), berth::peek(port, 2));
    [row.is_some(), berths::peek(port).is_some(), fee::peek(port, 1).is_some(), other.is_some()]
}

#[hydracache::test]
async fn each_spelling_invalidates_the_other_and_no_other_row() {
    for port in ["Kiel", "de:kiel", "100%", "a%,b"] {
        fill(port).await;
        repair(port, 1).await;
        assert_eq!(cached(port), [false, false, false, true], "{port}");
        fill(port).await;
        rent(port, 1).await;
        assert_eq!(cached(port), [false, false, false, true], "{port}");
    }
}

#[hydracache::test]
async fn the_parts_invalidate_a_row_whose_tag_is_shortened() {
    let port = "x".repeat(300);
    fill(&port).await;
    repair(&port, 1).await;
    assert_eq!(cached(&port), [false, false, false, true]);
}

#[hydracache::test]
async fn the_fields_of_a_struct_are_its_parts() {
    best_cabin();
    clean(2, 1);
    assert!(best_cabin::peek().is_some());
    clean(1, 2);
    assert!(best_cabin::peek().is_none());
}

#[hydracache::test]
async fn the_parts_invalidate_a_query() {
    let db = DbCache::new(Runtime::current().default_cache().clone(), "harbour");
    let read = async || {
        let id = ("Kiel".to_owned(), 1);
        db.for_entity::<Berth>(id.clone()).load(|| async { Ok::<_, sqlx::Error>(Berth(id)) }).await.unwrap();
        db.cache().stats().loads
    };
    assert_eq!((read().await, read().await), (1, 1));
    repair("Kiel", 1).await;
    assert_eq!(read().await, 2);
    db.invalidate_tag("berth:Kiel:1").await.unwrap();
    assert_eq!(read().await, 3);
}

/// Stored records and the previous release know only this spelling.
#[test]
fn a_row_keeps_the_tag_with_its_whole_id() {
    let tags: Vec<_> = entity_tags(&Berth(("Kiel".to_owned(), 1))).into_iter().collect();
    assert!(tags.contains(&Tag::from("berth:Kiel%,1")));
}

#[tokio::test]
async fn another_process_invalidates_by_the_parts() {
    on_each_tier(async |pair| {
        pair.call(0, fill("Kiel")).await;
        pair.call(1, repair("Kiel", 1)).await;
        let before = pair.loads();
        pair.call(0, berth("Kiel", 2)).await;
        assert_eq!(pair.loads(), before);
        pair.call(0, fill("Kiel")).await;
        assert_eq!(pair.loads() - before, 3);
    })
    .await;
}

/// The step in `upgrading.md`.
#[hydracache::test]
async fn an_independent_caller_of_many_rows_outlasts_the_write_of_another_row() {
    #[cached(only = ["berths_of:{port}"])]
    fn all_berths(port: &str) -> Vec<Berth> {
        (0..5_000).map(|number| Berth((port.to_owned(), number))).collect()
    }
    #[cached]
    fn coarse(port: &str) -> usize {
        all_berths(port).len()
    }
    #[cached(independent, tags = ["berths_of:{port}"])]
    fn exact(port: &str) -> usize {
        all_berths(port).len()
    }

    assert_eq!((coarse("Kiel"), exact("Kiel")), (5_000, 5_000));
    repair("Oslo", 1).await;
    assert_eq!((coarse::peek("Kiel"), exact::peek("Kiel")), (None, Some(5_000)));
    add_berth("Kiel");
    assert_eq!(exact::peek("Kiel"), None);
}
