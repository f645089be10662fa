//! SeaORM on PostgreSQL.
#![cfg(feature = "sea-orm-postgres")]

use crate::sea_orm_suite;
use crate::servers;

use sea_orm_suite::{Place, tests_on};

async fn place() -> Option<Place> {
    Some(Place::at(servers::postgres().await?).await)
}

tests_on!(place());

/// sqlx reads `postgres:///shop` like this.
#[tokio::test]
async fn the_host_may_be_the_folder_of_a_socket() {
    use hydracache_db::sea_orm::sea_orm::sqlx::PgPool;

    let Some(url) = servers::postgres().await else { return };
    let Some(folder) = servers::postgres_socket(&url).await else { return };
    let mut place = Place::at(url).await;
    let options = (*place.db.get_postgres_connection_pool().connect_options()).clone().host(&folder);
    place.db = PgPool::connect_lazy_with(options).into();
    sea_orm_suite::a_row_is_read_again_only_after_an_invalidation(place).await;
}
