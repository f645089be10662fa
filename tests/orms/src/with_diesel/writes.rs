//! Writes, including some whose table only the compiler knows.

use diesel::associations::HasTable;
use diesel::prelude::*;
use diesel::query_builder::{DeleteStatement, IntoUpdateTarget};
use diesel::query_dsl::methods::ExecuteDsl;
use diesel::upsert::excluded;
use lending::books::{Book, Retitle};
use lending::schema::{authors, books, loans, members};

use super::Db;
use crate::unseen::{self, SoftDelete as _, Written as _};

pub fn store(conn: &mut Db, book: &Book) -> QueryResult<Book> {
    book.save_changes(conn)
}

pub fn revise(conn: &mut Db, id: i32, new: &Retitle, kind: Option<&str>) -> QueryResult<usize> {
    let changes = (new, kind.map(|kind| books::kind.eq(kind)));
    diesel::update(books::table).filter(books::id.eq(id)).set(changes).execute(conn)
}

pub fn import(conn: &mut Db, book: &Book) -> QueryResult<usize> {
    let upsert = book.insert_into(books::table).on_conflict(books::id).do_update();
    upsert.set(books::title.eq(excluded(books::title))).execute(conn)
}

/// SQLite deletes the old row, and with it the loans.
pub fn replace(conn: &mut Db, book: &Book) -> QueryResult<usize> {
    diesel::replace_into(books::table).values(book).execute(conn)
}

pub fn enrol_authors(conn: &mut Db) -> QueryResult<usize> {
    let names = authors::table.select((authors::name,));
    diesel::insert_or_ignore_into(members::table).values(names).into_columns((members::name,)).execute(conn)
}

#[cfg(any(test, not(target_family = "wasm")))]
pub fn add_anonymous(conn: &mut Db) -> QueryResult<usize> {
    diesel::insert_into(authors::table).default_values().execute(conn)
}

pub fn take_drafts(conn: &mut Db) -> QueryResult<Vec<Book>> {
    let drafts = books::table.filter(books::kind.eq("draft"));
    let all = drafts.load(conn)?;
    diesel::delete(drafts).execute(conn).map(|_| all)
}

pub fn discard(conn: &mut Db, worn: &[Book]) -> QueryResult<()> {
    for book in worn {
        diesel::delete(book).execute(conn)?;
    }
    Ok(())
}

pub fn expel(conn: &mut Db, id: i32) -> QueryResult<usize> {
    let member = members::table.find(id);
    unseen::on_backend! { conn: sqlite { diesel::delete(member).execute(conn) } }
}

macro_rules! emptier {
    ($name:ident, $of:ident) => {
        pub fn $name(conn: &mut Db) -> QueryResult<usize> {
            diesel::delete($of::table).execute(conn)
        }
    };
}

emptier!(burn, books);

macro_rules! empty_table {
    ($conn:ident, $of:ident) => {
        diesel::delete($of::table).execute($conn)
    };
}

pub fn burn_all(conn: &mut Db) -> QueryResult<usize> {
    unseen::for_each_table!(empty_table, conn)
}

pub fn remove<T: IntoUpdateTarget>(conn: &mut Db, row: T) -> QueryResult<usize>
where
    DeleteStatement<<T as HasTable>::Table, T::WhereClause>: ExecuteDsl<Db>,
{
    diesel::delete(row).execute(conn)
}

pub fn remove_writer(conn: &mut Db, book: &Book) -> QueryResult<usize> {
    diesel::delete(&book.writer()).execute(conn)
}

pub fn return_all(conn: &mut Db) -> QueryResult<usize> {
    diesel::sql_query("DELETE FROM book_loans").execute(conn)
}

pub fn shelve(conn: &mut Db) -> QueryResult<usize> {
    diesel::sql_query("DELETE FROM book_loans").execute(conn)?;
    unseen::archive(books::table).execute(conn)
}

pub fn hide(conn: &mut Db, id: i32) -> QueryResult<usize> {
    books::table.find(id).soft_delete().execute(conn)
}
