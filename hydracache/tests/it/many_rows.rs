//! Writes of many rows: computed lists of tags, and loops in `#[invalidates]`.

use futures_util::FutureExt;
use hydracache::registry::Registry;
use hydracache::writes::CommitList;
use hydracache::{Tag, cached, cached_impl, invalidates};

use crate::support::{Down, isolated, isolated_sync};

#[cached(skip(stored), tags = ["many_rows:{id}"])]
fn row(id: u64, stored: u64) -> u64 {
    let _ = id;
    stored
}

/// The rows of 0 to 3 that are no longer cached after a write.
fn invalidated_by<R>(write: impl FnOnce() -> R) -> Vec<u64> {
    isolated_sync(|| {
        (0..4).for_each(|id| _ = row(id, 0));
        write();
        (0..4).filter(|id| row::peek(*id).is_none()).collect()
    })
}

#[invalidates(tags = ids.iter().map(|id| format!("many_rows:{id}")))]
fn by_list(ids: Vec<u64>, outcome: Result<(), Down>) -> Result<(), Down> {
    drop(ids);
    outcome
}

#[invalidates(row(0), for id in ids { row(*id) })]
fn by_entries(ids: &[u64]) {}

#[invalidates(for (one, other) in pairs { row(*one); tags = ["many_rows:{other}"]; })]
fn by_both(pairs: &[(u64, u64)]) {}

#[test]
fn each_row_is_invalidated_and_no_other() {
    assert_eq!(invalidated_by(|| by_list(vec![1, 3], Ok(()))), [1, 3]);
    assert_eq!(invalidated_by(|| by_list(vec![2], Err(Down))), [2]);
    assert_eq!(invalidated_by(|| by_list(vec![], Ok(()))), [0_u64; 0]);
    assert_eq!(invalidated_by(|| by_list((2..5_000).collect(), Ok(()))), [2, 3]);
    assert_eq!(invalidated_by(|| by_entries(&[2, 3])), [0, 2, 3]);
    assert_eq!(invalidated_by(|| by_both(&[(1, 2)])), [1, 2]);
}

#[invalidates(for id in result { row(*id) }, when = |ids| ids.len() > 1, new_row)]
fn by_result(outcome: Result<Vec<u64>, Down>) -> Result<Vec<u64>, Down> {
    outcome
}

#[invalidates(tags = result.iter().map(|id| Tag::entity("many_rows", id)), cache = "side", new_row)]
fn in_other_cache() -> Vec<u64> {
    vec![1]
}

#[test]
fn the_rows_can_come_from_the_result() {
    assert_eq!(invalidated_by(|| by_result(Ok(vec![1, 2]))), [1, 2]);
    assert_eq!(invalidated_by(|| (by_result(Ok(vec![1])), by_result(Err(Down)))), [0_u64; 0]);
    assert_eq!(invalidated_by(in_other_cache), [0_u64; 0]);
}

#[invalidates(for id in ids { row(*id) }, tags = result.clone(), new_row, at = commit(tx))]
fn in_transaction(tx: &CommitList, ids: &[u64]) -> Vec<String> {
    vec!["many_rows:3".to_owned()]
}

#[test]
fn the_rows_of_a_transaction_wait_for_its_commit() {
    assert_eq!(invalidated_by(|| in_transaction(&CommitList::new(), &[1, 2])), [0_u64; 0]);
    let commit = || {
        let tx = CommitList::new();
        in_transaction(&tx, &[1, 2]);
        tx.commit().fire();
    };
    assert_eq!(invalidated_by(commit), [1, 2, 3]);
}

#[invalidates(for id in ids { tags = ["many_rows:{id}"] })]
async fn never_ending(ids: &[u64]) {
    std::future::pending::<()>().await;
}

#[test]
fn a_write_that_is_dropped_invalidates_its_rows() {
    assert_eq!(invalidated_by(|| never_ending(&[1, 2]).now_or_never()), [1, 2]);
}

#[invalidates(for id in ids { row(*id) })]
fn reading_back(ids: &[u64]) -> [u64; 2] {
    [row(1, 7), row(2, 7)]
}

#[invalidates(for id in result { row(*id) }, new_row)]
fn reading_back_early() -> [u64; 1] {
    [row(2, 7)]
}

#[test]
fn a_write_reads_its_rows_from_the_source() {
    isolated_sync(|| {
        assert_eq!([row(1, 0), row(2, 0)], [0, 0]);
        assert_eq!(reading_back(&[1]), [7, 0]);
        assert_eq!(reading_back_early(), [7]);
    });
}

struct Rows;

#[cached_impl]
impl Rows {
    #[cached(receiver = skip)]
    async fn find(&self, id: u64) -> u64 {
        id
    }

    /// The iterator is not `Send`, and the future is.
    #[invalidates(for id in result.iter().map(std::rc::Rc::new) { Self::find(**id) }, new_row)]
    async fn save(&self) -> Vec<u64> {
        vec![1]
    }
}

#[tokio::test]
async fn a_loop_names_methods_too() {
    let test = isolated(async {
        assert_eq!([Rows.find(1).await, Rows.find(2).await], [1, 2]);
        Rows.save().await;
        [Rows::find_cache().peek(1), Rows::find_cache().peek(2)]
    });
    assert_eq!(tokio::spawn(test).await.unwrap(), [None, Some(2)]);
}

#[test]
fn the_registry_shows_what_a_loop_invalidates() {
    let writer = Registry::of_this_program().invalidators().find(|it| it.function() == "by_both").unwrap();
    assert_eq!(writer.targets(), ["row(*one) for (one, other) in pairs"]);
    assert_eq!(writer.tags(), ["many_rows:{other}"]);
}
