//! SeaORM on SQLite.
#![cfg(feature = "sea-orm-sqlite")]

use crate::sea_orm_suite;
use crate::servers;

use sea_orm_suite::{Place, tests_on};

async fn place() -> Option<Place> {
    let (address, folder) = servers::sqlite();
    let place = Place::at(address).await;
    // Allows reads while a transaction writes.
    place.run("pragma journal_mode = wal").await;
    Some(Place { folder: Some(folder), ..place })
}

tests_on!(place());

#[cfg(debug_assertions)]
#[tokio::test]
async fn one_name_for_two_databases_is_refused() {
    use hydracache_db::sea_orm::{DbErrorKind, SeaOrmSelect, sea_orm::EntityTrait};
    use sea_orm_suite::entities::Users;

    let (Some(one), Some(other)) = (place().await, place().await) else { return };
    let read = || Users::find_by_id(42).cached(&one.cache);
    assert!(read().one(&one.db).await.unwrap().is_some());
    let error = read().one(&other.db).await.unwrap_err();
    assert_eq!(error.kind(), DbErrorKind::OtherDatabase, "{error}");
}
