//! Queries with Diesel and diesel-async.

pub mod composed;
pub mod reads;
pub mod writes;

use diesel::SqliteConnection;
use diesel_async::sync_connection_wrapper::SyncConnectionWrapper;

pub type Db = SqliteConnection;
pub type AsyncDb = SyncConnectionWrapper<SqliteConnection>;

pub mod asynchronous {
    use diesel::prelude::*;
    use diesel_async::RunQueryDsl;
    use lending::schema::{authors, books};

    use super::AsyncDb;

    pub async fn spines(conn: &mut AsyncDb) -> QueryResult<Vec<(String, String)>> {
        books::table.inner_join(authors::table).select((books::title, authors::name)).load(conn).await
    }

    pub async fn publish(conn: &mut AsyncDb, id: i32) -> QueryResult<usize> {
        diesel::update(books::table.find(id)).set(books::kind.eq("novel")).execute(conn).await
    }
}
