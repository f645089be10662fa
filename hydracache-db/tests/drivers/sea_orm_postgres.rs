//! SeaORM on PostgreSQL.
#![cfg(feature = "sea-orm-postgres")]

use crate::sea_orm_suite;
use crate::servers;

use sea_orm_suite::{Killing, Place, tests_on};

async fn place() -> Option<Place> {
    Some(Place::at(servers::postgres().await?).await)
}

tests_on!(place());
tests_on!(place(); a_rejected_commit_invalidates_nothing);

#[tokio::test]
async fn a_commit_with_a_broken_connection_invalidates() {
    let Some(place) = place().await else { return };
    let killing = Killing {
        own: "select pg_backend_pid()::bigint",
        end: |connection| format!("select pg_terminate_backend({connection}::int)"),
        left: |connection| format!("select count(*) from pg_stat_activity where pid = {connection}"),
    };
    sea_orm_suite::a_commit_with_a_broken_connection_invalidates(place, killing).await;
}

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
