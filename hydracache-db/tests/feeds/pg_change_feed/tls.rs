//! The features of this crate leave a program its encrypted connections.
#![cfg(feature = "diesel-postgres")]

use diesel::dsl::sql;
use diesel::prelude::*;
use diesel::sql_types::Bool;
use test_fixtures::certificate;
use test_fixtures::own_server::OwnServer;

use crate::pg_change_feed::until;

fn is_encrypted(url: &str) -> ConnectionResult<bool> {
    let query = diesel::select(sql::<Bool>("(select ssl from pg_stat_ssl where pid = pg_backend_pid())"));
    Ok(query.get_result(&mut PgConnection::establish(url)?).unwrap())
}

#[tokio::test]
async fn diesel_encrypts_its_connections() {
    let Some(server) = OwnServer::postgres().await else { return };
    certificate::enable_tls(&server.pool().await).await;
    until("a connection is encrypted by default", async || is_encrypted(&server.url) == Ok(true)).await;
    assert_eq!(is_encrypted(&format!("{}?sslmode=require", server.url)), Ok(true));
}
