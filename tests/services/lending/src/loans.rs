//! Loans, which are cached per book.

use diesel::prelude::*;
use hydracache::{cached, invalidates};

use crate::schema::{books, loans};

#[cached(skip(conn), only = ["loans", "loans_of:{book}"])]
pub fn borrowers(conn: &mut SqliteConnection, book: i32) -> QueryResult<Vec<Option<i32>>> {
    loans::table.filter(loans::book_id.eq(book)).select(loans::member_id).load(conn)
}

#[invalidates(tags = ["loans_of:{book}"])]
pub fn lend(conn: &mut SqliteConnection, book: i32, member: i32) -> QueryResult<usize> {
    conn.transaction(|conn| insert_loan(conn, book, Some(member)))
}

fn insert_loan(conn: &mut SqliteConnection, book: i32, member: Option<i32>) -> QueryResult<usize> {
    let loan = (loans::book_id.eq(book), loans::member_id.eq(member));
    diesel::insert_into(loans::table).values(loan).execute(conn)
}

#[invalidates(tags = ["loans"])]
pub fn recall(conn: &mut SqliteConnection, author: i32) -> QueryResult<usize> {
    let theirs = books::table.filter(books::author_id.eq(author)).select(books::id);
    let open = loans::table.filter(loans::book_id.eq_any(theirs));
    diesel::delete(open).execute(conn)
}
