//! What one follower may do to a second tier that others use.

use std::sync::atomic::{AtomicU32, Ordering};

use hydracache::testing::InMemoryTier;

use super::*;

async fn fleet() -> Option<Fleet> {
    Fleet::new(Reading::Feed, Sharing::Tier).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_write_while_no_replica_runs_ends_that_value_only() {
    let Some(fleet) = fleet().await else { return };
    let old = fleet.replica().await;
    fleet.warm(&old).await;
    old.stop().await;
    fleet.write(1, 1).await;
    let new = fleet.replica().await;
    assert_eq!((fleet.read(&new, 1).await, fleet.warm(&new).await), (1, 0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_tier_is_emptied_once_if_nobody_knows_what_was_written() {
    let rewrite = "alter table stock alter amount type integer using amount + 1";
    for (sql, trims) in [("update stock set amount = 1 where id = 1", true), (rewrite, false)] {
        let Some(fleet) = fleet().await else { return };
        let old = fleet.replica().await;
        fleet.warm(&old).await;
        old.stop().await;
        run(&fleet.database.pool, sql).await;
        if trims {
            let trim = async || outbox::trim(&fleet.database.pool, Duration::ZERO).await.unwrap() > 0;
            until("the row is deleted", trim).await;
        }
        let new = fleet.replica().await;
        assert_eq!((fleet.read(&new, 1).await, fleet.warm(&new).await), (1, 99), "{sql}");
        assert_eq!(fleet.warm(&fleet.replica().await).await, 0, "{sql}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn four_followers_end_a_shared_value_once() {
    let Some(fleet) = fleet().await else { return };
    let mut replicas = Vec::new();
    for _ in 0..4 {
        replicas.push(fleet.replica().await);
    }
    let changes =
        || replicas.iter().map(|one| one.cache().stats().distributed_invalidations_published).sum::<u64>();
    let mut counts = Vec::new();
    // First as a single follower does it, then all at once.
    let alone = Fleet::new(Reading::Feed, Sharing::Tier).await.unwrap();
    let single = [alone.replica().await];
    let before = single[0].cache().stats().distributed_invalidations_published;
    alone.write(1, 1).await;
    alone.assert_seen(&single, 1, 1).await;
    let of_one = single[0].cache().stats().distributed_invalidations_published - before;
    for amount in 1..=20 {
        let before = changes();
        fleet.write(1, amount).await;
        fleet.assert_seen(&replicas, 1, amount).await;
        counts.push(changes() - before);
    }
    assert_eq!(counts, [of_one; 20]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_cannot_reach_the_database_distrusts_only_itself() {
    let Some(fleet) = fleet().await else { return };
    let (Database { name, pool, .. }, healthy) = (&*fleet.database, [fleet.replica().await]);
    run(pool, &format!("create role {name} login superuser")).await;
    let (own, cache) =
        (PgPool::connect_lazy_with((*pool.connect_options()).clone().username(name)), fleet.cache().await);
    let feed = postgres::change_feed(own)
        .max_lag(Duration::from_secs(2))
        .apply_to_cache(&cache)
        .start()
        .await
        .unwrap();
    let sick = [Replica { runtime: Runtime::builder().cache(cache).build().unwrap(), follower: Some(feed) }];
    let status = || sick[0].follower.as_ref().unwrap().status();
    fleet.warm(&healthy[0]).await;
    assert_eq!(fleet.warm(&sick[0]).await, 0);

    run(pool, &format!("alter role {name} nologin")).await;
    run(pool, &format!("select pg_terminate_backend(pid) from pg_stat_activity where usename = '{name}'"))
        .await;
    until("it lags", async || status().lagged > 1).await;
    assert_eq!(fleet.warm(&healthy[0]).await, 0);
    assert!(!sick[0].cache().tier_status().unwrap().available);
    fleet.write(1, 1).await;
    fleet.assert_seen(&healthy, 1, 1).await;

    run(pool, &format!("alter role {name} login")).await;
    until("it catches up", async || status().connected).await;
    fleet.assert_seen(&sick, 1, 1).await;
    assert_eq!((fleet.warm(&healthy[0]).await, fleet.warm(&sick[0]).await), (0, 0));
}

/// The tier is in memory here, because its connection must fail at an exact moment.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rows_that_were_read_without_the_tier_are_applied_to_it_before_it_is_used() {
    let Some(fleet) = fleet().await else { return };
    let tier = InMemoryTier::new();
    let cache = HydraCache::local().tier(tier.same_connection()).build();
    let replica = [fleet.replica_with(cache, &fleet.database.pool).await];
    fleet.warm(&replica[0]).await;
    tier.disconnect();
    fleet.write(1, 1).await;
    fleet.assert_seen(&replica, 1, 1).await;
    tier.resume();
    until("it joins", async || replica[0].cache().tier_status().unwrap().available).await;
    let other = Runtime::builder().cache(HydraCache::local().tier(tier.clone())).build().unwrap();
    let other = Replica { runtime: other, follower: None };
    assert_eq!((fleet.read(&other, 1).await, fleet.warm(&other).await), (1, 0));
}

/// Writers, readers and restarts at once. A follower that has caught up must return what was committed
/// before.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_read_is_stale_while_replicas_come_and_go() {
    let Some(fleet) = fleet().await else { return };
    let (committed, checks) = ([(); 3].map(|()| AtomicU32::new(0)), AtomicU32::new(0));
    let is_running = || checks.load(Ordering::SeqCst) < 120;
    let writer = async |id: i32, committed: &AtomicU32| {
        // A debug build could not keep up with more.
        let mut pace = tokio::time::interval(Duration::from_millis(20));
        while is_running() {
            pace.tick().await;
            let amount = committed.load(Ordering::SeqCst) + 1;
            fleet.write(id, amount.cast_signed()).await;
            committed.store(amount, Ordering::SeqCst);
        }
    };
    let reader = async |lifetime: u32| {
        while is_running() {
            let replica = fleet.replica().await;
            for _ in 0..lifetime {
                let least = committed.each_ref().map(|amount| amount.load(Ordering::SeqCst));
                replica.follower.as_ref().unwrap().caught_up().await.unwrap();
                for (id, least) in (1..).zip(least) {
                    assert!(
                        fleet.read(&replica, id).await >= least.cast_signed(),
                        "row {id} is older than {least}"
                    );
                }
                checks.fetch_add(1, Ordering::SeqCst);
            }
            replica.stop().await;
        }
    };
    let writers =
        async { tokio::join!(writer(1, &committed[0]), writer(2, &committed[1]), writer(3, &committed[2])) };
    tokio::join!(writers, reader(1), reader(5), reader(20));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_writes_of_one_row_in_a_transaction_reach_the_tier_like_one() {
    let Some(fleet) = fleet().await else { return };
    let replica = [fleet.replica().await];
    let sent_for = async |writes: usize, amount: i32| {
        let before = replica[0].cache().stats().distributed_invalidations_published;
        run(
            &fleet.database.pool,
            &format!("update stock set amount = {amount} where id = 1;").repeat(writes),
        )
        .await;
        fleet.assert_seen(&replica, 1, amount).await;
        replica[0].cache().stats().distributed_invalidations_published - before
    };
    assert_eq!(sent_for(1, 1).await, sent_for(100, 2).await);
}
