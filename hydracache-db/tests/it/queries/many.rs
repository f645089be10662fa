//! Bulk reads.

use std::io::Error as IoError;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use hydracache_db::{CacheEntity, DbErrorKind};
use serde::{Deserialize, Serialize};

use crate::queries::{User, ada, db};

#[tokio::test]
async fn a_bulk_read_loads_only_missing_ids() {
    let (db, calls) = (db(), Arc::new(AtomicUsize::new(0)));
    let read = |ids: std::ops::Range<i64>| {
        let calls = Arc::clone(&calls);
        db.for_entities::<User>(ids).load_many(move |missing| {
            calls.fetch_add(missing.len(), Ordering::Relaxed);
            // Every tenth id has no row.
            let rows = missing.into_iter().filter(|id| id % 10 != 0).map(|id| User { id, ..ada() }).collect();
            async move { Ok::<_, IoError>(rows) }
        })
    };
    assert_eq!(read(0..900).await.unwrap().len(), 810);
    assert_eq!(calls.swap(0, Ordering::Relaxed), 900);
    assert_eq!(read(0..1000).await.unwrap().len(), 900);
    assert_eq!(calls.swap(0, Ordering::Relaxed), 100);
    assert_eq!(db.for_entity::<User>(5).load(|| async { Err(IoError::other("never")) }).await.unwrap().id, 5);
    db.invalidate_entity::<User>(5).await.unwrap();
    db.invalidate_entity::<User>(10).await.unwrap();
    assert_eq!(read(0..20).await.unwrap().len(), 18);
    assert_eq!(calls.swap(0, Ordering::Relaxed), 2, "an existing row and a missing one");
    db.invalidate_tag("tenant:7").await.unwrap();
    read(0..20).await.unwrap();
    assert_eq!(calls.swap(0, Ordering::Relaxed), 18);
    let gone =
        db.for_entities::<User>([1000]).load_many(|_| async { Err::<Vec<User>, _>(IoError::other("gone")) });
    let error = gone.await.unwrap_err();
    assert_eq!(
        (error.kind(), error.operation(), error.entity()),
        (DbErrorKind::Load, "load_many", Some("user"))
    );
}

#[tokio::test]
async fn a_bulk_read_needs_the_id_of_each_row() {
    #[derive(Debug, Clone, Serialize, Deserialize)]
    struct Order {
        number: i64,
    }

    impl CacheEntity for Order {
        type Id = i64;
        const ENTITY: &'static str = "order";
    }

    let db = db();
    let load = |missing: Vec<i64>| async move {
        Ok::<_, IoError>(missing.into_iter().map(|number| Order { number }).collect::<Vec<_>>())
    };
    let error = db.for_entities::<Order>([1]).load_many(load).await.unwrap_err();
    assert_eq!(error.kind(), DbErrorKind::NoId);
    assert!(error.to_string().contains("#[hydracache(id)]"), "{error}");
    let found = db.for_entities::<Order>([1, 2]).load_many_by(load, |order| order.number).await.unwrap();
    assert_eq!((found.len(), found[&2].number), (2, 2));
}

#[tokio::test]
async fn a_bulk_read_stores_only_the_requested_ids() {
    let db = db();
    let with_neighbour = |_| async { Ok::<_, IoError>([1, 2].map(|id| User { id, ..ada() }).to_vec()) };
    assert_eq!(db.for_entities::<User>([1]).load_many(with_neighbour).await.unwrap().len(), 1);
    let only_neighbour = |missing: Vec<i64>| async move {
        assert_eq!(missing, [2]);
        Ok::<_, IoError>(Vec::new())
    };
    assert_eq!(db.for_entities::<User>([1, 2]).load_many(only_neighbour).await.unwrap().len(), 1);
}
