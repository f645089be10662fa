//! TLS for a server that belongs to one test.

use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown};
use std::path::Path;

/// Installs a self-signed certificate. The server starts to use it a moment later.
pub async fn enable_tls(pool: &sqlx::PgPool) {
    let data: String = sqlx::query_scalar("show data_directory").fetch_one(pool).await.unwrap();
    let own = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    for (name, pem) in [("server.crt", own.cert.pem()), ("server.key", own.signing_key.serialize_pem())] {
        let file = Path::new(&data).join(name);
        std::fs::write(&file, pem).unwrap();
        std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o600)).unwrap();
        chown(&file, Some(Path::new(&data).metadata().unwrap().uid()), None).unwrap();
    }
    for statement in ["alter system set ssl = on", "select pg_reload_conf()"] {
        sqlx::raw_sql(statement).execute(pool).await.unwrap();
    }
}
