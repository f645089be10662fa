//! An annotated insert fails after its statement, in a service with a change feed.

use hydracache::prelude::*;
use sqlx::PgPool;

use crate::pg_change_feed::{Service, run, runtime_of};

#[invalidates(tags = ["user:{result}"], new_row)]
async fn insert(pool: &PgPool) -> Result<i64, &'static str> {
    run(pool, "insert into users values (4, 'Radia')").await;
    Err("the mail server is down")
}

#[tokio::test]
async fn the_feed_invalidates_the_row_that_the_write_does_not_know() {
    let Some(service) = Service::start().await else { return };
    service.feed.caught_up().await.unwrap();
    assert_eq!((service.all().await, service.name(4).await), (3, None));
    service.name(1).await;
    runtime_of(service.users.cache().clone()).scope(insert(&service.pool)).await.unwrap_err();
    service.feed.caught_up().await.unwrap();
    assert_eq!((service.all().await, service.name(4).await), (4, Some("Radia".to_owned())));
    let loads = service.loads();
    service.name(1).await;
    assert_eq!(service.loads(), loads, "other rows stay cached");
}
