//! Writes that return a future keep its traits, and make it borrow nothing new.

use std::fmt::Debug;
use std::future::ready;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

use hydracache::{cached, invalidates};

type Boxed<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;
type Shareable<T> = Pin<Box<dyn Future<Output = T> + Send + Sync>>;

#[cached(tags = ["kiln:{id}"])]
fn heat(id: u64) -> u64 {
    id
}

#[invalidates(heat(id))]
fn keeps_auto_traits(id: u64) -> impl Future<Output = u64> {
    ready(id)
}

#[invalidates(heat(id))]
fn has_local_output(id: u64) -> impl Future<Output = Rc<u64>> + Send + Sync + 'static {
    async move { Rc::new(id) }
}

#[invalidates(heat(1))]
fn has_output_that_need_not_be_static<T: Default + Send>() -> impl Future<Output = T> + 'static {
    async { T::default() }
}

#[invalidates(heat(1))]
fn infers_its_error(text: &str) -> impl Future<Output = Result<u64, Box<dyn std::error::Error>>> + Send {
    async move { Ok(text.parse()?) }
}

#[invalidates(tags = ["kiln:{name}"])]
fn outlives_its_argument(name: &str) -> impl Future<Output = usize> + Unpin + use<> {
    ready(name.len())
}

#[invalidates(heat(id), at = "always")]
fn has_further_traits(id: u64) -> impl Future<Output = u64> + Clone + Debug {
    ready(id)
}

#[invalidates(heat(id))]
fn calls_itself(id: u64) -> Boxed<'static, u64> {
    Box::pin(async move { if id == 1 { 1 } else { calls_itself(id - 1).await } })
}

#[invalidates(heat(id))]
fn is_shareable(id: u64) -> Shareable<std::cell::Cell<u64>> {
    Box::pin(async move { id.into() })
}

#[invalidates(tags = ["kiln:{name}"])]
fn borrows_one<'a>(name: &str, kept: &'a str) -> Boxed<'a, &'a str> {
    Box::pin(ready(kept))
}

#[invalidates(heat(1), at = "always")]
fn has_two_lifetimes<'a, 'b>(work: Boxed<'a, &'b u64>) -> Boxed<'a, &'b u64> {
    work
}

#[invalidates(heat(1), at = "always")]
fn has_generic_output<Row: Default + Unpin>() -> Boxed<'static, Rc<Row>> {
    Box::pin(async { Rc::default() })
}

struct SaveResult<T>(T);

#[invalidates(heat(id))]
fn is_only_named_like_a_result(id: u64) -> impl Future<Output = SaveResult<impl Into<u64>>> {
    ready(SaveResult(id))
}

#[invalidates(heat(1))]
fn passes_on<F: Future<Output = u64>>(work: F) -> impl Future<Output = u64> {
    work
}

/// A future only for the one lifetime that its closure accepts.
struct Call<A, F>(A, F);

impl<A: Copy, F: Fn(A) -> u64> Future for Call<A, F> {
    type Output = u64;

    fn poll(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<u64> {
        Poll::Ready(self.1(self.0))
    }
}

fn in_a_task(name: String) -> impl Future<Output = u64> + Send {
    async move { passes_on(Call(name.as_str(), |name| str::len(name) as u64)).await }
}

struct Ticket {
    id: u64,
}

impl Future for Ticket {
    type Output = u64;

    fn poll(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<u64> {
        Poll::Ready(self.id)
    }
}

#[invalidates(heat(result.id), new_row, at = "always")]
fn takes_its_target_from_the_future() -> impl Future<Output = u64> {
    Ticket { id: 1 }
}

trait Repository {
    type Saving;

    fn save(&self, id: u64) -> impl Future<Output = u64> + Send;
    fn save_later(&self, id: u64) -> Self::Saving;
}

struct Layer<Failure>(fn() -> Boxed<'static, Result<u64, Failure>>);

impl<Failure> Layer<Failure> {
    #[invalidates(heat(1), at = "always")]
    fn call<'a>(&self, work: Boxed<'a, Result<u64, Failure>>) -> Boxed<'a, Result<u64, Failure>> {
        work
    }
}

impl<Failure> Repository for Layer<Failure> {
    type Saving = Boxed<'static, Result<u64, Failure>>;

    #[invalidates(heat(id))]
    fn save(&self, id: u64) -> impl Future<Output = u64> + Send {
        ready(id)
    }

    #[invalidates(heat(id), at = "always")]
    fn save_later(&self, id: u64) -> Self::Saving {
        (self.0)()
    }
}

fn has_all_traits<F: Send + Sync + Unpin + UnwindSafe + RefUnwindSafe + 'static>(future: F) -> F {
    future
}

#[hydracache::test]
async fn each_future_gives_its_value() {
    let layer = Layer::<()>(|| Box::pin(ready(Ok(1))));
    let owned = outlives_its_argument(&String::from("e"));
    let kept = borrows_one(&String::from("east"), "k");
    let values = [
        has_all_traits(keeps_auto_traits(1)).await,
        *has_local_output(1).await,
        has_output_that_need_not_be_static::<u64>().await + 1,
        infers_its_error("1").await.unwrap(),
        owned.await as u64,
        has_further_traits(1).clone().await,
        calls_itself(3).await,
        is_shareable(1).await.get(),
        kept.await.len() as u64,
        *has_two_lifetimes(Box::pin(ready(&1))).await,
        *has_generic_output::<u64>().await + 1,
        takes_its_target_from_the_future().await,
        layer.call(layer.0()).await.unwrap(),
        layer.save(1).await,
        is_only_named_like_a_result(1).await.0.into(),
        in_a_task("a".into()).await,
        layer.save_later(1).await.unwrap(),
    ];
    assert_eq!(values, [1; 17]);
}
