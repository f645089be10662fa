//! Stale values while the tier fails.

use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{io, thread};

use hydracache::testing::{InMemoryTier, ManualClock};
use hydracache::{HydraCache, Runtime, cached};

use crate::support::{Source, load, on, on_both, until};

#[cached(ttl = "1m", stale_on_error = "1h", soft_timeout = "50ms")]
async fn price() -> Result<u64, &'static str> {
    load()
}

#[cached(ttl = "1m", stale_on_error = "1h", memory_only)]
async fn in_memory() -> Result<u64, &'static str> {
    load()
}

#[tokio::test]
async fn a_value_that_the_tier_cannot_confirm_is_served_only_on_request() {
    for (serves, expected) in [(false, Err("the source is down")), (true, Ok(1))] {
        let (tier, clock) = (InMemoryTier::new(), ManualClock::new());
        let source = Arc::new(Source { version: 1.into(), ..Source::default() });
        let cache = HydraCache::local()
            .clock(clock.clone())
            .tier(tier.same_connection())
            .tier_timeout(Duration::from_hours(1));
        let process = Runtime::builder()
            .cache(cache.serve_unverified_stale(serves))
            .provide(source.clone())
            .build()
            .unwrap();
        on(&process, price()).await.unwrap();
        source.version.store(0, SeqCst);
        tier.freeze();
        clock.advance(Duration::from_mins(2));
        let mut call = std::pin::pin!(process.scope(price()));
        let mut waited = Duration::ZERO;
        let answer = loop {
            tokio::select! {
                biased;
                answer = &mut call => break answer,
                () = tokio::task::yield_now() => {}
            }
            clock.advance(Duration::from_millis(10));
            waited += Duration::from_millis(10);
            assert!(waited < Duration::from_secs(1), "the soft timeout does not end the wait");
        };
        assert_eq!(
            (answer, process.default_cache().stats().unverified_stale),
            (expected, u64::from(!serves))
        );
    }
}

#[tokio::test]
async fn stale_values_survive_a_new_connection_unless_they_were_invalidated() {
    for (is_invalidated, expected) in [(false, Ok(1)), (true, Err("the source is down"))] {
        let (tier, clock) = (InMemoryTier::new(), ManualClock::new());
        let source = Arc::new(Source { version: 1.into(), ..Source::default() });
        let process = |tier| {
            Runtime::builder()
                .cache(HydraCache::local().clock(clock.clone()).tier(tier))
                .provide(source.clone())
                .build()
                .unwrap()
        };
        let (reader, both) = (process(tier.same_connection()), async || [price().await, in_memory().await]);
        assert_eq!(on(&reader, both()).await, [Ok(1); 2]);
        source.version.store(0, SeqCst);
        tier.disconnect();
        if is_invalidated {
            on(&process(tier.clone()), async { (price::invalidate().await, in_memory::invalidate().await) })
                .await
                .0
                .unwrap();
        }
        clock.advance(Duration::from_mins(2));
        tier.resume();
        assert_eq!(on(&reader, both()).await, [expected; 2]);
    }
}

/// The URL of a proxy for a server, and the connections of its clients.
fn proxy(url: &str) -> (String, Arc<Mutex<Vec<TcpStream>>>) {
    let server = url.trim_start_matches("redis://").split('/').next().unwrap().to_owned();
    let (listener, clients) = (TcpListener::bind("127.0.0.1:0").unwrap(), Arc::<Mutex<Vec<_>>>::default());
    let (url, known) = (format!("redis://{}", listener.local_addr().unwrap()), Arc::clone(&clients));
    thread::spawn(move || {
        for client in listener.incoming().map(Result::unwrap) {
            let server = TcpStream::connect(&server).unwrap();
            for (from, to) in [(&client, &server), (&server, &client)] {
                let (mut from, mut to) = (from.try_clone().unwrap(), to.try_clone().unwrap());
                thread::spawn(move || io::copy(&mut from, &mut to));
            }
            known.lock().unwrap().push(client);
        }
    });
    (url, clients)
}

#[test]
fn stale_values_survive_when_redis_closes_its_connections() {
    on_both(async |mut shared| {
        if shared.is_disk() {
            return;
        }
        let (url, clients) = proxy(&shared.place[0]);
        shared.place[0] = url;
        let (process, both) = (shared.process(), async || [price().await, in_memory().await]);
        assert_eq!(on(&process, both()).await, [Ok(1); 2]);
        shared.set(0);
        for client in std::mem::take(&mut *clients.lock().unwrap()) {
            client.shutdown(Shutdown::Both).unwrap();
        }
        until(async || !clients.lock().unwrap().is_empty()).await;
        shared.advance(120);
        until(async || on(&process, both()).await == [Ok(1); 2]).await;
    });
}
