//! A function for each shape of arguments, in each cache. quick_cache and moka borrow their keys; `cached`
//! must own them.

#![allow(unused_variables, reason = "the arguments are only keys")]

use std::cell::Cell;
use std::convert::Infallible;
use std::hash::Hash;
use std::hint::black_box;
use std::sync::LazyLock;
use std::time::Duration;

use ::cached::ConcurrentCached as _;
use ::cached::macros::{concurrent_cached, once};
use hydracache::{KeySegment, cached};
use quick_cache::sync::Cache;

use super::case::{Call, LOADS, Who};
use crate::contestant::block_on;
use crate::workload::Customer;

pub(super) const CAPACITY: usize = 32_768;

static PAGE: LazyLock<String> = LazyLock::new(|| "<p>some words of a page</p>".repeat(1_850));
static IDS: LazyLock<Vec<u64>> = LazyLock::new(|| (0..1_000).map(|at| at * 7_919).collect());

thread_local! {
    /// The id of the running call, so that no loader has to parse its arguments.
    static ID: Cell<u64> = const { Cell::new(0) };
}

fn load() -> Customer {
    LOADS.set(LOADS.get() + 1);
    Customer::of(ID.get())
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, KeySegment)]
enum Order {
    Newest,
    Cheapest,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, KeySegment)]
struct Filter {
    shop: u32,
    page: u16,
    size: u16,
    order: Order,
    in_stock: bool,
}

#[allow(clippy::cast_possible_truncation, reason = "an id has 24 bits")]
impl Call<'_> {
    fn tenant(self) -> u32 {
        self.id as u32 % 512
    }

    fn page(self) -> String {
        [self.mail, &PAGE].concat()
    }

    fn filter(self) -> Filter {
        let order = if self.id & 1 == 0 { Order::Newest } else { Order::Cheapest };
        let (shop, page) = ((self.id >> 6) as u32, (self.id >> 2) as u16 % 16);
        Filter { shop, page, size: 50, order, in_stock: self.id & 2 == 0 }
    }
}

#[derive(Hash)]
struct Pair<'a>(u32, &'a str);

impl quick_cache::Equivalent<(u32, String)> for Pair<'_> {
    fn equivalent(&self, key: &(u32, String)) -> bool {
        self.0 == key.0 && self.1 == key.1
    }
}

#[cached(crate = ::hydracache, name = "back_office::shop::newest", ttl = "1h", tags = ["customers"])]
async fn newest() -> Customer {
    load()
}

#[once(ttl_secs = 3600)]
async fn peer_newest() -> Customer {
    load()
}

#[cached(crate = ::hydracache, name = "back_office::shop::by_id", ttl = "1h", tags = ["customer:{id}"])]
async fn by_id(id: u64) -> Customer {
    load()
}

#[concurrent_cached(max_size = 32768, ttl_secs = 3600)]
async fn peer_by_id(id: u64) -> Customer {
    load()
}

#[cached(crate = ::hydracache, name = "back_office::shop::by_mail", ttl = "1h", tags = ["customer:{mail}"])]
async fn by_mail(mail: &str) -> Customer {
    load()
}

#[concurrent_cached(max_size = 32768, ttl_secs = 3600, key = "String", convert = { mail.to_owned() })]
async fn peer_by_mail(mail: &str) -> Customer {
    load()
}

#[cached(crate = ::hydracache, name = "back_office::shop::in_tenant", ttl = "1h", tags = ["tenant:{tenant}"])]
async fn in_tenant(tenant: u32, mail: &str) -> Customer {
    load()
}

#[concurrent_cached(max_size = 32768, ttl_secs = 3600, key = "(u32, String)", convert = { (tenant, mail.to_owned()) })]
async fn peer_in_tenant(tenant: u32, mail: &str) -> Customer {
    load()
}

#[cached(crate = ::hydracache, name = "back_office::shop::search", ttl = "1h", tags = ["shop:{filter.shop}"])]
async fn search(filter: Filter) -> Customer {
    load()
}

#[concurrent_cached(max_size = 32768, ttl_secs = 3600)]
async fn peer_search(filter: Filter) -> Customer {
    load()
}

#[cached(crate = ::hydracache, name = "back_office::shop::of_text", ttl = "1h", tags = ["pages"])]
async fn of_text(page: String) -> Customer {
    load()
}

#[concurrent_cached(max_size = 32768, ttl_secs = 3600)]
async fn peer_of_text(page: String) -> Customer {
    load()
}

#[cached(crate = ::hydracache, name = "back_office::shop::of_bytes", ttl = "1h", tags = ["pages"])]
async fn of_bytes(page: Vec<u8>) -> Customer {
    load()
}

#[concurrent_cached(max_size = 32768, ttl_secs = 3600)]
async fn peer_of_bytes(page: Vec<u8>) -> Customer {
    load()
}

#[cached(crate = ::hydracache, name = "back_office::shop::of_ids", ttl = "1h", tags = ["customers"])]
async fn of_ids(ids: Vec<u64>) -> Customer {
    load()
}

#[concurrent_cached(max_size = 32768, ttl_secs = 3600)]
async fn peer_of_ids(ids: Vec<u64>) -> Customer {
    load()
}

type Moka<K> = moka::future::Cache<K, Customer>;

fn new_moka<K: Hash + Eq + Send + Sync + 'static>() -> Moka<K> {
    Moka::builder().max_capacity(CAPACITY as u64).time_to_live(Duration::from_secs(3600)).build()
}

/// Makes all calls in one task, and checks their results. A closure would add a future to each.
macro_rules! read_all {
    ($call:ident in $calls:ident, $read:expr) => {
        block_on(async {
            for &$call in $calls {
                ID.set($call.id);
                assert!(black_box($read).id == $call.id, "the value of another key");
            }
        })
    };
}

/// Defines a function that plays calls. After the two attributes come the keys of quick_cache and moka.
macro_rules! shape {
    ($name:ident($call:ident): $ours:ident | $peer:ident $arguments:tt, $Key:ty, $owned:expr, $borrowed:expr) => {
        pub(super) fn $name(who: Who, calls: &[Call<'_>]) {
            static QUICK: LazyLock<Cache<$Key, Customer>> = LazyLock::new(|| Cache::new(CAPACITY));
            static MOKA: LazyLock<Moka<$Key>> = LazyLock::new(new_moka);
            match who {
                Who::Ours => read_all!($call in calls, $ours $arguments.await),
                Who::Cached => read_all!($call in calls, $peer $arguments.await),
                // `get` is the fastest hit of both, but a wasted lookup before a miss.
                Who::Quick => read_all!($call in calls, {
                    if !$call.is_miss && let Some(found) = QUICK.get($borrowed) {
                        found
                    } else {
                        let load = async { Ok::<_, Infallible>(load()) };
                        let Ok(loaded) = QUICK.get_or_insert_async(&$owned, load).await;
                        loaded
                    }
                }),
                Who::Moka => read_all!($call in calls, {
                    if !$call.is_miss && let Some(found) = MOKA.get($borrowed).await {
                        found
                    } else {
                        MOKA.get_with($owned, async { load() }).await
                    }
                }),
            }
        }
    };
}

shape!(none(call): newest | peer_newest(), (), (), &());
shape!(number(call): by_id | peer_by_id(call.id), u64, call.id, &call.id);
shape!(string(call): by_mail | peer_by_mail(call.mail), String, call.mail.to_owned(), call.mail);
shape!(pair(call): in_tenant | peer_in_tenant(call.tenant(), call.mail),
    (u32, String), (call.tenant(), call.mail.to_owned()), &Pair(call.tenant(), call.mail));
shape!(of_struct(call): search | peer_search(call.filter()), Filter, call.filter(), &call.filter());
shape!(long_text(call): of_text | peer_of_text(PAGE.clone()), String, PAGE.clone(), &black_box(PAGE.clone()));
shape!(long_bytes(call): of_bytes | peer_of_bytes(PAGE.clone().into_bytes()),
    Vec<u8>, PAGE.clone().into_bytes(), &black_box(PAGE.clone().into_bytes()));
shape!(long_list(call): of_ids | peer_of_ids(IDS.clone()), Vec<u64>, IDS.clone(), &black_box(IDS.clone()));
shape!(new_text(call): of_text | peer_of_text(call.page()), String, call.page(), &call.page());

pub(super) fn put(who: Who, calls: &[Call<'_>]) {
    static QUICK: LazyLock<Cache<u64, Customer>> = LazyLock::new(|| Cache::new(CAPACITY));
    static MOKA: LazyLock<Moka<u64>> = LazyLock::new(new_moka);
    if PEER_BY_ID.get().is_none() {
        number(Who::Cached, &calls[..1]);
    }
    let peer = PEER_BY_ID.get().expect("the first call has created the cache");
    let rows = calls.iter().map(|call| {
        ID.set(call.id);
        (call.id, load())
    });
    match who {
        Who::Ours => rows.for_each(|(id, row)| by_id::put(id, row).fire()),
        Who::Cached => rows.for_each(|(id, row)| drop(peer.cache_set(id, row))),
        Who::Quick => rows.for_each(|(id, row)| QUICK.insert(id, row)),
        Who::Moka => block_on(async {
            for (id, row) in rows {
                MOKA.insert(id, row).await;
            }
        }),
    }
}
