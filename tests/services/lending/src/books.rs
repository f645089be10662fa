//! Books, which are cached as entities.

use diesel::prelude::*;
use hydracache::{HydraCacheEntity, cached, invalidates};

use crate::schema::books;

#[derive(Clone, Debug, PartialEq, Queryable, Identifiable, Insertable, AsChangeset, HydraCacheEntity)]
#[hydracache(entity = "book", collection = "books")]
pub struct Book {
    #[hydracache(id)]
    pub id: i32,
    pub author_id: i32,
    pub title: String,
    pub kind: String,
}

#[derive(Debug, AsChangeset)]
#[diesel(table_name = books)]
pub struct Retitle {
    pub title: String,
}

#[cached(skip(conn), only = ["books", "books_of:{author}"])]
pub fn works(conn: &mut SqliteConnection, author: i32) -> QueryResult<Vec<Book>> {
    books::table.filter(books::author_id.eq(author)).load(conn)
}

#[cached(skip(conn), tags = ["book:*"])]
pub fn novels(conn: &mut SqliteConnection) -> QueryResult<Vec<String>> {
    #[allow(clippy::wildcard_imports, reason = "Diesel's guide imports columns this way")]
    use crate::schema::books::dsl::*;

    books.filter(kind.eq("novel")).select(title).load(conn)
}

#[invalidates(tags = ["book:{book.id}", "books_of:{book.author_id}"])]
pub fn acquire(conn: &mut SqliteConnection, book: &Book) -> QueryResult<usize> {
    diesel::insert_into(books::table).values(book).execute(conn)
}

impl Book {
    #[invalidates(tags = ["book:{self.id}"])]
    pub fn retitle(&self, conn: &mut SqliteConnection, new: Retitle) -> QueryResult<usize> {
        diesel::update(self).set(new).execute(conn)
    }
}
