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

#[tokio::test]
async fn each_database_and_each_statement_under_one_key_has_its_own_entry() {
    use hydracache_db::sea_orm::{SeaOrmSelect, sea_orm::EntityTrait};
    use sea_orm_suite::entities::Users;

    let (Some(one), Some(other)) = (place().await, place().await) else { return };
    other.run("delete from users").await;
    let read = || Users::find_by_id(42).cached(&one.cache);
    assert!(read().one(&one.db).await.unwrap().is_some());
    assert!(read().one(&other.db).await.unwrap().is_none());

    assert!(!Users::find().cached(&one.cache).key("some").all(&one.db).await.unwrap().is_empty());
    assert!(Users::find_by_id(0).cached(&one.cache).key("some").all(&one.db).await.unwrap().is_empty());
    for (id, rows) in [(42, 1), (0, 0)] {
        let list = Users::find_by_id(id).cached(&one.cache).collection("users");
        assert_eq!(list.all(&one.db).await.unwrap().len(), rows);
    }
}
