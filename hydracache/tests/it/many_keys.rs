//! Many keys at once: `warm` and `load_each`, a call for each key, with bounded concurrency.

use futures_util::poll;
use hydracache::bulk::load_each_infallible;
use hydracache::{cached, load_each, warm};

use crate::support::{Desk, Down, isolated};

/// How many calls run at a time.
const AT_ONCE: usize = 16;

#[cached(name = "many.row", key = "{id}", skip(desk))]
async fn row(desk: &Desk, id: u64) -> Result<u64, Down> {
    desk.load(&[id]).await?;
    if id % 10 == 9 { Err(Down) } else { Ok(id * 10) }
}

#[cached(name = "many.plain", key = (a, b))]
async fn plain(a: u8, b: u8) -> u8 {
    a + b
}

#[tokio::test]
async fn warming_never_runs_more_than_sixteen_at_once() {
    isolated(async {
        let desk = Desk::closed();
        let mut warming = Box::pin(warm(0..100, |id| row(&desk, id)));
        assert!(poll!(warming.as_mut()).is_pending());
        assert_eq!(desk.loads(), AT_ONCE);
        desk.open(1);
        assert!(poll!(warming.as_mut()).is_pending());
        assert_eq!(desk.loads(), AT_ONCE + 1, "the next begins when one has ended");
        desk.open(100);
        let warmed = warming.await;
        assert_eq!((warmed.ready, warmed.failed), (90, vec![Down; 10]));
        assert_eq!((desk.loads(), desk.most_at_once()), (100, AT_ONCE));
        assert_eq!((row::peek(98), row::peek(99)), (Some(980), None));
    })
    .await;
}

#[tokio::test]
async fn warming_counts_what_was_there_and_loads_the_rest() {
    isolated(async {
        let desk = Desk::default();
        row::put(1, 0).await.unwrap();
        let warmed = warm([1, 2, 2], |id| row(&desk, id)).await;
        assert_eq!((warmed.ready, warmed.failed.len()), (3, 0));
        assert_eq!(desk.asked(), [[2]]);
        assert_eq!(row::peek(1), Some(0), "what was there is not loaded anew");
        assert_eq!(warm([], |id| row(&desk, id)).await.ready, 0);
    })
    .await;
}

#[tokio::test]
async fn a_warming_that_is_dropped_leaves_what_it_loaded() {
    isolated(async {
        let desk = Desk::closed();
        let mut warming = Box::pin(warm(0..8, |id| row(&desk, id)));
        assert!(poll!(warming.as_mut()).is_pending());
        desk.open(3);
        assert!(poll!(warming.as_mut()).is_pending());
        drop(warming);
        assert_eq!((0..8).filter_map(row::peek).count(), 3);
        desk.open(1);
        assert_eq!(row(&desk, 7).await, Ok(70), "nobody waits for a load that has gone");
    })
    .await;
}

#[tokio::test]
async fn values_come_in_the_order_of_their_keys() {
    isolated(async {
        let desk = Desk::closed();
        let mut all = Box::pin(load_each((0..40).rev().filter(|id| id % 10 != 9), |id| row(&desk, id)));
        assert!(poll!(all.as_mut()).is_pending());
        desk.open(100);
        let expected: Vec<u64> = (0..40).rev().filter(|id| id % 10 != 9).map(|id| id * 10).collect();
        assert_eq!(all.await, Ok(expected));
        assert!(desk.most_at_once() <= AT_ONCE);
        assert_eq!(
            load_each([3, 3, 1], |id| row(&desk, id)).await,
            Ok(vec![30, 30, 10]),
            "a key may come twice"
        );
        assert_eq!(load_each([], |id| row(&desk, id)).await, Ok(Vec::new()));
        assert_eq!(load_each_infallible([(1, 2), (3, 4)], |(a, b)| plain(a, b)).await, [3, 7]);
    })
    .await;
}

#[tokio::test]
async fn the_first_error_ends_the_call_and_leaves_what_was_loaded() {
    isolated(async {
        let desk = Desk::default();
        assert_eq!(load_each([1, 9, 2], |id| row(&desk, id)).await, Err(Down));
        assert_eq!(row::peek(1), Some(10));
        assert_eq!(load_each([1, 2], |id| row(&desk, id)).await, Ok(vec![10, 20]));
    })
    .await;
}

#[tokio::test]
async fn a_call_for_many_keys_and_a_direct_one_share_a_load() {
    isolated(async {
        let desk = Desk::closed();
        let mut many = Box::pin(load_each([1, 2], |id| row(&desk, id)));
        assert!(poll!(many.as_mut()).is_pending());
        let mut one = Box::pin(row(&desk, 2));
        assert!(poll!(one.as_mut()).is_pending());
        desk.open(2);
        assert_eq!(futures_util::join!(many, one), (Ok(vec![10, 20]), Ok(20)));
        assert_eq!(desk.loads(), 2);
    })
    .await;
}
