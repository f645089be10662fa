//! Authors. Only their names are cached, so a visit invalidates nothing.

use diesel::prelude::*;
use hydracache::{cached, invalidates};

use crate::schema::authors;

#[derive(Debug, Queryable, Identifiable)]
pub struct Author {
    pub id: i32,
    pub name: String,
    pub visits: i32,
}

pub fn author(conn: &mut SqliteConnection, id: i32) -> QueryResult<Author> {
    authors::table.find(id).first(conn)
}

#[cached(skip(conn), tags = ["author:{id}"])]
pub fn byline(conn: &mut SqliteConnection, id: i32) -> QueryResult<String> {
    let name: String = authors::table.find(id).select(authors::name).first(conn)?;
    Ok(format!("by {name}"))
}

#[invalidates(tags = ["author:{id}"])]
pub fn put_author(conn: &mut SqliteConnection, id: i32, name: &str) -> QueryResult<usize> {
    let new = authors::name.eq(name);
    let insert = diesel::insert_into(authors::table).values((authors::id.eq(id), new));
    insert.on_conflict(authors::id).do_update().set(new).execute(conn)
}

pub fn visit(conn: &mut SqliteConnection, id: i32) -> QueryResult<usize> {
    let found = author(conn, id)?;
    diesel::update(&found).set(authors::visits.eq(authors::visits + 1)).execute(conn)
}

#[invalidates(tags = ["author:{id}", "books", "loans"])]
pub fn remove_author(conn: &mut SqliteConnection, id: i32) -> QueryResult<usize> {
    diesel::delete(authors::table.find(id)).execute(conn)
}
