//! Members. Their only cached query finds a name by its primary key.

use diesel::prelude::*;
use hydracache::cached;

use crate::schema::members;

#[derive(Debug, AsChangeset)]
#[diesel(table_name = members)]
pub struct Contact {
    pub email: Option<String>,
}

#[cached(skip(conn), tags = ["member:{id}"])]
pub fn member_name(conn: &mut SqliteConnection, id: i32) -> QueryResult<String> {
    members::table.find(id).select(members::name).first(conn)
}

pub fn register(conn: &mut SqliteConnection, id: i32, name: &str) -> QueryResult<usize> {
    let insert = diesel::insert_into(members::table).values((members::id.eq(id), members::name.eq(name)));
    insert.execute(conn)
}

pub fn set_contact(conn: &mut SqliteConnection, id: i32, contact: &Contact) -> QueryResult<usize> {
    diesel::update(members::table.find(id)).set(contact).execute(conn)
}
