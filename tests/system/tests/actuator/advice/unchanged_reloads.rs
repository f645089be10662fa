//! The advice for a function with a high hit ratio whose reloads bring the same value again.

use hydracache::HydraCacheEntity;
use serde_json::Value;

use super::*;
use crate::client::{Client, Shelf};

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "poet", collection = "poets")]
struct Byline {
    #[hydracache(id)]
    id: u64,
}

#[derive(Clone, Serialize, Deserialize)]
struct PlainPoem {
    author: u64,
}

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "poem")]
struct Poem {
    #[hydracache(id)]
    id: u64,
    author: Byline,
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "school", id = u64)]
#[allow(dead_code, reason = "the advice needs only its name")]
struct School;

#[cached(name = "poems.plain", tags = ["poet:*"])]
fn plain(id: u64) -> Option<PlainPoem> {
    (id < 100).then_some(PlainPoem { author: id })
}

#[cached(name = "poems.derived", tags = ["poem:{id}"])]
fn derived(id: u64) -> Option<Poem> {
    (id < 100).then_some(Poem { id, author: Byline { id } })
}

#[cached(name = "poems.count", tags = ["poet:*"])]
fn count(year: u64) -> u64 {
    year
}

#[cached(name = "poets.latest")]
fn latest(before_id: u64) -> Vec<Byline> {
    vec![Byline { id: before_id }]
}

#[cached(name = "poets.of_school")]
fn of_school(school_id: u64) -> Vec<Byline> {
    vec![Byline { id: school_id }]
}

#[invalidates(tags = ["poet:{id}"])]
fn rename(id: u64) {}

/// Reads 20 keys ten times after each write of one poet, so nine of ten calls hit.
fn work(shelf: &Shelf, read: fn(u64)) {
    for round in 0..30 {
        (0..200).for_each(|call| read(call % 20));
        shelf.wait(SECOND);
        rename(round % 20);
        shelf.wait(SECOND);
    }
}

async fn compared(client: &Client, name: &str) -> u64 {
    client.get(&format!("/functions/{name}")).await["reloads"]["sampled"].as_u64().unwrap()
}

async fn warning(client: &Client, name: &str) -> Option<Value> {
    let health = client.get("/health").await;
    health["warnings"].as_array().unwrap().iter().find(|warning| warning["function"] == name).cloned()
}

/// The warning of a function while somebody looks at its details.
async fn while_watched(name: &str, read: fn(u64)) -> Option<Value> {
    let shelf = Shelf::new(1_000);
    let mut found = None;
    shelf
        .with(async |client| {
            assert_eq!(compared(&client, name).await, 0);
            // Another thread compares the values, and skips those that it cannot keep up with.
            let mut polls = tokio::time::interval(Duration::from_millis(100));
            let enough = async {
                while compared(&client, name).await < 20 {
                    work(&shelf, read);
                    polls.tick().await;
                }
            };
            tokio::time::timeout(120 * SECOND, enough).await.expect("reloads are compared");
            found = warning(&client, name).await;
            assert_eq!(shelf.runtime.problems(), [""; 0]);
        })
        .await;
    found
}

#[tokio::test]
async fn a_struct_with_a_wildcard_is_fixed_by_deriving_the_entity() {
    let warning = while_watched("poems.plain", |id| _ = plain(id)).await.unwrap();
    assert_eq!([&warning["kind"], &warning["severity"]], ["unchanged_reloads", "hint"]);
    assert!(warning["text"].as_str().unwrap().ends_with("reloads returned the same value"), "{warning}");
    let fix = warning["cure"].as_str().unwrap();
    assert!(fix.contains("derive the entity for them") && fix.contains("remove `poet:*`. Keep"), "{fix}");
    assert_eq!(while_watched("poems.derived", |id| _ = derived(id)).await, None);
}

#[tokio::test]
async fn a_count_keeps_its_wildcard() {
    assert_eq!(while_watched("poems.count", |year| _ = count(year)).await, None);
}

#[tokio::test]
async fn a_struct_that_sums_up_all_rows_gets_no_warning_while_most_calls_hit() {
    #[derive(Clone, Serialize, Deserialize)]
    struct Totals(u64);

    #[cached(name = "poets.totals", tags = ["poet:*"])]
    fn totals() -> Totals {
        Totals(20)
    }

    let shelf = Shelf::new(1_000);
    shelf
        .with(async |client| {
            for id in 0..60 {
                (0..3).for_each(|_| _ = totals());
                shelf.wait(SECOND);
                rename(id);
            }
            assert_eq!(totals::stats().loads, 60);
            assert_eq!(warning(&client, "poets.totals").await, None);
        })
        .await;
}

#[tokio::test]
async fn only_a_list_with_a_parent_is_advised_to_use_its_tag() {
    let warning = while_watched("poets.of_school", |id| _ = of_school(id)).await.unwrap();
    assert!(warning["cure"].as_str().unwrap().contains("poets_of:{school_id}"), "{warning}");
    assert_eq!(while_watched("poets.latest", |id| _ = latest(id)).await, None);
}

#[tokio::test]
async fn the_health_route_starts_no_comparison() {
    let shelf = Shelf::new(1_000);
    shelf
        .with(async |client| {
            for _ in 0..2 {
                work(&shelf, |id| _ = plain(id));
                assert_eq!(warning(&client, "poems.plain").await, None);
            }
            assert_eq!(compared(&client, "poems.plain").await, 0);
        })
        .await;
}
