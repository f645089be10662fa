//! A pool whose host is the folder of a Unix socket, as sqlx reads `postgres:///shop`.

use sqlx::PgPool;
use sqlx::postgres::PgConnectOptions;

use crate::pg_change_feed::{Service, User};
use crate::servers;

async fn pool_on_socket() -> Option<PgPool> {
    let url = servers::postgres().await?;
    let folder = servers::postgres_socket(&url).await?;
    Some(PgPool::connect_lazy_with(url.parse::<PgConnectOptions>().unwrap().host(&folder)))
}

#[tokio::test]
async fn reads_and_the_feed_work_and_a_second_database_has_its_own_entries() {
    let (Some(pool), Some(other)) = (pool_on_socket().await, pool_on_socket().await) else { return };
    let service = Service::on(pool).await;
    assert_eq!(service.name(1).await.unwrap(), "Ada");
    service.write("update users set name = 'Augusta' where id = 1").await;
    assert_eq!(service.name(1).await.unwrap(), "Augusta");
    let query = sqlx::query_as("select id, name from users where id = $1").bind(1_i64);
    let read = service.users.for_entity::<User>(1).sqlx_optional(&other, query).await;
    assert!(read.is_err(), "the other database has no such table");
}
