//! The longest key with the most and longest tags.

use std::time::Duration;

use hydracache_cluster::RedisTier;
use hydracache_runtime::{CacheOptions, HydraCache, MAX_KEY_BYTES, MAX_TAG_BYTES, MAX_TAGS, Tag};

use crate::server::unique;

#[test]
fn an_entry_at_all_limits_is_shared_and_invalidated() {
    let Some(url) = crate::shared::redis() else { return };
    let (_turn, prefix) = (crate::turn(), unique());
    let process = || {
        let tier = RedisTier::connect(&url).prefix(&prefix);
        HydraCache::local().tier(tier).tier_timeout(Duration::from_secs(10)).build()
    };
    let (writer, reader) = (process(), process());
    let key = "k".repeat(MAX_KEY_BYTES);
    let page = |row: usize| format!("https://{row:x<width$}", width = MAX_TAG_BYTES - "page:https://".len());
    let options = CacheOptions::new().tags((0..MAX_TAGS).map(|row| Tag::entity("page", page(row))));
    let test = async {
        writer.put(&key, 7_u8, options).await.unwrap();
        while reader.get::<u8>(&key).await.unwrap() != Some(7) {
            tokio::task::yield_now().await;
        }
        writer.invalidate_tag(format!("page:{}", page(999))).await.unwrap();
        while reader.get::<u8>(&key).await.unwrap().is_some() {
            tokio::task::yield_now().await;
        }
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let ended = runtime.block_on(async { tokio::time::timeout(Duration::from_secs(60), test).await });
    assert!(ended.is_ok(), "{:?}", reader.tier_status());
}
