//! The write attributes of one function are one write.

use std::panic::catch_unwind;

use hydracache::prelude::*;

use crate::support::{isolated, isolated_sync, poll_once};

#[cached(name = "one_write.row", tags = ["one_write.row:{id}", "one_write.table"])]
fn row(id: u8) -> u8 {
    0
}

#[cached(name = "one_write.copy", tags = ["one_write.row:{id}"])]
fn copy(id: u8) -> u8 {
    0
}

#[cache_put(row(id))]
#[invalidates(tags = ["one_write.row:{id}"])]
fn put_first(id: u8, meanwhile: fn()) -> u8 {
    meanwhile();
    1
}

#[hydracache::invalidates(tags = ["one_write.row:{id}"])]
#[tracing::instrument(skip_all)]
#[invalidates(copy(9), at = commit(hydracache::writes::CommitList::new()))]
#[hydracache::cache_put(row(id))]
fn put_last(id: u8, meanwhile: fn()) -> u8 {
    meanwhile();
    1
}

#[invalidates(tags = [tag])]
fn other_write(tag: &str) {}

#[test]
fn its_own_tags_spare_its_value_in_each_order() {
    for write in [put_first, put_last] {
        isolated_sync(|| {
            assert_eq!((row(1), copy(1)), (0, 0));
            write(1, || other_write("one_write.row:2"));
            assert_eq!((row::peek(1), copy::peek(1)), (Some(1), None));
            other_write("one_write.row:1");
            assert_eq!(row::peek(1), None);
        });
    }
}

#[test]
fn a_value_that_is_made_of_others_is_loaded_again() {
    #[cached(name = "one_write.sum", tags = ["one_write.sum"])]
    fn sum() -> u8 {
        row(1)
    }
    #[cache_put(sum())]
    #[invalidates(tags = ["one_write.sum"])]
    fn save() -> u8 {
        0
    }
    isolated_sync(|| {
        assert_eq!([sum(), save(), sum()], [0; 3]);
        row::put(1, 5).fire();
        assert_eq!(sum(), 5);
    });
}

#[test]
fn a_concurrent_write_does_not() {
    let others: [fn(); 5] = [
        || other_write("one_write.row:1"),
        || other_write("one_write.table"),
        || _ = put_last(1, || ()),
        || row::invalidate(1).fire(),
        || row::clear().fire(),
    ];
    for (write, other) in
        [put_first, put_last].into_iter().flat_map(|write| others.map(|other| (write, other)))
    {
        isolated_sync(|| assert_eq!((write(1, other), row::peek(1)), (1, None)));
    }
}

#[test]
fn a_write_in_the_body_is_final_when_it_returns() {
    isolated_sync(|| {
        copy(2);
        put_first(1, || assert_eq!((put_last(2, || ()), copy::peek(2)), (1, None)));
    });
}

#[test]
fn no_total_is_rebuilt_between_two_attributes() {
    #[cached(name = "one_write.total", independent)]
    fn total() -> u8 {
        row(1)
    }
    // The closure stands for a reader that comes between the two.
    #[invalidates(total())]
    #[invalidates(row(1), when = |()| total() < 9)]
    fn stacked() {}
    isolated_sync(|| {
        row::put(1, 7).fire();
        stacked();
        assert_eq!(total(), 0);
    });
}

#[tokio::test]
async fn each_attribute_keeps_its_own_condition() {
    #[invalidates(row(1))]
    #[invalidates(row(2), at = "after_ok")]
    #[invalidates(row(3), when = |changed| *changed)]
    async fn write(outcome: Option<Result<bool, ()>>) -> Result<bool, ()> {
        let Some(outcome) = outcome else { return std::future::pending().await };
        outcome
    }
    for (outcome, ended) in [(Some(Ok(true)), 3), (Some(Ok(false)), 2), (Some(Err(())), 1), (None, 3)] {
        isolated(async {
            assert_eq!([1, 2, 3].map(row), [0; 3]);
            assert_eq!(poll_once(&mut Box::pin(write(outcome))).is_ready(), outcome.is_some());
            assert_eq!([1, 2, 3].map(|id| row::peek(id).is_none()), [1, 2, 3].map(|id| id <= ended));
        })
        .await;
    }
}

#[test]
fn a_panic_ends_all_targets() {
    for write in [put_first, put_last] {
        isolated_sync(|| {
            assert_eq!((row(1), copy(1)), (0, 0));
            catch_unwind(|| write(1, || panic!("after the write"))).unwrap_err();
            assert_eq!((row::peek(1), copy::peek(1)), (None, None));
        });
    }
}

#[tokio::test]
async fn with_only_after_ok_the_error_need_not_be_send() {
    #[invalidates(row(1), at = "after_ok")]
    #[invalidates(row(2), at = "after_ok")]
    async fn write() -> Result<(), Box<dyn std::error::Error>> {
        Ok(())
    }
    assert!(tokio::spawn(isolated(async { write().await.is_ok() })).await.unwrap());
}
