//! The database and the role behind a pool of sqlx.

use std::any::Any;
use std::cell::RefCell;
use std::sync::{Arc, Weak};

#[cfg(not(feature = "sqlx"))]
use ::sea_orm::sqlx;
#[cfg(feature = "sqlx")]
use ::sqlx;
#[cfg(any(feature = "sqlx-sqlite", feature = "sea-orm-sqlite"))]
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{ConnectOptions, Database, Pool};
use xxhash_rust::xxh3::xxh3_64;

/// The options of a pool, and their hash.
struct Hashed {
    /// It keeps their address from being reused.
    options: Weak<dyn Any>,
    hash: Option<u64>,
}

thread_local! {
    /// The last pool. Each hit asks, and writing the address would allocate.
    static LAST: RefCell<Option<Hashed>> = const { RefCell::new(None) };
}

/// A hash of the database and the role behind a pool. `None` if sqlx does not show them.
pub(crate) fn database_of<DB: Database>(pool: &Pool<DB>) -> Option<u64> {
    let options = pool.connect_options();
    LAST.with_borrow_mut(|last| match last {
        Some(known) if std::ptr::addr_eq(known.options.as_ptr(), Arc::as_ptr(&options)) => known.hash,
        _ => {
            let hash = address_of::<DB>(&*options).map(|address| xxh3_64(address.as_bytes()));
            *last = Some(Hashed { options: Arc::downgrade(&options) as Weak<dyn Any>, hash });
            hash
        }
    })
}

/// The address with the user, and without the password.
fn address_of<DB: Database>(options: &impl ConnectOptions) -> Option<String> {
    #[cfg(any(feature = "sqlx-sqlite", feature = "sea-orm-sqlite"))]
    if let Some(sqlite) = (options as &dyn Any).downcast_ref::<SqliteConnectOptions>() {
        return Some(format!("sqlite:{}", sqlite.get_filename().display()));
    }
    #[cfg(any(feature = "sqlx-postgres", feature = "sea-orm-postgres"))]
    if let Some(postgres) = (options as &dyn Any).downcast_ref::<sqlx::postgres::PgConnectOptions>() {
        let host =
            postgres.get_socket().map_or(postgres.get_host().into(), |folder| folder.to_string_lossy());
        let address = address(postgres.get_username(), &host, postgres.get_port(), postgres.get_database());
        // Any setting may choose the rows: `search_path`, `role`, or one that a policy reads.
        return Some(format!("{address}?{}", postgres.get_options().unwrap_or_default()));
    }
    #[cfg(any(feature = "sqlx-mysql", feature = "sea-orm-mysql"))]
    if let Some(mysql) = (options as &dyn Any).downcast_ref::<sqlx::mysql::MySqlConnectOptions>() {
        let host = mysql.get_socket().map_or(mysql.get_host().into(), |socket| socket.to_string_lossy());
        return Some(address(mysql.get_username(), &host, mysql.get_port(), mysql.get_database()));
    }
    ["PostgreSQL", "MySQL"].contains(&DB::NAME).then(|| address_in_url(options))?
}

fn address(user: &str, host: &str, port: u16, database: Option<&str>) -> String {
    format!("{user}@{host}:{port}/{}", database.unwrap_or_default())
}

/// For a database whose feature only sqlx has, so that the type of its options cannot be named here.
///
/// `to_url_lossy` panics if the host or the user does not fit into a URL, as with the folder of a socket.
/// Only `Debug` shows them beforehand.
fn address_in_url(options: &impl ConnectOptions) -> Option<String> {
    let shown = format!("{options:?}");
    let field = |start: &str| shown.split_once(start)?.1.split('"').next();
    let (host, user) = (field(" host: \"")?, field(" username: \"")?);
    let is_name = !host.is_empty() && host.chars().all(|one| one.is_alphanumeric() || ".-_".contains(one));
    if !(is_name || host.starts_with('[')) || user.contains(['/', '?', '#', '\\']) {
        return None;
    }
    let url = options.to_url_lossy();
    Some(address(user, url.host_str()?, url.port()?, url.path().strip_prefix('/')))
}

#[cfg(test)]
#[cfg(feature = "sqlx-postgres")]
mod tests {
    use super::*;

    #[test]
    fn options_that_fit_into_no_url_have_no_address() {
        let at =
            |host| sqlx::postgres::PgConnectOptions::new().host(host).port(1).username("a").database("shop");
        assert_eq!(address_in_url(&at("db.test")).as_deref(), Some("a@db.test:1/shop"));
        for options in [at("/run/postgresql"), at("::1"), at("db.test").username("a:b/c")] {
            assert_eq!(address_in_url(&options), None);
        }
    }
}
