//! A tag of the derive stands for the rows that have it. So its write is a write of rows.

use hydracache::prelude::*;
use hydracache_db::DbCache;
use serde::{Deserialize, Serialize};

use crate::on_tiers::on_each_tier;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "parcel", collection = "parcels", tags = ["parcels_of:{van}", "freight"])]
struct Parcel {
    #[hydracache(id)]
    id: u64,
    #[hydracache(tenant)]
    carrier: u64,
    van: u64,
}

#[cached(tags = ["parcels"])]
async fn undelivered() -> u64 {
    0
}

#[cached]
async fn newest() -> Parcel {
    Parcel { id: 1, carrier: 1, van: 1 }
}

#[cached(tags = ["parcel:{id}"])]
async fn parcel(id: u64) -> Parcel {
    Parcel { id, carrier: 1, van: id }
}

#[cached(only = ["parcels", "parcels_of:{van}"])]
async fn load_of(van: u64) -> u64 {
    0
}

#[invalidates(tags = ["parcels_of:{van}"])]
async fn deliver_all(van: u64) {}

async fn fill() {
    _ = (undelivered().await, newest().await, parcel(1).await, load_of(1).await);
}

fn cached() -> [bool; 4] {
    let of_any_row = [undelivered::peek().is_some(), newest::peek().is_some()];
    [of_any_row[0], of_any_row[1], parcel::peek(1).is_some(), load_of::peek(1).is_some()]
}

#[hydracache::test]
async fn it_reloads_what_any_row_can_change_and_respects_promises() {
    fill().await;
    deliver_all(2).await;
    assert_eq!(cached(), [false, false, true, true]);

    fill().await;
    Runtime::current().default_cache().invalidate_tag("freight").await.unwrap();
    assert_eq!(cached(), [false, false, false, true]);
}

/// Triggers report the tenant with each write of any table.
#[hydracache::test]
async fn another_tenant_reloads_only_what_asks_for_it() {
    #[cached(tags = ["parcels", "tenant:*"])]
    fn across_tenants() -> u64 {
        0
    }

    fill().await;
    across_tenants();
    Runtime::current().default_cache().invalidate_tag("tenant:2").await.unwrap();
    assert_eq!((cached(), across_tenants::peek()), ([true; 4], None));
}

#[hydracache::test]
async fn a_value_with_too_many_inner_rows_keeps_their_tenant() {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "depot")]
    struct Depot(#[hydracache(id)] u64, Vec<Parcel>);
    #[cached(only = ["depot:{id}"])]
    fn depot(id: u64) -> Depot {
        Depot(id, (0..12_000).map(|id| Parcel { id, carrier: 1, van: id }).collect())
    }

    for (tag, stays) in
        [("tenant:2", true), ("tenant:1", false), ("parcels_of:7", false), ("parcel:7", false)]
    {
        depot(1);
        Runtime::current().default_cache().invalidate_tag(tag).await.unwrap();
        assert_eq!(depot::peek(1).is_some(), stays, "{tag}");
    }
}

#[hydracache::test]
async fn it_reloads_a_query() {
    let db = DbCache::new(Runtime::current().default_cache().clone(), "depot");
    let count = async || {
        let query = db.cached().key("undelivered").collection_tag("parcels");
        query.load(|| async { Ok::<_, sqlx::Error>(0) }).await.unwrap();
        db.cache().stats().loads
    };
    assert_eq!((count().await, count().await), (1, 1));
    deliver_all(2).await;
    assert_eq!(count().await, 2);
    db.invalidate_tag("parcels_of:2").await.unwrap();
    assert_eq!(count().await, 3);
}

#[tokio::test]
async fn it_does_so_in_another_process() {
    on_each_tier(async |pair| {
        pair.call(0, fill()).await;
        pair.call(1, deliver_all(2)).await;
        let before = pair.loads();
        pair.call(0, fill()).await;
        assert_eq!(pair.loads() - before, 2);
    })
    .await;
}

/// The step in `upgrading.md`.
#[hydracache::test]
async fn an_untracked_row_passes_on_no_tenant() {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "label")]
    struct Label(#[hydracache(id)] u64, #[hydracache(untracked)] Parcel);
    #[cached(tags = ["label:{id}"])]
    fn label(id: u64) -> Label {
        Label(id, Parcel { id, carrier: 1, van: 1 })
    }
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "slip")]
    struct Slip(#[hydracache(id)] u64, Parcel);
    #[cached(tags = ["slip:{id}"])]
    fn slip(id: u64) -> Slip {
        Slip(id, Parcel { id, carrier: 1, van: 1 })
    }

    assert_eq!((label(1).1.carrier, slip(1).1.carrier), (1, 1));
    Runtime::current().default_cache().invalidate_tag("tenant:1").await.unwrap();
    assert!(label::peek(1).is_some() && slip::peek(1).is_none());
}

/// The step in `upgrading.md`.
#[hydracache::test]
async fn a_tag_of_a_read_reloads_only_that_read() {
    #[cached(tags = ["parcel:{id}", "route:{id}"])]
    fn routed(id: u64) -> Parcel {
        Parcel { id, carrier: 1, van: id }
    }

    fill().await;
    routed(1);
    Runtime::current().default_cache().invalidate_tag("route:1").await.unwrap();
    assert_eq!((cached(), routed::peek(1)), ([true; 4], None));
}
