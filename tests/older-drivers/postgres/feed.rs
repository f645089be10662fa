//! The advice of `docs/reference/drivers.md`: a change feed on a renamed sqlx 0.9, alongside sqlx 0.8.

use hydracache::prelude::*;
use hydracache_db::{outbox, postgres};
use sqlx::{Connection as _, Executor as _, PgConnection};
use test_fixtures::certificate;
use test_fixtures::own_server::OwnServer;
use test_tools::wait::until;

#[cached(skip(conn), tags = ["pet:{id}"])]
async fn name(conn: &mut PgConnection, id: i32) -> sqlx::Result<String> {
    sqlx::query_scalar("select name from pets where id = $1").bind(id).fetch_one(conn).await
}

#[hydracache::test]
async fn the_feed_works_alongside_sqlx_0_8_with_its_own_tls() -> Result<(), Box<dyn std::error::Error>> {
    let server = OwnServer::postgres().await.expect("`cargo xtask soak drivers` starts PostgreSQL");
    certificate::enable_tls(&server.pool().await).await;
    let strict = format!("{}?sslmode=require", server.url);
    until("the server accepts TLS", async || sqlx09::PgPool::connect(&strict).await.is_ok()).await;
    let mut conn = PgConnection::connect(&format!("{}?application_name=service", server.url)).await?;
    conn.execute("create table pets as select 1 as id, 'Rex' as name").await?;

    let pool = sqlx09::PgPool::connect(&format!("{}?application_name=feed", server.url)).await?;
    outbox::migrate(&pool).await?;
    postgres::table_triggers("pets", "pet:{id}")?.install(&pool).await?;
    let feed = postgres::change_feed(pool).apply_to_cache(Runtime::current().default_cache()).start().await?;
    feed.caught_up().await?;

    name(&mut conn, 1).await?;
    assert_eq!(name::peek(1).as_deref(), Some("Rex"));
    conn.execute("update pets set name = 'Bo'").await?;
    feed.caught_up().await?;
    assert_eq!(name(&mut conn, 1).await?, "Bo");

    // Here only 0.9 has a TLS feature. The other version connects in plain text unless the URL forbids that.
    let encrypted = sqlx::query_as(
        "select distinct application_name, ssl
         from pg_stat_ssl join pg_stat_activity using (pid)
         where application_name <> ''
         order by 1",
    );
    let encrypted: Vec<(String, bool)> = encrypted.fetch_all(&mut conn).await?;
    assert_eq!(encrypted, [("feed".to_owned(), true), ("service".to_owned(), false)]);
    assert!(matches!(PgConnection::connect(&strict).await, Err(sqlx::Error::Tls(_))));
    feed.stop().await;
    Ok(())
}
