//! The field form of the section on moka, and the differences that it lists with their fixes.

use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;

use hydracache::prelude::*;
use moka::future::Cache;

#[derive(Debug, Clone, PartialEq)]
struct Route(u16);

async fn resolve(host: &str, port: u16) -> Result<Route, Arc<std::io::Error>> {
    tokio::task::yield_now().await;
    if host.is_empty() { Err(Arc::new(std::io::Error::other("no route"))) } else { Ok(Route(port)) }
}

struct Routes {
    cache: HydraCache, // HydraCache::local().max_capacity(100).build()
}

#[cached_impl(cache = self.cache, receiver = skip, crate = ::hydracache)]
impl Routes {
    #[cached(ttl = "10m")]
    async fn find(&self, host: &str, port: u16) -> Result<Route, Arc<std::io::Error>> {
        resolve(host, port).await
    }
}

fn run(test: impl Future<Output = CacheResult<()>>) {
    let tokio = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
    tokio.block_on(super::runtime().scope(test)).unwrap();
}

#[test]
fn the_field_form_shares_errors_and_has_a_handle() {
    let page = include_str!("../../../docs/reference/moving_over.md");
    let (_, code) = page.split_once("## From moka").unwrap().1.split_once("```rust,ignore\n").unwrap();
    let source = include_str!("from_moka.rs").replace(", crate = ::hydracache", "");
    assert!(source.contains(code.split_once("```").unwrap().0));
    run(async {
        let routes = Routes { cache: HydraCache::local().max_capacity(100).build() };
        let handle = Routes::find_cache();
        let (one, two) = tokio::join!(routes.find("", 80), routes.find("", 80));
        assert!(Arc::ptr_eq(&one.unwrap_err(), &two.unwrap_err()));
        handle.put(&routes, "a", 80, Route(1)).await?;
        assert_eq!(handle.peek(&routes, "a", 80), Some(Route(1)));
        handle.invalidate(&routes, "a", 80).await?;
        assert_eq!(routes.find("a", 80).await.unwrap(), Route(80));
        handle.clear(&routes).await?;
        assert_eq!(handle.peek(&routes, "a", 80), None);
        Ok(())
    });
}

async fn entries(cache: &HydraCache) -> u64 {
    cache.diagnostics().await.live_entries
}

#[test]
fn the_size_is_unbounded_only_on_request() {
    run(async {
        let theirs = Cache::builder().build();
        let bounded = HydraCache::local().build();
        let unbounded = HydraCache::local().max_capacity(u64::MAX).build();
        for key in 0..11_000 {
            theirs.insert(key, ()).await;
            bounded.put(key.to_string(), (), CacheOptions::new()).await?;
            unbounded.put(key.to_string(), (), CacheOptions::new()).await?;
        }
        theirs.run_pending_tasks().await;
        assert_eq!([theirs.entry_count(), entries(&unbounded).await], [11_000; 2]);
        assert!(entries(&bounded).await <= 10_000);
        Ok(())
    });
}

#[test]
fn a_value_without_serde_needs_a_weight() {
    run(async {
        let cache = HydraCache::local().max_bytes(1 << 20).build();
        let routes = cache.typed_memory_only("routes");
        for (options, stored) in [(CacheOptions::new(), 0), (CacheOptions::new().weight(8), 1)] {
            routes.get_or_insert_with("a", options, || async { Route(80) }).await?;
            assert_eq!(entries(&cache).await, stored);
        }
        Ok(())
    });
}

#[test]
fn a_none_is_stored_unless_it_is_skipped() {
    run(async {
        let theirs = Cache::<u8, u8>::new(10);
        theirs.optionally_get_with(1, async { None }).await;
        assert!(!theirs.contains_key(&1));
        for (options, stored) in [(CacheOptions::new(), 1), (CacheOptions::new().skip_none(), 0)] {
            let cache = HydraCache::local().build();
            cache
                .get_or_load_optional("a", options, || async { Ok::<Option<u8>, std::fmt::Error>(None) })
                .await?;
            assert_eq!(entries(&cache).await, stored);
        }
        Ok(())
    });
}

#[test]
fn a_value_depends_on_another_cache_unless_it_is_independent() {
    static VERSION: AtomicU32 = AtomicU32::new(0);
    run(async {
        for (options, stored) in [(CacheOptions::new(), 0), (CacheOptions::new().independent(), 1)] {
            let [settings, clients] = [(); 2].map(|()| HydraCache::local().build());
            let change = || settings.put("a", VERSION.fetch_add(1, SeqCst), CacheOptions::new());
            change().await?;
            let inner = settings.clone();
            clients.get_or_load("a", options, || async move { inner.get::<u32>("a").await }).await?;
            change().await?;
            assert_eq!(entries(&clients).await, stored);
        }
        Ok(())
    });
}
