//! A Redis that is healthy, but so far away that `tier_timeout` is less than three round trips.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use hydracache::prelude::*;
use hydracache::tier::{Marker, RedisTier};
use hydracache::writes::NotConfirmed;
use test_tools::proxy::delayed;
use tokio::time::timeout;

use crate::places::redis;
use crate::support::HUNG;

const ROUND_TRIP: Duration = Duration::from_millis(400);

#[cached(tags = ["distant.note:{id}"])]
async fn note(id: u64) -> u64 {
    0
}

#[cache_put(note(id))]
#[invalidates(tags = ["distant.note:{id}", "distant.note:all"], unconfirmed = "fail")]
async fn edit(id: u64) -> Result<u64, NotConfirmed> {
    Ok(1)
}

/// Whether a write was confirmed, and has stored its value.
async fn succeeds(id: u64) -> bool {
    let is_confirmed = edit(id).await.is_ok();
    drop(hydracache::drain(HUNG).await);
    is_confirmed && note::peek(id) == Some(1)
}

#[tokio::test]
async fn each_round_trip_of_a_write_with_two_attributes_has_its_own_timeout() {
    let Some(url) = redis() else { return };
    let is_far = Arc::new(AtomicBool::new(false));
    let port = delayed(&url, Duration::ZERO, {
        let is_far = Arc::clone(&is_far);
        move || if is_far.load(Ordering::SeqCst) { ROUND_TRIP / 2 } else { Duration::ZERO }
    });
    let tier = RedisTier::connect(format!("redis://127.0.0.1:{port}"));
    let cache = HydraCache::local()
        .tier(tier.prefix(format!("distant-{:?}", Marker::random())))
        .tier_timeout(ROUND_TRIP.mul_f32(2.9))
        .near_lease(HUNG);
    let test = async {
        // A write stores values only for a function that has loaded one.
        note(u64::MAX).await;
        let mut ids = 0..;
        while !succeeds(ids.next().unwrap()).await {}
        is_far.store(true, Ordering::SeqCst);
        // A busy machine may fail some attempts. With one timeout for three round trips, all of them fail.
        while !succeeds(ids.next().unwrap()).await {}
    };
    let runtime = Runtime::builder().cache(cache).build().unwrap();
    timeout(2 * HUNG, runtime.scope(test)).await.expect("no write has succeeded");
}
