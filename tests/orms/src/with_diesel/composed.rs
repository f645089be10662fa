//! Statements that are built in several steps or functions.

use diesel::dsl::{Eq, auto_type};
use diesel::prelude::*;
use diesel::sqlite::Sqlite;
use lending::books::Book;
use lending::schema::{authors, books, members};

use super::Db;

const SPINE: (books::title, books::kind) = (books::title, books::kind);

#[auto_type]
fn is_draft() -> _ {
    let draft: &'static str = "draft";
    books::kind.eq(draft)
}

fn untitled() -> Eq<books::title, &'static str> {
    books::title.eq("")
}

fn of_author(query: books::BoxedQuery<'_, Sqlite>, author: i32) -> books::BoxedQuery<'_, Sqlite> {
    query.filter(books::author_id.eq(author))
}

pub fn shelf(conn: &mut Db) -> QueryResult<Vec<(String, String)>> {
    books::table.select(SPINE).load(conn)
}

pub fn draft_titles(conn: &mut Db, author: i32) -> QueryResult<Vec<String>> {
    of_author(books::table.into_boxed(), author).filter(is_draft()).select(books::title).load(conn)
}

pub fn page(conn: &mut Db) -> QueryResult<(i64, Vec<Book>)> {
    let novels = books::table.filter(books::kind.eq("novel"));
    Ok((novels.count().get_result(conn)?, novels.limit(10).load(conn)?))
}

pub fn credits(conn: &mut Db) -> QueryResult<Vec<(Book, String)>> {
    books::table.inner_join(authors::table).select((books::all_columns, authors::name)).load(conn)
}

pub fn withdraw(conn: &mut Db) -> QueryResult<usize> {
    diesel::update(books::table).set((untitled(), books::kind.eq("draft"))).execute(conn)
}

pub fn forget(conn: &mut Db, also_name: bool) -> QueryResult<usize> {
    let mut name = None;
    if also_name {
        name = Some(members::name.eq(""));
    }
    diesel::update(members::table).set((name, members::email.eq(None::<String>))).execute(conn)
}

pub fn purge(conn: &mut Db, id: Option<i32>) -> QueryResult<usize> {
    let mut delete = diesel::delete(members::table).into_boxed();
    if let Some(id) = id {
        delete = delete.filter(members::id.eq(id));
    }
    delete.execute(conn)
}
