//! From moka, the other hydracache, Spring Cache and FusionCache.

use std::fmt::Error;
use std::time::Duration;

use hydracache::prelude::*;
use moka::future::Cache;
use public_hydracache::HydraCache as Other;

use super::runtime;

fn run(test: impl Future<Output = Result<(), Box<dyn std::error::Error>>>) {
    let tokio = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
    tokio.block_on(runtime().scope(test)).unwrap();
}

#[derive(Debug, Clone, Copy, PartialEq)]
struct Session(u32);

#[test]
fn from_moka() {
    let (ttl, idle, key, value) = (Duration::from_secs(600), Duration::from_secs(60), "a", Session(1));
    let theirs = Cache::builder().max_capacity(100).time_to_live(ttl).time_to_idle(idle);
    let theirs: Cache<&str, Session> = theirs.support_invalidation_closures().build();
    let ours = HydraCache::local().max_capacity(100).default_ttl(ttl).time_to_idle(idle).build();
    let ours = ours.typed_memory_only::<Session>("sessions");
    let both = async || CacheResult::Ok([theirs.get(key).await, ours.get(key).await?]);
    let fill = async || {
        let options = CacheOptions::new().tag("guests");
        theirs.insert(key, value).await;
        ours.put(key, value, options).await?;
        both().await.map(|found| assert_eq!(found, [Some(value); 2]))
    };
    run(async {
        fill().await?;
        theirs.invalidate(key).await;
        ours.remove(key).await?;
        assert_eq!(both().await?, [None; 2]);

        fill().await?;
        theirs.invalidate_all();
        ours.clear().await?;
        assert_eq!(both().await?, [None; 2]);

        fill().await?;
        let is_guest = |_: &&str, session: &Session| session.0 == 1;
        theirs.invalidate_entries_if(is_guest)?;
        ours.invalidate_tag("guests").await?;
        assert_eq!(both().await?, [None; 2]);

        let (options, fail) = (CacheOptions::new(), || async { Err(Error) });
        assert!(theirs.try_get_with(key, fail()).await.is_err());
        assert!(ours.get_or_load(key, options, fail).await.is_err());
        let (options, load) = (CacheOptions::new(), || async { Session(2) });
        assert_eq!(theirs.get_with(key, load()).await, ours.get_or_insert_with(key, options, load).await?);
        assert_eq!(both().await?, [Some(Session(2)); 2]);
        Ok(())
    });
}

#[public_hydracache::cacheable(
    cache = cache, key_segments = ["user", id], tag_segments = [["user", id]], ttl_secs = 60
)]
async fn their_user(cache: &Other, id: u32, row: u32) -> Result<u32, Error> {
    Ok(row)
}

#[cached(
    cache = cache, key = "user:{id}", skip(cache, row), tags = ["user:{id}"], ttl = "60s", crate = ::hydracache
)]
async fn our_user(cache: &HydraCache, id: u32, row: u32) -> Result<u32, Error> {
    Ok(row)
}

#[test]
fn from_the_other_hydracache() {
    run(async {
        let theirs = Other::local().build();
        let ours = HydraCache::local().default_ttl(Duration::from_secs(300)).build();
        let both = async |row| [their_user(&theirs, 1, row).await.ok(), our_user(&ours, 1, row).await.ok()];
        assert_eq!([both(1).await, both(2).await], [[Some(1); 2]; 2]);
        let removed = theirs.invalidate_tag("user:1").await?;
        ours.invalidate_tag("user:1").await?;
        assert_eq!((removed, both(3).await), (1, [Some(3); 2]));

        let theirs = Other::local().max_capacity(4096).build();
        let ours = HydraCache::local().max_bytes(4096).build();
        let load = || async { Ok::<_, Error>("x".repeat(1_000)) };
        for key in ["a", "b", "c", "d", "e", "f", "g", "h"] {
            public_hydracache::cacheable_loader!(cache = theirs, key = key, load = load).await?;
            cacheable!(cache = ours, key = key, load = load, options = CacheOptions::new()).await?;
        }
        assert!((1..=4).contains(&theirs.diagnostics().await.estimated_entries));
        assert!((1..=4).contains(&ours.diagnostics().await.estimated_entries));
        Ok(())
    });
}

#[test]
fn the_other_hydracache_has_other_paths() {
    let theirs = {
        use public_hydracache as hydracache;

        #[rustfmt::skip]
        use hydracache::{CacheError, TagSet};
        Ok::<_, CacheError>(TagSet::new().tag("users").into_vec())
    };
    let ours = {
        #[rustfmt::skip]
        use hydracache::{Error, key::TagSet};
        Ok::<_, Error>(TagSet::new().tag("users").into_iter().map(|tag| tag.to_string()).collect())
    };
    assert_eq!(theirs.ok(), ours.ok());
}

#[cached(
    name = "users.get", key = "{id}", skip(row), when = id > 0, unless = |name| name.is_empty(),
    crate = ::hydracache
)]
fn user(id: u32, row: &str) -> String {
    row.to_owned()
}

#[cache_put(user(id), crate = ::hydracache)]
fn rename(id: u32, name: &str) -> String {
    name.to_owned()
}

#[invalidates(user(id), at = "after_ok", crate = ::hydracache)]
fn delete(id: u32, outcome: Result<(), Error>) -> Result<(), Error> {
    outcome
}

#[invalidates(all(user), crate = ::hydracache)]
fn import() -> Option<String> {
    user::peek(1)
}

#[test]
fn from_spring_cache() {
    runtime().sync_scope(|| {
        assert_eq!([user(0, "a"), user(0, "b")], ["a", "b"]);
        assert_eq!([user(1, ""), user(1, "a"), user(1, "b")], ["", "a", "a"]);
        rename(1, "c");
        assert!(delete(1, Err(Error)).is_err() && user(1, "d") == "c");
        assert!(delete(1, Ok(())).is_ok() && user(1, "d") == "d");
        assert_eq!(import(), None);
    });
}

/// Without an `answer` the source hangs.
#[cached(
    skip(answer), ttl = "5m", tags = ["rates"], stale_on_error = "1h", retry_after = "30s", adopt = "clone",
    soft_timeout = "100ms", load_timeout = "30s", refresh_ahead = "20%", jitter = "10%", crate = ::hydracache
)]
async fn rate(currency: &str, answer: Option<u32>) -> Result<u32, LoadError> {
    match answer {
        Some(rate) => Ok(rate),
        None => std::future::pending().await,
    }
}

#[test]
fn from_fusion_cache() {
    run(async {
        rate("USD", Some(1)).await?;
        Runtime::current().default_cache().invalidate_tag("rates").await?;
        assert_eq!(rate("USD", Some(2)).await?, 2);
        rate::expire("USD").await?;
        assert_eq!((rate("USD", None).await?, rate::stats().soft_timeouts), (2, 1));
        Ok(())
    });
}
