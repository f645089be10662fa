//! Followers, which apply the rows in their own process.

use std::time::Duration;

use hydracache_db::outbox::{FollowerHandle, OutboxFollower};
use hydracache_db::{DbCache, DbErrorKind};
use hydracache_runtime::{AtCommit, CacheInvalidation, CacheOptions, HydraCache};
use sqlx::Pool;
use sqlx::pool::PoolOptions;
use test_tools::wait::until;

use crate::outbox::{Statements, cache, commit, follow, following, is_cached, process, trim};

pub(crate) async fn a_commit_invalidates_in_another_process<DB: Statements>(pool: Pool<DB>) {
    let (writer, reader) = (process(), process());
    cache(&reader, "before").await;
    let follower = follow(following(&pool, &reader)).await;
    assert!(!is_cached(&reader, "before").await, "entries from before the start may be stale");
    cache(&reader, "a").await;
    cache(&reader, "b").await;
    commit(&pool, &writer, "a").await;
    follower.caught_up().await.unwrap();
    assert!(!is_cached(&reader, "a").await);
    assert!(is_cached(&reader, "b").await);
    cache(&reader, "a").await;
    follower.caught_up().await.unwrap();
    assert!(is_cached(&reader, "a").await, "each row is applied only once");
    assert_eq!(follower.status().applied, 1);
}

pub(crate) async fn an_invalidation_outside_of_a_transaction_reaches_another_process<DB: Statements>(
    pool: Pool<DB>,
) where
    for<'p> &'p Pool<DB>: hydracache_db::BeginTransaction,
{
    let (writer, reader) = (process().with_outbox_on(&pool), process());
    let follower = follow(following(&pool, &reader)).await;
    for way in 0..4 {
        cache(&reader, "user:1").await;
        match way {
            0 => drop(writer.invalidate_key("user:1").await.unwrap()),
            1 => writer.invalidate_entity_named("user", 1).await.unwrap(),
            2 => writer.invalidate_tags(["other", "user:1"]).await.unwrap(),
            _ => writer.clear().await.unwrap(),
        }
        follower.caught_up().await.unwrap();
        assert!(!is_cached(&reader, "user:1").await, "invalidation {way}");
    }
    DB::run(&pool, "drop table hydracache_outbox").await;
    let error = writer.invalidate_tag("user:1").await.unwrap_err();
    assert_eq!(error.kind(), hydracache_runtime::ErrorKind::NotConfirmed);
    assert!(error.to_string().contains("invalidate again"), "{error}");
}

pub(crate) async fn a_stopped_follower_leaves_nothing_that_may_become_stale<DB: Statements>(pool: Pool<DB>) {
    let reader = process();
    let follower = follow(following(&pool, &reader)).await;
    cache(&reader, "a").await;
    follower.stop().await;
    assert!(!is_cached(&reader, "a").await);
    cache(&reader, "a").await;
    assert!(is_cached(&reader, "a").await, "the cache still answers");
}

pub(crate) async fn invalidations_of_annotated_functions_reach_another_process<DB: Statements>(
    pool: Pool<DB>,
) {
    let (writer, reader) = (process(), process());
    let follower = follow(following(&pool, &reader)).await;
    reader.cache().put("users.get@0:42", 1, CacheOptions::new()).await.unwrap();
    let tx = DB::begin(&pool, &writer).await;
    tx.commit_list().add(writer.cache(), CacheInvalidation::Key("users.get@0:42".to_owned()));
    DB::commit(tx).await.unwrap();
    follower.caught_up().await.unwrap();
    assert!(!reader.cache().contains_key("users.get@0:42").await);
}

/// Transactions that commit in another order than they have started.
pub(crate) async fn no_row_is_missed_in_any_commit_order<DB: Statements>(pool: Pool<DB>) {
    let (writer, reader) = (process(), process());
    let follower = follow(following(&pool, &reader)).await;
    let tags: Vec<String> = (0..40).map(|at| format!("tag {at}")).collect();
    for tag in &tags {
        cache(&reader, tag).await;
    }
    let writers = tags.iter().map(|tag| {
        let (pool, writer, tag) = (pool.clone(), writer.clone(), tag.clone());
        tokio::spawn(async move { commit(&pool, &writer, &tag).await })
    });
    let writers: Vec<_> = writers.collect();
    for writer in writers {
        writer.await.unwrap();
        follower.caught_up().await.unwrap();
    }
    for tag in &tags {
        assert!(!is_cached(&reader, tag).await, "{tag}");
    }
    assert_eq!(follower.status().applied, 40);
}

pub(crate) async fn rows_that_are_trimmed_unread_invalidate_everything<DB: Statements>(pool: Pool<DB>) {
    let (writer, reader) = (process(), process());
    let follower = follow(following(&pool, &reader)).await;
    cache(&reader, "a").await;
    cache(&reader, "b").await;
    commit(&pool, &writer, "a").await;
    assert_eq!(trim(&pool).await, 1);
    follower.caught_up().await.unwrap();
    assert!(!is_cached(&reader, "a").await);
    assert!(!is_cached(&reader, "b").await, "the unread row may have concerned everything");
    let status = follower.status();
    assert_eq!(status.trimmed, 1);
    assert_eq!(status.last_error.map(|error| error.kind()), Some(DbErrorKind::OutboxTrimmed));
    // This happens only once, and not for rows that were read before.
    cache(&reader, "b").await;
    commit(&pool, &writer, "a").await;
    follower.caught_up().await.unwrap();
    assert_eq!(trim(&pool).await, 1);
    follower.caught_up().await.unwrap();
    follower.caught_up().await.unwrap();
    // In PostgreSQL, an older transaction of another test can cause an extra invalidation.
    assert!(is_cached(&reader, "b").await || DB::NAME == "PostgreSQL");
}

pub(crate) async fn a_row_of_an_unknown_kind_invalidates_everything<DB: Statements>(pool: Pool<DB>) {
    let reader = process();
    let follower = follow(following(&pool, &reader)).await;
    cache(&reader, "a").await;
    commit(&pool, &process(), "b").await;
    DB::run(&pool, "update hydracache_outbox set kind = 'order placed'").await;
    follower.caught_up().await.unwrap();
    assert!(!is_cached(&reader, "a").await, "a later version may have written it");
    let status = follower.status();
    assert_eq!((status.applied, status.unknown), (0, 1));
    let error = status.last_error.unwrap();
    assert_eq!(error.kind(), DbErrorKind::UnknownOutboxRow);
    assert!(error.to_string().contains("order placed"), "{error}");
}

pub(crate) async fn a_row_is_applied_to_the_cache_that_it_names<DB: Statements>(pool: Pool<DB>) {
    let (reader, named) = (process(), HydraCache::local().name("other").build());
    let follower = follow(following(&pool, &reader).apply_to_cache(&named)).await;
    cache(&reader, "a").await;
    let other = DbCache::new(HydraCache::local().name("other").build(), "db").with_outbox();
    commit(&pool, &other, "a").await;
    follower.caught_up().await.unwrap();
    assert!(is_cached(&reader, "a").await);
    // No cache here has this name. Other processes may use another name for the same cache.
    let unknown = DbCache::new(HydraCache::local().name("unknown").build(), "db").with_outbox();
    commit(&pool, &unknown, "a").await;
    follower.caught_up().await.unwrap();
    assert!(!is_cached(&reader, "a").await);
    let error = OutboxFollower::new(pool).start().await.map(FollowerHandle::stop).err().unwrap();
    assert!(error.to_string().contains("apply_to(&users)"), "{error}");
}

pub(crate) async fn the_caches_are_invalidated_when_the_outbox_is_unreachable_for_too_long<DB: Statements>(
    pool: Pool<DB>,
) {
    let reader = process();
    // Without a lag, each statement has only 100 ms. A busy machine can take longer to open the connection.
    let mut started = None;
    until("the follower starts", async || {
        started = following(&pool, &reader).max_lag(Duration::ZERO).start().await.ok();
        started.is_some()
    })
    .await;
    let follower = started.unwrap();
    until("it has read the outbox", async || follower.caught_up().await.is_ok()).await;
    cache(&reader, "a").await;
    pool.close().await;
    let error = follower.caught_up().await.unwrap_err();
    assert_eq!((error.kind(), error.operation()), (DbErrorKind::Outbox, "read_outbox"));
    assert!(!is_cached(&reader, "a").await);
    let status = follower.status();
    assert!(!status.connected && status.failures > 0 && status.lagged > 0, "{status:?}");
}

pub(crate) async fn starting_a_follower_invalidates_all_caches<DB: Statements>(pool: Pool<DB>) {
    let (reader, beside) = (process(), HydraCache::local().name("beside").build());
    for cache in [reader.cache(), &beside] {
        cache.put("users.get@0:42", 1, CacheOptions::new()).await.unwrap();
    }
    let _follower = following(&pool, &reader).apply_to_cache(&beside).start().await.unwrap();
    for cache in [reader.cache(), &beside] {
        assert!(!cache.contains_key("users.get@0:42").await, "entries from before the start may be stale");
    }
}

pub(crate) async fn a_follower_does_not_use_the_connections_of_the_program<DB: Statements>(pool: Pool<DB>) {
    let options = PoolOptions::new().max_connections(1);
    let narrow: Pool<DB> = options.connect_with((*pool.connect_options()).clone()).await.unwrap();
    let reader = process();
    let follower = follow(following(&narrow, &reader)).await;
    cache(&reader, "a").await;
    cache(&reader, "b").await;
    let _held = narrow.acquire().await.unwrap();
    commit(&pool, &process(), "a").await;
    follower.caught_up().await.unwrap();
    assert!(!is_cached(&reader, "a").await && is_cached(&reader, "b").await);
}

/// MySQL has short columns, and PostgreSQL refuses a string with a NUL.
pub(crate) async fn no_text_rolls_back_a_transaction<DB: Statements>(pool: Pool<DB>) {
    let (reader, writer) =
        (process(), DbCache::new(HydraCache::local().name("c".repeat(300)).build(), "db").with_outbox());
    let follower = follow(following(&pool, &reader)).await;
    commit(&pool, &writer, &"é".repeat(5_000)).await;
    for tag in ["a", "a\0b", "🙂", &"é".repeat(hydracache_runtime::MAX_TAG_BYTES / 2)] {
        cache(&reader, tag).await;
        assert!(is_cached(&reader, tag).await);
        commit(&pool, &writer, tag).await;
        follower.caught_up().await.unwrap();
        assert!(!is_cached(&reader, tag).await, "{tag}");
    }
}
