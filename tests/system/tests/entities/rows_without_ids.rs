//! A row whose type has no id field may be any row, so `only` cannot rule out its write.

use hydracache::prelude::*;
use hydracache::{Tag, entity_tags};
use hydracache_db::DbCache;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "rower", collection = "rowers", id = u64)]
struct Rower {
    number: u64,
}

#[derive(Clone)]
struct Page<T>(Vec<T>);

#[cached(only = ["rowers", "rowers_of:{boat}"])]
fn crew(boat: u64) -> Vec<Rower> {
    (0..boat).map(|number| Rower { number }).collect()
}

#[cached(only = ["rowers_of:{boat}"], tags = |page| entity_tags(&page.0))]
fn page(boat: u64) -> Page<Rower> {
    Page(vec![Rower { number: 1 }])
}

#[cached(only = ["rower:{id}"])]
fn mates(id: u64) -> Vec<Rower> {
    vec![Rower { number: 1 }]
}

#[cached(only = [])]
fn by_name() -> Rower {
    Rower { number: 1 }
}

#[cached(only = ["rower:{id}"])]
fn by_id(id: u64) -> Rower {
    Rower { number: id }
}

#[cached(only = ["rowers_of:{boat}"], for rower in result.iter() { tags = ["rower:{rower.number}"] })]
fn with_tags_of_rows(boat: u64) -> Vec<Rower> {
    (0..boat).map(|number| Rower { number }).collect()
}

#[invalidates(tags = ["rower:{id}"])]
fn rename(id: u64) {}

#[invalidates(tags = ["rowers_of:{boat}"])]
#[allow(dead_code, reason = "the checks of `only` look for it")]
fn join(boat: u64) {}

#[hydracache::test]
async fn the_write_of_a_row_reloads_each_value_that_may_contain_it() {
    drop((crew(2), page(2), mates(7), by_name()));
    rename(1);
    let cached = [crew::peek(2).is_some(), page::peek(2).is_some(), mates::peek(7).is_some()];
    assert_eq!((cached, by_name::peek().is_some()), ([false; 3], false));
}

#[hydracache::test]
async fn a_value_that_is_empty_or_tags_its_rows_stays() {
    drop((crew(0), by_id(2), with_tags_of_rows(1), with_tags_of_rows(2)));
    rename(1);
    assert!(crew::peek(0).is_some() && by_id::peek(2).is_some() && with_tags_of_rows::peek(1).is_some());
    assert!(with_tags_of_rows::peek(2).is_none());
}

#[hydracache::test]
async fn a_query_follows_the_same_rule() {
    let db = DbCache::new(Runtime::current().default_cache().clone(), "club");
    let load = || async { Ok::<_, sqlx::Error>(Rower { number: 1 }) };
    let loads_of_all = async || {
        let before = db.cache().stats().loads;
        let of_boat = || db.cached().tagged_by::<Rower>().only([Tag::entity("rowers_of", 2)]);
        of_boat()
            .key("crew")
            .load_all(move || async move { load().await.map(|row| vec![row]) })
            .await
            .unwrap();
        of_boat().key("first").load(load).await.unwrap();
        db.for_entity::<Rower>(2).only([]).load(load).await.unwrap();
        db.cached()
            .key("third")
            .tagged_by::<Rower>()
            .only([Tag::entity("rower", 3)])
            .load(load)
            .await
            .unwrap();
        db.cache().stats().loads - before
    };
    assert_eq!((loads_of_all().await, loads_of_all().await), (4, 0));
    rename(1);
    assert_eq!(loads_of_all().await, 2);
}
