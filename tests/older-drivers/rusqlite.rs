//! A transaction of rusqlite dereferences to its `Connection`.

use hydracache::prelude::*;
use rusqlite::Connection;

#[cached(skip(db))]
fn stock(db: &Connection) -> i32 {
    db.query_row("select n from stock", [], |row| row.get(0)).unwrap()
}

#[cached(skip(db))]
fn in_option(db: Option<&Connection>) -> i32 {
    stock::uncached(db.unwrap())
}

#[cached(skip(db))]
fn behind_pointer(db: &impl std::ops::Deref<Target = Connection>) -> i32 {
    stock::uncached(db)
}

#[invalidates(stock())]
fn restock(db: &Connection) {
    db.execute_batch("update stock set n = n + 1").unwrap();
}

fn open() -> Connection {
    let db = Connection::open_in_memory().unwrap();
    db.execute_batch("create table stock as select 1 as n").unwrap();
    db
}

#[hydracache::test]
async fn a_read_in_a_transaction_bypasses_the_cache() {
    let mut db = open();
    for hits in [0, 1] {
        let tx = db.transaction().unwrap();
        tx.execute_batch("update stock set n = 9").unwrap();
        assert_eq!([stock(&tx), in_option(Some(&tx)), behind_pointer(&&*tx)], [9; 3]);
        tx.rollback().unwrap();
        assert_eq!([in_option(Some(&db)), behind_pointer(&&db)], [1; 2]);
        assert_eq!((stock(&db), stock::stats().hits), (1, hits));
    }
    restock(&db);
    assert_eq!(stock(&db), 2);
}

#[hydracache::test]
#[should_panic(expected = "inside an open transaction")]
async fn a_write_in_a_transaction_is_reported() {
    restock(&open().transaction().unwrap());
}
