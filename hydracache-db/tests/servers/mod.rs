//! The database servers of the tests, with a new database for each test.
#![allow(dead_code, reason = "each test program uses a part of it")]
#![allow(clippy::unwrap_used, reason = "a test that panics fails")]

use std::sync::atomic::{AtomicU32, Ordering};

// SeaORM re-exports sqlx.
#[cfg(all(feature = "sea-orm", not(feature = "sqlx")))]
use hydracache_db::sea_orm::sea_orm::sqlx;
use test_tools::servers::{Required, missing, server};

/// A name that is unique among all tests and runs.
pub(crate) fn unique(prefix: &str) -> String {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    let now = std::time::SystemTime::UNIX_EPOCH.elapsed().unwrap().as_micros();
    format!("{prefix}_{}_{now}_{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed))
}

/// The URL of another database on the same server.
fn with_database(url: &str, name: &str) -> String {
    let (server, _) = url.rsplit_once('/').expect("the URL of a server ends with a database");
    format!("{server}/{name}")
}

/// A database that the test creates with its own driver.
pub(crate) struct Fresh {
    /// The URL of the server.
    pub(crate) server: String,
    /// The statement that creates the database.
    pub(crate) create: String,
    /// The URL of the new database.
    pub(crate) url: String,
}

/// A PostgreSQL database that is not created yet.
pub(crate) fn fresh_postgres() -> Option<Fresh> {
    fresh("HYDRACACHE_TEST_POSTGRES")
}

/// A MariaDB database that is not created yet.
pub(crate) fn fresh_mariadb() -> Option<Fresh> {
    fresh("HYDRACACHE_TEST_MARIADB")
}

fn fresh(variable: &str) -> Option<Fresh> {
    let (server, name) = (server(variable)?, unique("hydracache"));
    Some(Fresh { create: format!("create database {name}"), url: with_database(&server, &name), server })
}

/// Creates a PostgreSQL database and returns its URL.
#[cfg(any(feature = "sqlx-postgres", feature = "sea-orm-postgres"))]
pub(crate) async fn postgres() -> Option<String> {
    use sqlx::{AssertSqlSafe, Connection};

    let url = server("HYDRACACHE_TEST_POSTGRES")?;
    let name = unique("hydracache");
    let mut connection = sqlx::PgConnection::connect(&url).await.unwrap();
    sqlx::raw_sql(AssertSqlSafe(format!("create database {name}"))).execute(&mut connection).await.unwrap();
    Some(with_database(&url, &name))
}

/// Creates a MariaDB database and returns its URL.
#[cfg(any(feature = "sqlx-mysql", feature = "sea-orm-mysql"))]
pub(crate) async fn mariadb() -> Option<String> {
    mysql_or_mariadb("HYDRACACHE_TEST_MARIADB").await
}

/// Creates a MySQL database and returns its URL.
#[cfg(any(feature = "sqlx-mysql", feature = "sea-orm-mysql"))]
pub(crate) async fn mysql() -> Option<String> {
    mysql_or_mariadb("HYDRACACHE_TEST_MYSQL").await
}

#[cfg(any(feature = "sqlx-mysql", feature = "sea-orm-mysql"))]
async fn mysql_or_mariadb(variable: &str) -> Option<String> {
    use sqlx::{AssertSqlSafe, Connection};

    let url = server(variable)?;
    let name = unique("hydracache");
    let mut connection = sqlx::MySqlConnection::connect(&url).await.unwrap();
    sqlx::raw_sql(AssertSqlSafe(format!("create database {name}"))).execute(&mut connection).await.unwrap();
    Some(with_database(&url, &name))
}

/// Returns the URL of a new SQLite file, and the folder that deletes the file when it is dropped.
#[cfg(any(feature = "sqlx-sqlite", feature = "sea-orm-sqlite"))]
pub(crate) fn sqlite() -> (String, tempfile::TempDir) {
    let folder = tempfile::tempdir().unwrap();
    (format!("sqlite://{}?mode=rwc", folder.path().join("data.db").display()), folder)
}

/// The folder with the Unix socket of the PostgreSQL that has this URL.
#[cfg(any(feature = "sqlx-postgres", feature = "sea-orm-postgres"))]
pub(crate) async fn postgres_socket(url: &str) -> Option<String> {
    let pool = sqlx::PgPool::connect(url).await.unwrap();
    let folders: String = sqlx::query_scalar("show unix_socket_directories").fetch_one(&pool).await.unwrap();
    let folder = folders.split(',').next().unwrap();
    is_here(&format!("{folder}/.s.PGSQL.{}", pool.connect_options().get_port())).then(|| folder.to_owned())
}

/// The URL of this database over the Unix socket of PostgreSQL, MySQL or MariaDB.
#[cfg(all(feature = "sqlx-postgres", feature = "sqlx-mysql"))]
pub(crate) async fn over_socket(url: &str) -> Option<String> {
    if url.starts_with("postgres") {
        return Some(format!("{url}?host={}", postgres_socket(url).await?));
    }
    let pool = sqlx::MySqlPool::connect(url).await.unwrap();
    let socket: String = sqlx::query_scalar("select @@socket").fetch_one(&pool).await.unwrap();
    is_here(&socket).then(|| format!("{url}?socket={socket}"))
}

/// A server in a container has its socket there. CI starts its own servers.
fn is_here(socket: &str) -> bool {
    let exists = std::path::Path::new(socket).exists();
    if !exists {
        missing(&format!("the socket `{socket}` on this machine"), Required::InCi);
    }
    exists
}
