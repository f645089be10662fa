//! `diesel-async` on MariaDB.
#![cfg(feature = "diesel-async-mysql")]

use diesel_async::AsyncMysqlConnection;
use hydracache_db::diesel::diesel_async;
use hydracache_db::outbox::Dialect;

#[path = "diesel_suite/asynchronous.rs"]
mod diesel_suite;
use crate::servers;

type Conn = AsyncMysqlConnection;

const DIALECT: Dialect = Dialect::MySql;

fn new_database() -> Option<servers::Fresh> {
    servers::fresh_mariadb()
}
