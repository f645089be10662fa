//! The arguments of a `memory_only` function reach Redis only as a digest, and invalidations still pass.

use hydracache::{CacheOptions, Runtime, cached, invalidates};

use crate::support::{Shared, cache, in_redis, load, on, on_both};

#[cached(name = "account", memory_only)]
async fn account(api_key: &str) -> u64 {
    load().unwrap()
}

#[cached(name = "home")]
async fn home() -> u64 {
    account("sk_live_1").await
}

#[cached(name = "site")]
async fn site() -> u64 {
    home().await
}

/// Returns what a call inside the write sees.
#[invalidates(account("sk_live_1"))]
async fn revoke() -> u64 {
    site().await
}

async fn read<T>(process: &Runtime, call: impl Future<Output = T>) -> T {
    process.catch_up().await.unwrap();
    on(process, call).await
}

fn assert_no_secret(shared: &Shared) {
    if let [url, prefix] = &shared.place[..] {
        let stored = format!("{:?}", in_redis(url, prefix));
        assert!(stored.contains("%key:") && !stored.contains("sk_live"), "{stored}");
    }
}

#[test]
fn a_digest_invalidates_the_entry_and_its_callers_in_each_process() {
    on_both(async |shared| {
        let [loader, reader, writer] = [(); 3].map(|()| shared.process());
        read(&loader, async { [home().await, account("sk_live_2").await] }).await;
        for process in [&reader, &writer] {
            read(process, site()).await;
        }
        assert_eq!(shared.loads(), 2, "the callers are shared");
        shared.set(2);
        assert_eq!(on(&writer, revoke()).await, 2);
        for process in [&writer, &reader, &loader] {
            assert_eq!(read(process, async { [site().await, account("sk_live_1").await] }).await, [2, 2]);
        }
        if !shared.is_disk() {
            assert_eq!(read(&loader, account("sk_live_2")).await, 1, "other keys stay");
        }
        assert_no_secret(&shared);
    });
}

#[test]
fn every_write_of_the_key_ends_a_caller_that_came_from_the_tier() {
    on_both(async |shared| {
        for version in 1..=5 {
            shared.run(site()).await;
            let writer = shared.process();
            read(&writer, site()).await;
            shared.set(version + 1);
            let write = async {
                match version {
                    1 => drop(account::invalidate("sk_live_1").await),
                    2 => drop(account::expire("sk_live_1").await),
                    3 => drop(account::put("sk_live_1", 4).await),
                    4 => drop(account::refresh("sk_live_1").await),
                    _ => drop(cache().invalidate_prefix(account::key("sk_live_1")).await),
                }
            };
            on(&writer, write).await;
            assert_eq!([read(&writer, site()).await, shared.run(site()).await], [version + 1; 2]);
        }
        assert_no_secret(&shared);
    });
}

#[cached(name = "token")]
async fn token(password: &str) -> u64 {
    load().unwrap()
}

#[cached(name = "profile")]
async fn profile() -> u64 {
    token("sk_live_1").await
}

#[test]
fn invalidations_pass_between_processes_with_and_without_the_setting() {
    for pair in 0..16 {
        on_both(async |shared| {
            let settings =
                |bit: u8| if pair >> bit & 1 == 0 { "" } else { "functions.token.memory_only = true" };
            let [loader, reader, writer] = [0, 1, 2].map(|bit| shared.configured(settings(bit)));
            for process in [&loader, &reader, &writer] {
                assert_eq!(read(process, profile()).await, 1);
            }
            shared.set(2);
            on(&writer, async { token::invalidate("sk_live_1").await }).await.unwrap();
            let mut readers = [&writer, &reader, &loader];
            if pair >= 8 {
                readers.reverse();
            }
            for process in readers {
                assert_eq!(
                    read(process, async { [profile().await, token("sk_live_1").await] }).await,
                    [2, 2],
                    "{pair}"
                );
            }
        });
    }
}

#[cached(name = "report")]
async fn report() -> u64 {
    cache().get_or_insert_with("account:7", CacheOptions::new(), || async { load().unwrap() }).await.unwrap()
}

#[cached(name = "reports")]
async fn reports() -> u64 {
    report().await
}

#[test]
fn a_manual_key_that_begins_with_the_name_of_the_function_still_ends_its_callers() {
    on_both(async |shared| {
        shared.run(report()).await;
        shared.run(reports()).await;
        shared.set(2);
        assert_eq!(shared.run(reports()).await, 1);
        shared.run(async { cache().remove("account:7").await }).await.unwrap();
        assert_eq!(shared.run(reports()).await, 2);
    });
}
