//! A future stays `Send` although its error is not, as it does without the attribute.

#![deny(warnings)]

use std::error::Error;

use hydracache::{cached, invalidates};

type Outcome = Result<u64, Box<dyn Error>>;

async fn source(id: u64) -> Outcome {
    tokio::task::yield_now().await;
    if id == 0 { Err("no such row".into()) } else { Ok(id) }
}

#[cached(name = "errors_that_are_not_send.read", loader)]
async fn read(id: u64) -> Outcome {
    source(id).await
}

#[cached(ttl = "5m", refresh_ahead = "1m", stale_on_error = "1h")]
async fn refreshing(name: &str) -> Result<u64, Box<dyn Error>> {
    source(name.len() as u64).await
}

#[invalidates(read(*result), new_row, at = "after_ok")]
async fn after_ok(id: u64) -> Outcome {
    source(id).await
}

#[invalidates(read(id), when = |id| *id > 1)]
async fn when(id: u64) -> Result<u64, Box<dyn Error>> {
    source(id).await
}

fn is_send<T: Send>(value: T) -> T {
    value
}

#[hydracache::test]
async fn runs() {
    assert_eq!((is_send(read(1)).await.unwrap(), is_send(refreshing("a")).await.unwrap()), (1, 1));
    assert_eq!(is_send(read::fetch(1)).await.unwrap().value, 1);
    assert_eq!(is_send(read::refresh(1)).await.unwrap(), 1);
    assert!(is_send(after_ok(0)).await.is_err() && is_send(when(1)).await.is_ok());
    assert_eq!(read::peek(1), Some(1));
    assert_eq!((is_send(after_ok(1)).await.unwrap(), read::peek(1)), (1, None));
}
