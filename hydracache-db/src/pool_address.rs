//! The address of the database behind a pool of sqlx.

#[cfg(any(feature = "sqlx-sqlite", feature = "sea-orm-sqlite"))]
use std::any::Any;

#[cfg(not(feature = "sqlx"))]
use ::sea_orm::sqlx;
#[cfg(feature = "sqlx")]
use ::sqlx;
#[cfg(any(feature = "sqlx-sqlite", feature = "sea-orm-sqlite"))]
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{ConnectOptions, Database, Pool};

/// The address of the database behind a pool, without the user and the settings. `None` if sqlx does not show
/// it.
pub(crate) fn address_of<DB: Database>(pool: &Pool<DB>) -> Option<String> {
    let options = pool.connect_options();
    // `to_url_lossy` panics for SQLite databases in memory.
    #[cfg(any(feature = "sqlx-sqlite", feature = "sea-orm-sqlite"))]
    if let Some(sqlite) = (&*options as &dyn Any).downcast_ref::<SqliteConnectOptions>() {
        return Some(format!("sqlite:{}", sqlite.get_filename().display()));
    }
    if !["PostgreSQL", "MySQL"].contains(&DB::NAME) {
        return None;
    }
    let url = options.to_url_lossy();
    let port = url.port_or_known_default().map(|port| format!(":{port}")).unwrap_or_default();
    Some(format!("{}://{}{port}{}", url.scheme(), url.host_str().unwrap_or_default(), url.path()))
}
