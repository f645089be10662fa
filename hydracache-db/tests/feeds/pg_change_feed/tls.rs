//! The features of this crate leave a program its encrypted connections.
#![cfg(feature = "diesel-postgres")]

use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown};
use std::path::Path;

use diesel::dsl::sql;
use diesel::prelude::*;
use diesel::sql_types::Bool;

use crate::pg_change_feed::own_server::OwnServer;
use crate::pg_change_feed::{run, until};

fn is_encrypted(url: &str) -> ConnectionResult<bool> {
    let query = diesel::select(sql::<Bool>("(select ssl from pg_stat_ssl where pid = pg_backend_pid())"));
    Ok(query.get_result(&mut PgConnection::establish(url)?).unwrap())
}

#[tokio::test]
async fn diesel_encrypts_its_connections() {
    let Some(server) = OwnServer::postgres().await else { return };
    let pool = server.pool().await;
    let data: String = sqlx::query_scalar("show data_directory").fetch_one(&pool).await.unwrap();
    let own = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    for (name, pem) in [("server.crt", own.cert.pem()), ("server.key", own.signing_key.serialize_pem())] {
        let file = Path::new(&data).join(name);
        std::fs::write(&file, pem).unwrap();
        std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o600)).unwrap();
        chown(&file, Some(Path::new(&data).metadata().unwrap().uid()), None).unwrap();
    }
    run(&pool, "alter system set ssl = on").await;
    run(&pool, "select pg_reload_conf()").await;
    until("a connection is encrypted by default", async || is_encrypted(&server.url) == Ok(true)).await;
    assert_eq!(is_encrypted(&format!("{}?sslmode=require", server.url)), Ok(true));
}
