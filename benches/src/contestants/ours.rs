//! HydraCache: `#[cached]`, `get` and `get_or_load`.

use std::sync::OnceLock;

use hydracache::audit::Audit;
use hydracache::{CacheOptions, HydraCache, Runtime, cached};

use crate::contestant::{Contestant, ContestantSpec, Expected, block_on};
use crate::workload::{Failure, HIT_CAPACITY, Ids, MISS_CAPACITY, Record, key, load, wait_once};

pub(crate) const ASYNC: &str = "`#[cached]` async, two tags";
pub(crate) const ASYNC_TTL: &str = "`#[cached]` async, two tags, ttl";
pub(crate) const BY_TEXT: &str = "`#[cached]` async, two tags, 64-byte text as argument";
pub(crate) const SYNC: &str = "`#[cached]` sync, two tags";
pub(crate) const GET: &str = "HydraCache `get`";
pub(crate) const GET_OR_LOAD: &str = "HydraCache `get_or_load`, two tags";
pub(crate) const GET_OR_LOAD_WITH: &str = "HydraCache `get_or_load_with`, two tags";

pub(crate) const HITS: &[ContestantSpec] = &[
    ContestantSpec { name: ASYNC, make: |name, entries| hit(name, entries, user) },
    ContestantSpec { name: ASYNC_TTL, make: |name, entries| hit(name, entries, user_ttl) },
    ContestantSpec { name: BY_TEXT, make: hit_by_text },
    ContestantSpec { name: SYNC, make: hit_blocking },
    ContestantSpec { name: GET, make: get },
    ContestantSpec { name: GET_OR_LOAD_WITH, make: get_or_load_with },
    ContestantSpec { name: GET_OR_LOAD, make: |name, entries| get_or_load(name, entries, Expected::Hit) },
];

pub(crate) const MISS: &str = "`#[cached]` async, two tags, a miss";

pub(crate) const MISSES: &[ContestantSpec] = &[
    ContestantSpec { name: MISS, make: |name, _| miss(name, user_miss) },
    ContestantSpec {
        name: "`#[cached]` async, two tags, ttl, a miss whose loader waits once",
        make: |name, _| miss(name, user_miss_waiting),
    },
    ContestantSpec {
        name: "`#[cached]` async, no tags, a miss",
        make: |name, _| miss(name, user_miss_untagged),
    },
    ContestantSpec {
        name: "HydraCache `get_or_load`, two tags, a miss",
        make: |name, _| get_or_load(name, 0, Expected::Load),
    },
];

/// One function in a cache that nobody watches, and in one that the actuator watches.
pub(crate) const WATCHED: [ContestantSpec; 2] = [
    ContestantSpec {
        name: "`#[cached]` async, no actuator",
        make: |name, entries| hit(name, entries, user_alone),
    },
    ContestantSpec {
        name: "`#[cached]` async, actuator in use",
        make: |name, entries| hit(name, entries, user_watched),
    },
];

/// Installs the caches of the annotated functions: a large one for hits, a small one for misses.
pub(crate) fn install() {
    static INSTALLED: OnceLock<()> = OnceLock::new();
    INSTALLED.get_or_init(|| {
        let build =
            |name: &str, capacity: usize| HydraCache::local().name(name).max_capacity(capacity as u64);
        let named = [
            ("misses", build("misses", MISS_CAPACITY).build()),
            ("audited", build("audited", HIT_CAPACITY).audit(Audit::one_in(1_000)).build()),
            ("alone", build("alone", HIT_CAPACITY).build()),
            ("watched", build("watched", HIT_CAPACITY).build()),
        ];
        let runtime = runtime_with_named(build("hits", HIT_CAPACITY).build(), &named);
        runtime.install().expect("every cache that a function names is there");
    });
}

/// A runtime of its own with this default cache.
pub(crate) fn runtime_with(cache: HydraCache) -> hydracache::RuntimeBuilder {
    runtime_with_named(cache, &[])
}

/// A runtime with this default cache and some named ones. It has the others too, because all functions need
/// theirs.
pub(crate) fn runtime_with_named(
    cache: HydraCache,
    given: &[(&str, HydraCache)],
) -> hydracache::RuntimeBuilder {
    let names =
        ["misses", "audited", "alone", "watched", "strings", "shared", "s3_fifo", "node", "recursion"];
    names.into_iter().fold(Runtime::builder().cache(cache), |runtime, name| {
        let given = given.iter().find(|(known, _)| *known == name);
        runtime.named(
            name,
            given.map_or_else(|| HydraCache::local().standalone().build(), |(_, cache)| cache.clone()),
        )
    })
}

#[cached(crate = ::hydracache, name = "users.get", key = "user:{id}", tags = ["users", "user:{id}"])]
pub(super) async fn user(id: u64) -> Result<Record, Failure> {
    Ok(load(id))
}

#[cached(crate = ::hydracache, name = "users.ttl", key = "user:{id}", tags = ["users", "user:{id}"], ttl = "1d")]
async fn user_ttl(id: u64) -> Result<Record, Failure> {
    Ok(load(id))
}

#[cached(crate = ::hydracache, name = "users.txt", key = "user:{name}", tags = ["users", "user:{name}"])]
async fn user_by_text(name: &str) -> Result<Record, Failure> {
    Ok(load(name.len() as u64))
}

#[cached(crate = ::hydracache, name = "users.syn", key = "user:{id}", tags = ["users", "user:{id}"])]
fn user_blocking(id: u64) -> Record {
    load(id)
}

#[cached(
    crate = ::hydracache, name = "users.new", key = "user:{id}", cache = "misses", tags = ["users", "user:{id}"]
)]
async fn user_miss(id: u64) -> Result<Record, Failure> {
    Ok(load(id))
}

#[cached(
    crate = ::hydracache, name = "users.end", key = "user:{id}", cache = "misses", tags = ["users", "user:{id}"],
    ttl = "1d"
)]
async fn user_miss_waiting(id: u64) -> Result<Record, Failure> {
    wait_once().await;
    Ok(load(id))
}

#[cached(crate = ::hydracache, name = "users.bar", key = "user:{id}", cache = "misses")]
async fn user_miss_untagged(id: u64) -> Result<Record, Failure> {
    Ok(load(id))
}

#[cached(
    crate = ::hydracache, name = "users.one", key = "user:{id}", cache = "alone", tags = ["users", "user:{id}"]
)]
async fn user_alone(id: u64) -> Result<Record, Failure> {
    Ok(load(id))
}

#[cached(
    crate = ::hydracache, name = "users.two", key = "user:{id}", cache = "watched", tags = ["users", "user:{id}"]
)]
async fn user_watched(id: u64) -> Result<Record, Failure> {
    Ok(load(id))
}

/// The key that `#[cached]` writes, for the test that all contestants use the same key.
#[cfg(test)]
pub(crate) fn user_key(id: u64) -> String {
    user::key(id).as_str().to_owned()
}

pub(super) fn hit(
    name: &'static str,
    entries: u64,
    call: impl AsyncFn(u64) -> Result<Record, Failure> + Send + Sync + 'static,
) -> Contestant {
    install();
    block_on(async {
        for id in 0..entries {
            call(id).await.expect("the loader does not fail");
        }
    });
    Contestant::awaited(name, Ids::Stored(entries), Expected::Hit, call)
}

fn hit_by_text(name: &'static str, entries: u64) -> Contestant {
    install();
    let texts: Vec<String> = (0..entries).map(|id| format!("{id:064}")).collect();
    block_on(async {
        for text in &texts {
            user_by_text(text).await.expect("the loader does not fail");
        }
    });
    Contestant::awaited(name, Ids::Stored(entries), Expected::Hit, async move |id| {
        user_by_text(&texts[usize::try_from(id).expect("there are as many texts as entries")]).await
    })
}

fn hit_blocking(name: &'static str, entries: u64) -> Contestant {
    install();
    for id in 0..entries {
        user_blocking(id);
    }
    Contestant::blocking(name, Ids::Stored(entries), Expected::Hit, user_blocking)
}

pub(super) fn miss(
    name: &'static str,
    call: impl AsyncFn(u64) -> Result<Record, Failure> + Send + Sync + 'static,
) -> Contestant {
    install();
    Contestant::awaited(name, Ids::Fresh, Expected::Load, call)
}

fn tagged(id: u64) -> CacheOptions {
    CacheOptions::new().tag("users").tag(format!("user:{id}"))
}

fn filled(entries: u64) -> HydraCache {
    let cache = HydraCache::local().max_capacity(HIT_CAPACITY as u64).build();
    for id in 0..entries {
        cache.put(key(id), Record::of(id), tagged(id)).local().expect("a small value is stored");
    }
    cache
}

fn get(name: &'static str, entries: u64) -> Contestant {
    let cache = filled(entries);
    Contestant::awaited(name, Ids::Stored(entries), Expected::Hit, async move |id| {
        let found: Option<Record> = cache.get(key(id)).await.expect("it can be read");
        found.expect("it was stored")
    })
}

fn get_or_load(name: &'static str, entries: u64, expected: Expected) -> Contestant {
    let (cache, ids) = match expected {
        Expected::Hit => (filled(entries), Ids::Stored(entries)),
        Expected::Load => (HydraCache::local().max_capacity(MISS_CAPACITY as u64).build(), Ids::Fresh),
    };
    Contestant::awaited(name, ids, expected, async move |id| {
        let loader = move || async move { Ok::<_, Failure>(load(id)) };
        cache.get_or_load::<Record, _, _, _>(key(id), tagged(id), loader).await.expect("it can be read")
    })
}

fn get_or_load_with(name: &'static str, entries: u64) -> Contestant {
    let cache = filled(entries);
    Contestant::awaited(name, Ids::Stored(entries), Expected::Hit, async move |id| {
        let loader = move || async move { Ok::<_, Failure>(load(id)) };
        cache.get_or_load_with(key(id), || tagged(id), loader).await.expect("it can be read")
    })
}
