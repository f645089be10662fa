//! The tags of 0.1.30 for a method of a generic type that returns an alias of `Result`.

use hydracache::{cached, invalidates};

use super::{Db, query_scalar};

const SCHEMA: &str = "create table stamps (id integer primary key, title text)";

type Res<T> = Result<T, ()>;

struct Album<M> {
    db: Db,
    mailer: M,
}

#[cached(skip(db), tags = ["stamps.id:?", "stamps.id:{id}"])]
fn stamp(db: &Db, id: i64) -> Result<Vec<String>, ()> {
    query_scalar("select title from stamps where id = ?").bind(id).fetch_all(db)
}

impl<M> Album<M> {
    #[invalidates(tags = ["stamps.id:{result}"], new_row)]
    fn add_stamp(&self, title: &str) -> Res<i64> {
        query_scalar("insert into stamps (title) values (?) returning id").bind(title).fetch_one(&self.db)
    }
}
