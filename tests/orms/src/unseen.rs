//! Stands in for other crates: the test does not let the check read this file.

use diesel::dsl::{Eq, Find, Update};
use diesel::prelude::*;
use lending::authors::Author;
use lending::books::Book;
use lending::schema::books;

type SetKind<Target> = Update<Target, Eq<books::kind, &'static str>>;

pub(crate) fn archive(table: books::table) -> SetKind<books::table> {
    diesel::update(table).set(books::kind.eq("archived"))
}

pub(crate) trait SoftDelete {
    fn soft_delete(self) -> SetKind<Find<books::table, i32>>;
}

impl SoftDelete for Find<books::table, i32> {
    fn soft_delete(self) -> SetKind<Self> {
        diesel::update(self).set(books::kind.eq("deleted"))
    }
}

pub(crate) trait Written {
    fn writer(&self) -> Author;
}

impl Written for Book {
    fn writer(&self) -> Author {
        Author { id: self.author_id, name: String::new(), visits: 0 }
    }
}

macro_rules! on_backend {
    ($conn:ident: sqlite $body:block) => {
        $body
    };
}

macro_rules! for_each_table {
    ($action:ident, $conn:ident) => {
        $action!($conn, loans).and($action!($conn, books))
    };
}

pub(crate) use {for_each_table, on_backend};
