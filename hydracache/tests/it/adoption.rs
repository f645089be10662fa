//! Loads whose caller is cancelled: which of them continue, and in which runtime.

use std::rc::Rc;
use std::sync::Arc;

use futures_util::{TryFutureExt as _, poll};
use hydracache::{CacheOptions, HydraCache, Runtime, cached};

use crate::support::{Desk, isolated, settle};

#[cached(name = "adoption.owns", key = "{id}", skip(desk), adopt = true)]
async fn owns(desk: Arc<Desk>, id: u64) -> Result<u64, String> {
    desk.load(&[id]).await.map_err(|_| "down".to_owned())?;
    Ok(id)
}

#[cached(name = "adoption.plain", key = "{id}", skip(desk), adopt = true)]
async fn plain(desk: Desk, id: u64) -> Option<String> {
    desk.load(&[id]).await.ok()?;
    Some(Runtime::current().default_cache().name().to_owned())
}

#[cached(name = "adoption.borrows", key = "{id}", skip(desk), adopt = true)]
async fn borrows(desk: &Desk, id: u64) -> u64 {
    desk.load(&[id]).await.unwrap();
    id
}

#[cached(name = "adoption.declines", key = "{id}", adopt = false, skip(desk))]
async fn declines(desk: Desk, id: u64) -> u64 {
    desk.load(&[id]).await.unwrap();
    id
}

#[cached(name = "adoption.stays", key = "{id}", skip(desk), adopt = true)]
async fn stays(desk: Desk, id: u64) -> u64 {
    let kept = Rc::new(id);
    desk.load(&[id]).await.unwrap();
    *kept
}

/// Starts a load, drops the call, and lets the load continue if it can.
async fn leave(call: impl Future, desk: &Desk) {
    let mut call = Box::pin(call);
    assert!(poll!(call.as_mut()).is_pending());
    drop(call);
    settle().await;
    desk.open(1);
    settle().await;
    assert_eq!(desk.loads(), 1);
}

#[tokio::test]
async fn a_load_that_owns_its_data_continues_and_is_stored() {
    isolated(async {
        let desk = Desk::closed();
        leave(owns(Arc::new(desk.clone()), 7), &desk).await;
        assert_eq!((owns::peek(7), owns::stats().adopted), (Some(7), 1));
        let desk = Desk::closed();
        leave(owns::fetch(Arc::new(desk.clone()), 8), &desk).await;
        assert_eq!(owns::peek(8), Some(8));
        let desk = Desk::closed();
        leave(plain(desk.clone(), 7), &desk).await;
        assert_eq!(plain::peek(7).flatten().as_deref(), Some(Runtime::current().default_cache().name()));
    })
    .await;
}

#[tokio::test]
async fn a_waiter_gets_the_value_of_a_detached_load() {
    isolated(async {
        let desk = Desk::closed();
        let mut first = Box::pin(plain(desk.clone(), 7));
        assert!(poll!(first.as_mut()).is_pending());
        let mut second = Box::pin(plain(desk.clone(), 7));
        assert!(poll!(second.as_mut()).is_pending());
        drop(first);
        desk.open(1);
        assert!(second.await.is_some());
        assert_eq!((desk.loads(), plain::stats().adopted), (1, 1));
    })
    .await;
}

#[tokio::test]
async fn a_load_that_borrows_or_is_not_send_or_opted_out_ends_with_its_caller() {
    isolated(async {
        let desks = [Desk::closed(), Desk::closed(), Desk::closed()];
        leave(borrows(&desks[0], 7), &desks[0]).await;
        leave(declines(desks[1].clone(), 7), &desks[1]).await;
        leave(stays(desks[2].clone(), 7), &desks[2]).await;
        assert_eq!((borrows::peek(7), declines::peek(7), stays::peek(7)), (None, None, None));
        assert_eq!([borrows::stats(), declines::stats(), stays::stats()].map(|stats| stats.adopted), [0; 3]);
    })
    .await;
}

#[cached(name = "adoption.recursive", key = "{id}", skip(desk))]
async fn recursive(desk: Desk, id: u64) -> u64 {
    desk.load(&[id]).await.unwrap();
    if id == 0 { 0 } else { Box::pin(recursive(desk, id - 1)).await + 1 }
}

#[tokio::test]
async fn a_recursive_function_ends_with_its_caller() {
    isolated(async {
        assert_eq!(recursive(Desk::default(), 5).await, 5);
        let desk = Desk::closed();
        leave(recursive(desk.clone(), 7), &desk).await;
        assert_eq!((recursive::peek(7), recursive::stats().adopted), (None, 0));
    })
    .await;
}

#[tokio::test]
async fn by_default_a_load_ends_with_its_caller_and_a_waiter_loads_instead() {
    #[cached(skip(desk))]
    async fn usual(desk: Desk, id: u64) -> u64 {
        desk.load(&[id]).await.unwrap();
        id
    }
    isolated(async {
        let desk = Desk::closed();
        leave(usual(desk.clone(), 7), &desk).await;
        assert_eq!((usual::peek(7), usual::stats().adopted), (None, 0));

        let desk = Desk::closed();
        let [mut first, mut second] = [(); 2].map(|()| Box::pin(usual(desk.clone(), 7)));
        assert!(poll!(first.as_mut()).is_pending() && poll!(second.as_mut()).is_pending());
        drop(first);
        desk.open(1);
        assert_eq!((second.await, desk.loads()), (7, 2));
    })
    .await;
}

#[tokio::test]
async fn the_manual_api_needs_the_option_too() {
    for (options, continues) in [(CacheOptions::new(), false), (CacheOptions::new().adopt(), true)] {
        let cache = HydraCache::local().build();
        let [one, many] = [Desk::closed(), Desk::closed()];
        let load = |desk: Desk| async move { desk.load(&[7]).await.map_err(|_| "down") };
        leave(cache.get_or_load("one", options.clone(), || load(one.clone())), &one).await;
        let load_many = |_| load(many.clone()).map_ok(|()| [("many", ())]);
        leave(cache.get_many_or_load(["many"], options, load_many), &many).await;
        assert_eq!([cache.contains_key("one").await, cache.contains_key("many").await], [continues; 2]);
    }
}

#[cached]
async fn is_even(n: u64) -> bool {
    n == 0 || Box::pin(is_odd(n - 1)).await
}

#[cached]
async fn is_odd(n: u64) -> bool {
    n != 0 && Box::pin(is_even(n - 1)).await
}

#[tokio::test]
async fn a_mutual_recursion_needs_no_option() {
    assert!(isolated(is_even(6)).await);
}
