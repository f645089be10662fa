//! `stale_if` works with each option for stale values, with any error type, and on each kind of function.

#![deny(warnings)]

use std::io;

use hydracache::{cached, cached_impl};

#[cached(ttl = "5m", stale_on_error = "1h", stale_if = |error| error.kind() == io::ErrorKind::TimedOut)]
async fn aliased(id: u64) -> io::Result<u64> {
    Ok(id)
}

#[cached(ttl = "5m", refresh_ahead = "1m", stale_if = |error: &String| error.is_empty(), handle = none)]
fn without_handle(id: u64) -> Result<u64, String> {
    Ok(id)
}

#[cached(ttl = "5m", stale_on_error = "1h", stale_if = |error| *error == E::default())]
fn generic<E: Default + PartialEq>(id: u64) -> Result<u64, E> {
    Ok(id)
}

#[derive(Clone)]
struct Keys;

#[cached_impl(receiver = skip)]
impl Keys {
    const OUTAGE: u16 = 503;

    #[cached(ttl = "5m", stale_while_revalidate = "1m", stale_if = |status| *status == Self::OUTAGE)]
    async fn owner(&self, id: u64) -> Result<u64, u16> {
        Ok(id)
    }
}

#[hydracache::test]
async fn runs() {
    assert_eq!((aliased(1).await.unwrap(), without_handle(2)), (1, Ok(2)));
    assert_eq!((generic::<u8>(3), Keys.owner(4).await), (Ok(3), Ok(4)));
}
