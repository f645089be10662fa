//! A function called for many keys: to read them all, and to warm up.

use std::io;
use std::sync::Arc;

use hydracache::bulk::load_each_infallible;
use hydracache::{cached, cached_impl, load_each, warm};

struct Db;

#[cached(key = "{id}", skip(trace, db))]
async fn name(db: &Db, id: u64, trace: String) -> Result<String, io::Error> {
    let _ = (db, trace);
    if id == 0 { Err(io::Error::other("none")) } else { Ok(id.to_string()) }
}

#[cached]
async fn sum(a: u8, b: u8) -> u8 {
    a + b
}

#[cached]
fn length(text: &str) -> Result<usize, io::Error> {
    Ok(text.len())
}

struct Orders(u64);

#[cached_impl(name = "many_orders")]
impl Orders {
    #[cached(receiver = skip)]
    async fn find(self: Arc<Self>, id: u64) -> Option<u64> {
        Some(self.0 + id)
    }

    #[cached(receiver = self.0)]
    async fn borrowed(&self, id: u64) -> Result<u64, io::Error> {
        Ok(self.0 + id)
    }
}

fn is_send<T: Send>(value: T) -> T {
    value
}

#[hydracache::test]
async fn runs() {
    let (db, trace) = (Db, "trace".to_owned());
    let names = is_send(load_each([3, 1, 2], |id| name(&db, id, trace.clone()))).await.unwrap();
    assert_eq!(names, ["3", "1", "2"]);
    assert!(load_each(0..9, |id| name(&db, id, String::new())).await.is_err());
    let warmed = is_send(warm(0..100, |id| name(&db, id, String::new()))).await;
    assert_eq!((warmed.ready, warmed.failed.len()), (99, 1));
    assert_eq!(name::peek(99).as_deref(), Some("99"));
    assert_eq!(load_each_infallible([(1, 2), (3, 4)], |(a, b)| sum(a, b)).await, [3, 7]);
    let lengths: Result<Vec<_>, _> = ["a", "bc"].into_iter().map(length).collect();
    assert_eq!(lengths.unwrap(), [1, 2]);
    let orders = Arc::new(Orders(7));
    assert_eq!(load_each_infallible([1, 2], |id| Arc::clone(&orders).find(id)).await, [Some(8), Some(9)]);
    assert_eq!(warm([1, 2, 3], |id| orders.borrowed(id)).await.ready, 3);
}
