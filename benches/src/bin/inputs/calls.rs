//! Misses, writes, and queries of a `DbCache`.

#![allow(unused_variables, reason = "the writes have empty bodies")]

use hydracache::{HydraCache, Runtime, cached, cached_impl, invalidates};
use hydracache_db::DbCache;

use crate::case::{Case, Side, block_on};
use crate::rows::{Row, User, install, moka, row, user};

pub(crate) const MISS: &str = "a miss in a full cache of n entries";
pub(crate) const WRITE: &str = "an empty write of one tag, beside n entries";
pub(crate) const TENANTS: &str = "the same beside n tenant caches";
pub(crate) const QUERY: &str = "a `DbCache` hit of an entity among n";

pub(crate) const CASES: &[Case] = &[
    Case::new(MISS, [1_000, 100_000], "moka", misses),
    Case::new(WRITE, [10, 5_000], "moka `invalidate`", writes),
    Case::new(TENANTS, [100, 1_000], "moka `invalidate`", tenant_writes),
    Case::new("the write of an entity beside n `DbCache`s", [1, 1_000], "moka `invalidate`", entity_writes),
    Case::new("an empty write of n tags", [10, 1_000], "moka `invalidate`", large_writes),
    Case::new(QUERY, [10, 1_000], "moka", entity_queries),
    Case::new("a `DbCache` hit with a key and a tag among n", [10, 1_000], "moka", keyed_queries),
];

#[cached(ttl = "1h", tags = ["row:{id}"])]
pub(crate) async fn by_id(id: u64) -> Row {
    row(id)
}

#[invalidates(tags = ["row:{id}"])]
pub(crate) async fn write_row(id: u64) {}

#[invalidates(tags = ["user:{id}"])]
pub(crate) async fn write_user(id: u64) {}

#[invalidates(for id in first..first + count { tags = ["row:{id}"] })]
async fn write_rows(first: u64, count: u64) {}

struct Tenant {
    cache: HydraCache,
}

#[cached_impl(receiver = skip, cache = self.cache)]
impl Tenant {
    #[cached(ttl = "1h", tags = ["row:{id}"])]
    async fn find(&self, id: u64) -> Row {
        row(id)
    }
}

/// moka's `get_with` of this many keys in turn.
fn moka_reads(entries: u64, keys: u64) -> Side {
    let cache = moka(entries);
    Side::new(2 * entries, async move |call| cache.get_with(call % keys, async { row(call) }).await)
}

/// Each call removes `keys` keys that moka does not hold.
fn moka_removals(keys: u64) -> Side {
    let cache = moka::<u64, Row>(10_000);
    Side::new(10, async move |call| {
        for id in call * keys..(call + 1) * keys {
            cache.invalidate(&id).await;
        }
    })
}

fn misses(entries: u64) -> [Side; 2] {
    install(entries);
    [Side::new(2 * entries, by_id), moka_reads(entries, u64::MAX)]
}

fn writes(entries: u64) -> [Side; 2] {
    for id in 0..entries {
        block_on(by_id(u64::MAX - id));
    }
    [Side::new(10, write_row), moka_removals(1)]
}

fn large_writes(tags: u64) -> [Side; 2] {
    [Side::new(10, async move |call| write_rows(call * tags, tags).await), moka_removals(tags)]
}

fn tenant_writes(tenants: u64) -> [Side; 2] {
    let tenant = |_| Tenant { cache: HydraCache::local().max_capacity(1_000).build() };
    for tenant in &*(0..tenants).map(tenant).collect::<Vec<_>>().leak() {
        block_on(tenant.find(u64::MAX));
    }
    writes(0)
}

fn entity_writes(namespaces: u64) -> [Side; 2] {
    for tenant in 0..namespaces {
        drop(DbCache::new(Runtime::current().default_cache().clone(), format!("tenant{tenant}")));
    }
    [Side::new(10, write_user), moka_removals(1)]
}

fn entity_queries(keys: u64) -> [Side; 2] {
    let db = DbCache::new(HydraCache::local().build(), "db");
    let ours = Side::new(3 * keys, async move |call| {
        let load = move || async move { Ok::<_, std::fmt::Error>(user(call % keys)) };
        db.for_entity::<User>(call % keys).load(load).await.expect("the query does not fail")
    });
    [ours, moka_reads(10_000, keys)]
}

fn keyed_queries(keys: u64) -> [Side; 2] {
    let db = DbCache::new(HydraCache::local().build(), "db");
    let ours = Side::new(3 * keys, async move |call| {
        let query = db.named::<Row>("rows").key(format!("row:{}", call % keys)).tag("rows");
        let load = move || async move { Ok::<_, std::fmt::Error>(row(call)) };
        query.load(load).await.expect("the query does not fail")
    });
    let cache = moka(10_000);
    let peer = async move |call| cache.get_with(format!("row:{}", call % keys), async { row(call) }).await;
    [ours, Side::new(3 * keys, peer)]
}
