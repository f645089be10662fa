//! What a write tells the other replicas on a bus, and what it keeps from them.

use std::fmt::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use hydracache::bus::{
    CacheInvalidationBus as _, CacheInvalidationReceive, CacheInvalidationReceiver, InMemoryInvalidationBus,
};
use hydracache::nested::untracked_sync;
use hydracache::settings::HydraCacheConfig;
use hydracache::testing::InMemoryTier;
use hydracache::writes::CommitList;
use hydracache::{CacheOptions, HydraCache, LocalBuilder, Runtime, cached, invalidates};

use crate::support::deliver;

#[derive(Default)]
struct Source(AtomicU64);

/// Each load returns a higher number.
fn load() -> u64 {
    Runtime::current().provided::<Source>().unwrap().0.fetch_add(1, SeqCst) + 1
}

fn replicas(cache: impl Fn() -> LocalBuilder, settings: [&str; 2]) -> [Runtime; 2] {
    let source = Arc::new(Source::default());
    settings.map(|settings| {
        let builder = Runtime::builder().cache(cache()).provide(Arc::clone(&source));
        let builder = builder.named("side", HydraCache::local().name("side").standalone().build());
        builder.config(HydraCacheConfig::from_toml(settings)).build().unwrap()
    })
}

fn on_bus(settings: [&str; 2]) -> ([Runtime; 2], Box<dyn CacheInvalidationReceiver>) {
    let bus = Arc::new(InMemoryInvalidationBus::new(1024));
    (replicas(|| HydraCache::local().shared_invalidation_bus(bus.clone()), settings), bus.subscribe())
}

/// The messages up to the first fence.
async fn sent(listener: &mut dyn CacheInvalidationReceiver) -> String {
    let mut all = String::new();
    while !all.contains("fence") {
        if let CacheInvalidationReceive::Message(message) = listener.recv().await {
            write!(all, "{:?}", message.invalidation()).unwrap();
        }
    }
    all
}

#[cached(name = "replicas.price", unless = |price| *price == 0)]
fn price(id: u64) -> u64 {
    load()
}

#[tokio::test]
async fn a_put_invalidates_the_copies_of_others_and_is_counted_apart() {
    let ([here, there], _) = on_bus(["", ""]);
    assert_eq!(there.sync_scope(|| [price(1), price(2), price(3)]), [1, 2, 3]);
    here.sync_scope(|| price::put(1, 70)).await.unwrap();
    here.sync_scope(|| price::fill(2, 80)).await.unwrap();
    here.sync_scope(|| price::fill(3, 0)).await.unwrap();
    deliver(&here, &there).await;
    assert_eq!(there.sync_scope(|| [price(1), price(2), price(3)]), [4, 2, 3]);
    assert_eq!(
        here.sync_scope(|| [price::peek(1), price::peek(2), price::peek(3)]),
        [Some(70), Some(80), None]
    );

    let (here, there) = (here.default_cache().stats(), there.default_cache().stats());
    assert_eq!((here.distributed_puts_published, here.distributed_invalidations_published), (1, 1));
    assert_eq!((there.distributed_puts_applied, there.distributed_invalidations_applied), (1, 1));
    assert_eq!(there.distributed_invalidations_received, 1);
}

#[tokio::test]
async fn the_put_of_the_manual_api_does_too() {
    let ([here, there], _) = on_bus(["", ""]);
    let read = async |value: u8| {
        there
            .default_cache()
            .get_or_insert_with("key", CacheOptions::new(), move || async move { value })
            .await
    };
    assert_eq!(read(1).await.unwrap(), 1);
    here.default_cache().put("key", 2_u8, CacheOptions::new()).await.unwrap();
    deliver(&here, &there).await;
    assert_eq!(read(3).await.unwrap(), 3);
}

/// The recipe on ETags, for a page that must be revalidated each time.
#[cached(idle = "1d")]
fn previous(url: &str) -> Option<u64> {
    None
}

#[cached(ttl = |_| Duration::ZERO, unless = |_| true)]
fn page(url: &str) -> u64 {
    let page = untracked_sync(|| previous::peek(url).flatten().or_else(|| previous::find(url).flatten()));
    let page = page.unwrap_or_else(load);
    previous::fill(url, Some(page)).fire();
    page
}

#[tokio::test]
async fn replicas_that_revalidate_a_page_download_it_once_each() {
    let tier = InMemoryTier::new();
    let on_tier =
        replicas(|| HydraCache::local().tier(tier.clone()).tier_timeout(Duration::from_mins(1)), ["", ""]);
    for all in [on_bus(["", ""]).0, on_tier] {
        for turn in 0..100 {
            let (replica, other) = (&all[turn % 2], &all[1 - turn % 2]);
            assert!(replica.sync_scope(|| page("/")) <= 2);
            replica.default_cache().drain(Duration::from_mins(1)).await.unwrap();
            deliver(replica, other).await;
        }
    }
}

#[cached(name = "replicas.account", memory_only)]
fn account(api_key: &str) -> u64 {
    load()
}

#[cached(name = "replicas.home")]
fn home(user: u8) -> u64 {
    account(&format!("sk_live_{user}"))
}

#[cached(name = "replicas.uncached_home")]
fn is_known() -> u64 {
    account::peek("sk_live_9").unwrap_or(0) + load()
}

#[invalidates(account(api_key), at = commit(list))]
fn revoke(list: &CommitList, api_key: &str) {}

#[tokio::test]
async fn a_bus_and_an_outbox_get_only_the_digest_of_a_secret_key() {
    let ([here, there], mut listener) = on_bus(["", ""]);
    assert_eq!(there.sync_scope(|| [1, 2, 3, 4, 5].map(home)), [1, 2, 3, 4, 5]);
    assert_eq!(there.sync_scope(is_known), 6);
    let list = CommitList::new();
    here.sync_scope(|| {
        account::invalidate("sk_live_1").fire();
        account::expire("sk_live_2").fire();
        account::put("sk_live_3", 0).fire();
        revoke(&list, "sk_live_4");
        revoke(&list, "sk_live_9");
    });
    let for_outbox = format!("{:?}", list.items());
    list.commit().await.unwrap();
    deliver(&here, &there).await;
    assert_eq!(there.sync_scope(|| [1, 2, 3, 4, 5].map(home)), [7, 8, 9, 10, 5]);
    assert_eq!(there.sync_scope(is_known), 11);
    for text in [for_outbox, sent(&mut *listener).await] {
        assert!(text.contains("replicas.account@0:%key:") && !text.contains("sk_live"), "{text}");
    }
}

#[tokio::test]
async fn replicas_with_and_without_the_setting_invalidate_each_other() {
    const SECRET: &str = "functions.'replicas.price'.memory_only = true";
    for settings in [[SECRET, ""], ["", SECRET], [SECRET, SECRET]] {
        let ([here, there], mut listener) = on_bus(settings);
        assert_eq!(there.sync_scope(|| price(4711)), 1);
        here.sync_scope(|| price::invalidate(4711)).fire();
        deliver(&here, &there).await;
        assert_eq!(there.sync_scope(|| price(4711)), 2);
        assert_eq!(sent(&mut *listener).await.contains("@0:4711"), settings[0].is_empty());
    }
}
