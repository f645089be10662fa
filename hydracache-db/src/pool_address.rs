//! The address of the database behind a pool of sqlx.

#[cfg(not(feature = "sqlx"))]
use ::sea_orm::sqlx;
#[cfg(feature = "sqlx")]
use ::sqlx;
#[cfg(any(feature = "sqlx-sqlite", feature = "sea-orm-sqlite"))]
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{ConnectOptions, Database, Pool};

/// The address of the database behind a pool, with its `search_path`, and without the user and other
/// settings. `None` if sqlx does not show it.
pub(crate) fn address_of<DB: Database>(pool: &Pool<DB>) -> Option<String> {
    let options = pool.connect_options();
    // `to_url_lossy` panics for SQLite databases in memory.
    #[cfg(any(feature = "sqlx-sqlite", feature = "sea-orm-sqlite"))]
    if let Some(sqlite) = (&*options as &dyn std::any::Any).downcast_ref::<SqliteConnectOptions>() {
        return Some(format!("sqlite:{}", sqlite.get_filename().display()));
    }
    if !["PostgreSQL", "MySQL"].contains(&DB::NAME) {
        return None;
    }
    let url = options.to_url_lossy();
    let port = url.port_or_known_default().map(|port| format!(":{port}")).unwrap_or_default();
    let address = format!("{}://{}{port}{}", url.scheme(), url.host_str().unwrap_or_default(), url.path());
    #[cfg(any(feature = "sqlx-postgres", feature = "sea-orm-postgres"))]
    if let Some(postgres) =
        (&*options as &dyn std::any::Any).downcast_ref::<sqlx::postgres::PgConnectOptions>()
        && let Some(schemas) = postgres.get_options().and_then(search_path)
    {
        return Some(format!("{address}?search_path={schemas}"));
    }
    Some(address)
}

/// The schemas in options such as `-c search_path=a,\ b`. `None` for the default of PostgreSQL.
#[cfg(any(feature = "sqlx-postgres", feature = "sea-orm-postgres"))]
fn search_path(options: &str) -> Option<String> {
    let options = options.replace("\\ ", "").replace('"', "").replace("search-path=", "search_path=");
    let schemas = options.rsplit_once("search_path=")?.1.split_whitespace().next()?;
    (!["public", "$user,public"].contains(&schemas)).then(|| schemas.to_owned())
}
