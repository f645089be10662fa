//! An async write with `at = commit(tx)` that uses its result is `Send`, whatever it returns.

use std::borrow::Cow;
use std::cell::Cell;
use std::error::Error;
use std::fmt::Display;
use std::rc::Rc;
use std::sync::Mutex;

use hydracache::invalidates;
use hydracache::writes::CommitList;

trait Query<'q> {
    type Row;

    fn row(&self) -> Self::Row;
}

impl<'q> Query<'q> for &str {
    type Row = &'q str;

    fn row(&self) -> &'q str {
        "a"
    }
}

#[invalidates(tags = ["user:{result.1}"], new_row, at = commit(tx))]
async fn hands_its_transaction_back<Row: From<u64>>(tx: CommitList) -> Result<(CommitList, u64, Row), ()> {
    tx.commit().fire();
    Ok((tx, 7, 7.into()))
}

#[invalidates(tags = ["user:{result}"], new_row, at = commit(tx))]
async fn has_local_error(tx: &CommitList) -> Result<u64, Box<dyn Error>> {
    tx.commit().fire();
    Ok("7".parse()?)
}

#[invalidates(tags = ["user:{result.get()}"], new_row, at = commit(tx))]
async fn has_value_that_is_not_sync(tx: &CommitList) -> Cell<u64> {
    tx.commit().fire();
    Cell::new(7)
}

#[invalidates(tags = ["user:{result.0}"], new_row, at = commit(tx))]
async fn lends<'a>(tx: &'a CommitList, name: &'a str) -> (u64, &'a CommitList, Cow<'a, str>) {
    tx.commit().fire();
    (7, tx, name.into())
}

#[invalidates(tags = ["user:{result}:{lock.lock().unwrap().count_ones()}"], new_row, at = commit(tx))]
#[allow(clippy::unwrap_used)]
async fn locks_in_its_tag(tx: &CommitList, lock: &Mutex<u8>) -> u64 {
    tx.commit().fire();
    7
}

#[invalidates(tags = ["user:{result.0}"], new_row, at = commit(tx))]
async fn projects<'q, Q: Query<'q, Row: Send>>(tx: &CommitList, query: Q) -> (u64, Q::Row) {
    tx.commit().fire();
    (7, query.row())
}

#[invalidates(tags = ["user:{result}"], new_row, at = commit(tx))]
async fn is_opaque(tx: &CommitList) -> impl Display + use<> {
    tx.commit().fire();
    Rc::new(7)
}

fn send<F: Future + Send>(future: F) -> F {
    future
}

fn sync<F: Future + Send + Sync>(future: F) -> F {
    future
}

fn in_a_handler<Row: From<u64>>() -> impl Future<Output = Result<(CommitList, u64, Row), ()>> + Send {
    hands_its_transaction_back(CommitList::new())
}

#[hydracache::test]
async fn each_write_gives_its_value() {
    let tx = &CommitList::new();
    let values = [
        in_a_handler::<Rc<u64>>().await.unwrap().1,
        sync(has_local_error(tx)).await.unwrap(),
        sync(has_value_that_is_not_sync(tx)).await.get(),
        sync(lends(tx, "a")).await.0,
        send(locks_in_its_tag(tx, &Mutex::new(1))).await,
        send(projects(tx, "a")).await.0,
        send(is_opaque(tx)).await.to_string().parse().unwrap(),
    ];
    assert_eq!(values, [7; 7]);
}
