//! A Redis that is healthy, but so far away that `tier_timeout` is less than three round trips.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use hydracache::prelude::*;
use hydracache::tier::{Marker, RedisTier};
use hydracache::writes::NotConfirmed;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until, timeout};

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

async fn pass_on(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, is_far: Arc<AtomicBool>) {
    let (send, mut on_the_way) = mpsc::unbounded_channel::<(Instant, Vec<u8>)>();
    tokio::spawn(async move {
        while let Some((due, bytes)) = on_the_way.recv().await {
            sleep_until(due).await;
            drop(to.write_all(&bytes).await);
        }
    });
    let mut bytes = vec![0; 4096];
    while let Ok(length @ 1..) = from.read(&mut bytes).await {
        let delay = if is_far.load(Ordering::SeqCst) { ROUND_TRIP / 2 } else { Duration::ZERO };
        drop(send.send((Instant::now() + delay, bytes[..length].to_vec())));
    }
}

async fn proxy(listener: TcpListener, server: String, is_far: Arc<AtomicBool>) {
    while let Ok((client, _)) = listener.accept().await {
        let server = TcpStream::connect(&server).await.unwrap();
        let [client, server] = [client, server].map(|side| {
            side.set_nodelay(true).unwrap();
            side.into_split()
        });
        tokio::spawn(pass_on(client.0, server.1, Arc::clone(&is_far)));
        tokio::spawn(pass_on(server.0, client.1, Arc::clone(&is_far)));
    }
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
    let server = url.trim_start_matches("redis://").split('/').next().unwrap().to_owned();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let tier = RedisTier::connect(format!("redis://{}", listener.local_addr().unwrap()));
    let is_far = Arc::new(AtomicBool::new(false));
    tokio::spawn(proxy(listener, server, Arc::clone(&is_far)));
    let cache = HydraCache::local()
        .tier(tier.prefix(format!("distant-{:?}", Marker::random())))
        .tier_timeout(ROUND_TRIP.mul_f32(2.9))
        .near_lease(HUNG);
    let test = async {
        let mut ids = 0..;
        while !succeeds(ids.next().unwrap()).await {}
        is_far.store(true, Ordering::SeqCst);
        // A busy machine may fail some attempts. With one timeout for three round trips, all of them fail.
        while !succeeds(ids.next().unwrap()).await {}
    };
    let runtime = Runtime::builder().cache(cache).build().unwrap();
    timeout(2 * HUNG, runtime.scope(test)).await.expect("no write has succeeded");
}
