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
    #[cfg(any(feature = "sqlx-sqlite", feature = "sea-orm-sqlite"))]
    if let Some(sqlite) = (&*options as &dyn std::any::Any).downcast_ref::<SqliteConnectOptions>() {
        return Some(format!("sqlite:{}", sqlite.get_filename().display()));
    }
    #[cfg(any(feature = "sqlx-postgres", feature = "sea-orm-postgres"))]
    if let Some(postgres) =
        (&*options as &dyn std::any::Any).downcast_ref::<sqlx::postgres::PgConnectOptions>()
    {
        let host =
            postgres.get_socket().map_or(postgres.get_host().into(), |folder| folder.to_string_lossy());
        let address = address("postgres", &host, postgres.get_port(), postgres.get_database());
        return Some(match postgres.get_options().and_then(search_path) {
            Some(schemas) => format!("{address}?search_path={schemas}"),
            None => address,
        });
    }
    // The socket is left out, so that one pool may use it while another uses the port of the same server.
    #[cfg(any(feature = "sqlx-mysql", feature = "sea-orm-mysql"))]
    if let Some(mysql) = (&*options as &dyn std::any::Any).downcast_ref::<sqlx::mysql::MySqlConnectOptions>()
    {
        return Some(address("mysql", mysql.get_host(), mysql.get_port(), mysql.get_database()));
    }
    ["PostgreSQL", "MySQL"].contains(&DB::NAME).then(|| address_in_url(&*options))?
}

fn address(scheme: &str, host: &str, port: u16, database: Option<&str>) -> String {
    format!("{scheme}://{host}:{port}/{}", database.unwrap_or_default())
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
    Some(address(url.scheme(), url.host_str()?, url.port()?, url.path().strip_prefix('/')))
}

/// The schemas in options such as `-c search_path=a,\ b`. `None` for the default of PostgreSQL.
#[cfg(any(feature = "sqlx-postgres", feature = "sea-orm-postgres"))]
fn search_path(options: &str) -> Option<String> {
    let options = options.replace("\\ ", "").replace('"', "").replace("search-path=", "search_path=");
    let schemas = options.rsplit_once("search_path=")?.1.split_whitespace().next()?;
    (!["public", "$user,public"].contains(&schemas)).then(|| schemas.to_owned())
}

#[cfg(test)]
#[cfg(feature = "sqlx-postgres")]
mod tests {
    use super::*;

    #[test]
    fn options_that_fit_into_no_url_have_no_address() {
        let at =
            |host| sqlx::postgres::PgConnectOptions::new().host(host).port(1).username("a").database("shop");
        assert_eq!(address_in_url(&at("db.test")).as_deref(), Some("postgres://db.test:1/shop"));
        for options in [at("/run/postgresql"), at("::1"), at("db.test").username("a:b/c")] {
            assert_eq!(address_in_url(&options), None);
        }
    }
}
