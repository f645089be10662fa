//! One function called for many keys, so many calls at a time: to read them all, or to warm a cache up.

use std::convert::Infallible;
use std::future::{Future, poll_fn};
use std::ops::ControlFlow;
use std::pin::Pin;
use std::task::Poll;

/// How many calls run at a time.
const AT_ONCE: usize = 16;

/// What came of loading many keys before they are asked for.
///
/// ```
/// # #[derive(Debug)] struct DbError;
/// # fn example(warmed: hydracache_runtime::Warmed<DbError>) {
/// if !warmed.failed.is_empty() {
///     eprintln!("{} of the keys could not be loaded: {:?}", warmed.failed.len(), warmed.failed[0]);
/// }
/// # }
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[must_use = "it says what could not be loaded"]
#[non_exhaustive]
pub struct Warmed<E> {
    /// How many keys have a value now, those included that had one before.
    pub ready: usize,
    /// The errors of the other loads.
    pub failed: Vec<E>,
}

/// Calls a function for each key, at most 16 calls at a time, and goes on where one fails.
///
/// With a cached function it fills the cache: keys that have a value are not loaded again. The calls run in
/// the task that awaits this. A blocking function needs no help for it: call it in a loop.
///
/// ```
/// # use hydracache_runtime as hydracache;
/// # #[derive(Debug)] struct DbError;
/// # async fn get_user(id: u64) -> Result<String, DbError> { if id == 3 { Err(DbError) } else { Ok(id.to_string()) } }
/// # futures_util::future::FutureExt::now_or_never(async {
/// let warmed = hydracache::warm([1, 2, 3], |id| get_user(id)).await;
/// assert_eq!((warmed.ready, warmed.failed.len()), (2, 1));
/// # });
/// ```
pub async fn warm<K, V, E, Fut>(keys: impl IntoIterator<Item = K>, call: impl FnMut(K) -> Fut) -> Warmed<E>
where
    Fut: Future<Output = Result<V, E>>,
{
    let mut warmed = Warmed { ready: 0, failed: Vec::new() };
    let going_on: ControlFlow<()> = each(keys, call, |_, result| {
        match result {
            Ok(_) => warmed.ready += 1,
            Err(error) => warmed.failed.push(error),
        }
        ControlFlow::Continue(())
    })
    .await;
    debug_assert!(going_on.is_continue());
    warmed
}

/// Calls a function for each key, at most 16 calls at a time, and returns the values in the order of the
/// keys, or the first error.
///
/// The calls run in the task that awaits this. After an error no new call starts, and those under way are
/// dropped; what was loaded stays cached. A blocking function needs no help for it:
/// `ids.map(get_user).collect::<Result<Vec<_>, _>>()`. For a function that returns no `Result` there is
/// [`load_each_infallible`].
///
/// ```
/// # use hydracache_runtime as hydracache;
/// # #[derive(Debug, PartialEq)] struct DbError;
/// # async fn get_user(id: u64) -> Result<String, DbError> { if id == 3 { Err(DbError) } else { Ok(id.to_string()) } }
/// # futures_util::future::FutureExt::now_or_never(async {
/// let users = hydracache::load_each([2, 1], |id| get_user(id)).await;
/// assert_eq!(users, Ok(vec!["2".to_owned(), "1".to_owned()]));
/// # });
/// ```
pub async fn load_each<K, V, E, Fut>(
    keys: impl IntoIterator<Item = K>,
    call: impl FnMut(K) -> Fut,
) -> Result<Vec<V>, E>
where
    Fut: Future<Output = Result<V, E>>,
{
    let mut values = Vec::new();
    let ended = each(keys, call, |at, result| {
        // Calls end in any order, so each value goes to the position of its key.
        if values.len() <= at {
            values.resize_with(at + 1, || None);
        }
        match result {
            Ok(value) => values[at] = Some(value),
            Err(error) => return ControlFlow::Break(error),
        }
        ControlFlow::Continue(())
    });
    match ended.await {
        ControlFlow::Continue(()) => Ok(values.into_iter().flatten().collect()),
        ControlFlow::Break(error) => Err(error),
    }
}

/// As [`load_each`], for a function that returns no `Result`.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as bulk; }
/// # async fn squared(number: u64) -> u64 { number * number }
/// # futures_util::future::FutureExt::now_or_never(async {
/// assert_eq!(hydracache::bulk::load_each_infallible([3, 2], squared).await, [9, 4]);
/// # });
/// ```
pub async fn load_each_infallible<K, V, Fut>(
    keys: impl IntoIterator<Item = K>,
    mut call: impl FnMut(K) -> Fut,
) -> Vec<V>
where
    Fut: Future<Output = V>,
{
    let call = |key| {
        let value = call(key);
        async { Ok::<V, Infallible>(value.await) }
    };
    let Ok(values) = load_each(keys, call).await;
    values
}

/// Runs the calls in the task that polls this, [`AT_ONCE`] at a time. Passes each result to `ended`, with the
/// position of its key. If that breaks, the running calls are dropped.
async fn each<K, R, B, Fut: Future<Output = R>>(
    keys: impl IntoIterator<Item = K>,
    mut call: impl FnMut(K) -> Fut,
    mut ended: impl FnMut(usize, R) -> ControlFlow<B>,
) -> ControlFlow<B> {
    let mut keys = keys.into_iter().enumerate();
    let mut running: Vec<(usize, Pin<Box<Fut>>)> = Vec::with_capacity(AT_ONCE);
    poll_fn(|context| {
        loop {
            while running.len() < AT_ONCE
                && let Some((at, key)) = keys.next()
            {
                running.push((at, Box::pin(call(key))));
            }
            let mut has_any_ended = false;
            let mut next = 0;
            while let Some((at, future)) = running.get_mut(next) {
                let Poll::Ready(result) = future.as_mut().poll(context) else {
                    next += 1;
                    continue;
                };
                has_any_ended = true;
                let at = *at;
                drop(running.remove(next));
                if let ControlFlow::Break(with) = ended(at, result) {
                    return Poll::Ready(ControlFlow::Break(with));
                }
            }
            // A call that has ended makes room for the next key. The new call must be polled before this
            // returns, or nothing would wake the task for it.
            if has_any_ended {
                continue;
            }
            return if running.is_empty() { Poll::Ready(ControlFlow::Continue(())) } else { Poll::Pending };
        }
    })
    .await
}
