//! Writes inside a transaction: their invalidations take effect when the transaction is committed, and not
//! after a rollback.

use std::panic::AssertUnwindSafe;
use std::pin::pin;

use futures_util::{FutureExt, poll};
use hydracache::registry::Registry;
use hydracache::writes::{AtCommit, CommitList};
use hydracache::{cached, cached_impl, invalidates};

use crate::support::{isolated, isolated_sync};

/// The transaction of a database driver.
#[derive(Debug)]
struct Tx {
    list: CommitList,
    statements: u32,
}

impl Default for Tx {
    /// As in a `DbCache`, the list hides nothing before the commit. `hiding.rs` tests the other kind.
    fn default() -> Self {
        Self { list: CommitList::of_transaction(), statements: 0 }
    }
}

impl AtCommit for Tx {
    fn commit_list(&self) -> &CommitList {
        &self.list
    }
}

#[derive(Debug, PartialEq, Eq)]
struct Refused;

impl Tx {
    fn run(&mut self, id: u64) -> Result<u64, Refused> {
        self.statements += 1;
        if id == 0 { Err(Refused) } else { Ok(id) }
    }

    async fn commit(self) {
        self.list.commit().await.unwrap();
    }
}

#[cached(name = "at_commit.get", key = "{id}", tags = ["at_commit.all", "at_commit.row:{id}"])]
async fn get(id: u64) -> u64 {
    id
}

#[cached(name = "at_commit.total")]
fn total() -> u64 {
    6
}

/// Fills the cache.
async fn fill() {
    for id in 0..4 {
        get(id).await;
    }
    total();
}

/// Which entries are cached; the total is the last one.
fn cached() -> Vec<bool> {
    let mut cached: Vec<_> = (0..4).map(|id| get::peek(id).is_some()).collect();
    cached.push(total::peek().is_some());
    cached
}

#[invalidates(get(id), all(total), tags = ["at_commit.row:{other}"], at = commit(tx))]
async fn save(tx: &mut Tx, id: u64, other: u64) -> Result<u64, Refused> {
    tokio::task::yield_now().await;
    tx.run(id)
}

#[tokio::test]
async fn invalidations_take_effect_after_the_commit() {
    isolated(async {
        fill().await;
        let mut tx = Tx::default();
        assert_eq!(save(&mut tx, 1, 2).await, Ok(1));
        assert_eq!(cached(), [true, true, true, true, true]);
        assert_eq!(tx.list.len(), 4, "the tag in both caches of the runtime");
        tx.commit().await;
        assert_eq!(cached(), [true, false, false, true, false]);
    })
    .await;
}

#[tokio::test]
async fn a_value_loaded_between_the_write_and_the_commit_is_invalidated_too() {
    isolated(async {
        let mut tx = Tx::default();
        save(&mut tx, 1, 2).await.unwrap();
        fill().await;
        tx.commit().await;
        assert_eq!(cached(), [true, false, false, true, false]);
    })
    .await;
}

#[tokio::test]
async fn a_rollback_invalidates_nothing() {
    isolated(async {
        fill().await;
        let mut tx = Tx::default();
        save(&mut tx, 1, 2).await.unwrap();
        tx.list.roll_back();
        tx.commit().await;
        assert_eq!(cached(), [true; 5]);
    })
    .await;
}

#[tokio::test]
async fn after_a_failed_write_the_transaction_decides() {
    isolated(async {
        fill().await;
        let mut tx = Tx::default();
        assert_eq!(save(&mut tx, 0, 2).await, Err(Refused));
        assert_eq!(cached(), [true; 5]);
        tx.commit().await;
        assert_eq!(cached(), [false, true, false, true, false]);
    })
    .await;
}

#[invalidates(get(id), at = commit(tx))]
async fn stops(tx: &mut Tx, id: u64) {
    tx.run(id).unwrap();
    std::future::pending().await
}

#[tokio::test]
async fn a_write_that_panicked_or_was_dropped_is_invalidated_at_the_commit() {
    isolated(async {
        fill().await;
        let mut tx = Tx::default();
        assert!(AssertUnwindSafe(stops(&mut tx, 0)).catch_unwind().await.is_err());
        {
            let mut call = pin!(stops(&mut tx, 1));
            assert!(poll!(call.as_mut()).is_pending());
        }
        drop(stops(&mut tx, 2));
        assert_eq!((cached(), tx.list.len()), (vec![true; 5], 2));
        tx.commit().await;
        assert_eq!(cached(), [false, false, true, true, true], "a call that was never polled wrote nothing");
    })
    .await;
}

#[invalidates(get(*result), tags = ["at_commit.row:{result}"], all(total), new_row, at = commit(tx))]
async fn create(tx: &mut Tx, id: u64) -> Result<u64, Refused> {
    let created = tx.run(id)?;
    assert_eq!(tx.list.len(), 3, "keys that do not depend on the result are already in the list");
    Ok(created)
}

#[tokio::test]
async fn keys_that_depend_on_the_result_are_added_after_the_body() {
    isolated(async {
        fill().await;
        let mut tx = Tx::default();
        assert_eq!(create(&mut tx, 0).await, Err(Refused));
        assert_eq!(tx.list.len(), 3, "`all(total)`, and the tag of an unknown row in both caches");
        create(&mut tx, 3).await.unwrap();
        assert_eq!((cached(), tx.list.len()), (vec![true; 5], 6));
        tx.commit().await;
        assert_eq!(cached(), [true, true, true, false, false]);
    })
    .await;
}

#[invalidates(get(id), get(*result), when = |id| *id != 2, new_row, at = commit(tx))]
async fn touch(tx: &mut Tx, id: u64) -> Result<u64, Refused> {
    assert!(tx.list.is_empty(), "the condition depends on the result");
    let touched = tx.run(id)?;
    assert_ne!(touched, 3, "this body panics for the test");
    Ok(touched)
}

#[tokio::test]
async fn a_condition_is_evaluated_after_the_body() {
    isolated(async {
        fill().await;
        let mut tx = Tx::default();
        assert_eq!(touch(&mut tx, 0).await, Err(Refused));
        assert_eq!(touch(&mut tx, 2).await, Ok(2));
        assert!(tx.list.is_empty());
        assert_eq!(touch(&mut tx, 1).await, Ok(1));
        assert_eq!((cached(), tx.list.len()), (vec![true; 5], 1));
        tx.list.commit().await.unwrap();
        assert_eq!(cached(), [true, false, true, true, true]);
        assert!(AssertUnwindSafe(touch(&mut tx, 3)).catch_unwind().await.is_err());
        tx.commit().await;
        assert_eq!(cached(), [true, false, true, false, true], "the body that panicked may have written");
    })
    .await;
}

/// The function takes the transaction by value and commits it itself.
#[invalidates(get(id), at = commit(tx))]
async fn save_and_commit(mut tx: Tx, id: u64) -> Result<(), Refused> {
    tx.run(id)?;
    assert!(get::peek(id).is_some());
    tx.commit().await;
    assert!(get::peek(id).is_none());
    Ok(())
}

#[invalidates(get(id), at = commit(tx.list))]
fn blocking(tx: &mut Tx, id: u64) -> Result<u64, Refused> {
    tx.run(id)
}

#[invalidates(tags = ["at_commit.all"], cache = "side", at = commit(list))]
#[invalidates(get(id), at = commit(list))]
fn of_a_list(list: &CommitList, id: u64) {
    assert_eq!(list.len(), 3, "call {id} comes after two others");
}

#[tokio::test]
async fn the_transaction_can_be_passed_in_any_form() {
    isolated(async {
        fill().await;
        save_and_commit(Tx::default(), 1).await.unwrap();
        let mut tx = Tx::default();
        assert_eq!(blocking(&mut tx, 2), Ok(2));
        of_a_list(&tx.list, 3);
        assert_eq!(tx.list.len(), 3);
        assert_eq!(cached(), [true, false, true, true, true]);
        tx.commit().await;
        assert_eq!(cached(), [true, false, false, false, true], "the tag belongs to another cache");
    })
    .await;
}

struct Rows {
    tx: Tx,
}

#[cached_impl(name = "at_commit.rows")]
impl Rows {
    #[cached(receiver = skip)]
    fn find(&self, id: u64) -> u64 {
        assert_eq!(self.tx.statements, 0);
        id
    }

    #[invalidates(Self::find(id), at = commit(self.tx))]
    fn update(&mut self, id: u64) -> Result<u64, Refused> {
        self.tx.run(id)
    }
}

#[test]
fn a_method_can_use_the_transaction_of_its_instance() {
    isolated_sync(|| {
        let mut rows = Rows { tx: Tx::default() };
        rows.find(1);
        assert_eq!((rows.update(1), rows.update(0)), (Ok(1), Err(Refused)));
        assert!(Rows::find_cache().peek(1).is_some());
        rows.tx.list.commit().fire();
        assert!(Rows::find_cache().peek(1).is_none());
    });
}

#[test]
fn the_registry_shows_that_a_function_invalidates_at_the_commit() {
    let registry = Registry::of_this_program();
    let of = |name: &str| {
        registry
            .invalidators()
            .find(|it| it.function() == name && it.module().ends_with("at_commit"))
            .unwrap()
    };
    assert_eq!((of("save").at(), of("touch").at(), of("update").at()), ("commit", "commit", "commit"));
    assert_eq!(of("save").targets(), ["get(id)", "all(total)"]);
}
