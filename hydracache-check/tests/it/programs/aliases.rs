//! What the fix mode writes where the attribute cannot tell whether a function returns a `Result`.

use std::fmt::Display;

use hydracache::cached;

use super::sqlx::{query, query_as};

const SCHEMA: &str = "create table ferries (id integer primary key, name text)";

type Maybe<T> = Result<Option<T>, ()>;
type FerryResult<T> = Result<T, ()>;

struct Json<T>(T);

struct Ferries<T>(T);

#[cached(tags = ["ferries.id:{id}"])]
fn ferry(id: i64) -> Result<String, ()> {
    query_as("select name from ferries where id = ?").bind(id).fetch_one()
}

impl<T: Default> Ferries<T> {
    #[hydracache::invalidates(tags = ["ferries.id:{id}"], returns = "result")]
    fn rename(id: i64) -> Maybe<T> {
        query_as("update ferries set name = 'a' where id = ? returning name").bind(id).fetch_one()
    }

    #[hydracache::invalidates(tags = ["ferries.id:{id}"], returns = "plain")]
    fn scrap(id: i64) -> Json<T> {
        Json(query_as("delete from ferries where id = ? returning name").bind(id).fetch())
    }
}

#[hydracache::invalidates(tags = ["ferries.id:{id}"], returns = "result")]
fn sell(id: i64) -> FerryResult<impl Display> {
    query("update ferries set name = 'sold' where id = ?").bind(id).execute();
    id.checked_abs().ok_or(())
}
