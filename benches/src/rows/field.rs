//! A client that keeps its cache in a field, which is how most programs use moka.
//!
//! Each call copies the strings of its `receiver` into the key, and then hashes and compares them. A number
//! is cheaper.

use std::sync::Arc;
use std::time::Duration;

use cached::macros::concurrent_cached;
use hydracache::{HydraCache, cached_impl};

use crate::contestant::{Contestant, Expected, block_on};
use crate::number::short;
use crate::rounds::{Effort, Figures, nanos_on_two_threads, nanos_per_operation};
use crate::table::Section;
use crate::workload::{Failure, Ids, Record, SMALL_SET, key, load};

pub(crate) const TITLE: &str = "A cache in a field";
pub(crate) const HIT: &str = "a hit";
pub(crate) const CONFIGURED_HIT: &str = "a hit with a `receiver` and a `ttl` from `self`";

const CAPACITY: u16 = 10_000;
const TTL: Duration = Duration::from_secs(3600);

type Answer = Result<Arc<Record>, Failure>;

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new(TITLE);
    section.note(
        "An async method takes a string of about 25 bytes, and returns an `Arc`. Hits cycle through 1,000 keys in a \
         cache of 10,000, and each miss evicts an entry. moka has `try_get_with_by_ref`, quick_cache \
         `get_or_insert_async`, and `cached` its attribute on a free function. The `receiver` is a URL and an \
         account. In those lines, moka and `cached` have a TTL too, but no peer has a longer key.",
    );
    section.table(&["nanoseconds", "HydraCache", "moka", "`cached`", "quick_cache", "HydraCache ÷ moka"]);
    for (name, hits) in [(HIT, plain(Expected::Hit)), (CONFIGURED_HIT, configured(Expected::Hit))] {
        section.line(line(name, &nanos_per_operation(&hits, effort)));
        section.line(line(&format!("{name}, 2 threads"), &nanos_on_two_threads(&hits, effort)));
    }
    // After the hits, because the misses fill the statics of `cached`.
    section.line(line("a miss", &nanos_per_operation(&plain(Expected::Load), effort)));
    let misses = nanos_per_operation(&configured(Expected::Load), effort);
    section.line(line("a miss with a `receiver` and a `ttl` from `self`", &misses));
    section
}

fn line(name: &str, figures: &[Figures]) -> Vec<String> {
    let mut cells = vec![name.to_owned()];
    cells.extend(figures.iter().map(|cache| short(cache.median())));
    cells.push(short(figures[0].median() / figures[1].median()));
    cells
}

fn plain(expected: Expected) -> [Contestant; 4] {
    let client = Client::new();
    [
        contestant("HydraCache", expected, async move |mail| client.user(mail).await),
        of_moka(expected, moka::future::Cache::builder()),
        contestant("`cached`", expected, async |mail| peer_user(mail).await),
        of_quick_cache(expected),
    ]
}

fn configured(expected: Expected) -> [Contestant; 4] {
    let client = Client::new();
    [
        contestant("HydraCache", expected, async move |mail| client.configured_user(mail).await),
        of_moka(expected, moka::future::Cache::builder().time_to_live(TTL)),
        contestant("`cached`", expected, async |mail| peer_expiring_user(mail).await),
        of_quick_cache(expected),
    ]
}

/// For hits, this stores each key first.
fn contestant<R>(
    name: &'static str,
    expected: Expected,
    read: impl AsyncFn(&str) -> R + Send + Sync + 'static,
) -> Contestant {
    if expected == Expected::Load {
        return Contestant::awaited(name, Ids::Fresh, expected, async move |id| read(&key(id)).await);
    }
    let mails: Vec<_> = (0..SMALL_SET).map(|id| format!("customer{id:05}@example.org")).collect();
    block_on(async {
        for mail in &mails {
            read(mail).await;
        }
    });
    #[allow(clippy::cast_possible_truncation, reason = "the ids are below 1,000")]
    Contestant::awaited(name, Ids::Stored(SMALL_SET), expected, async move |id| {
        read(&mails[id as usize]).await
    })
}

#[allow(clippy::unused_async, reason = "it stands for a request")]
async fn request(mail: &str) -> Answer {
    Ok(Arc::new(load(mail.len() as u64)))
}

struct Client {
    cache: HydraCache,
    url: String,
    account: String,
    ttl: Duration,
}

impl Client {
    fn new() -> Self {
        Self {
            cache: HydraCache::local().max_capacity(CAPACITY.into()).build(),
            url: "https://api.example.org/v2".to_owned(),
            account: "back-office".to_owned(),
            ttl: TTL,
        }
    }
}

#[cached_impl(crate = ::hydracache, cache = self.cache)]
impl Client {
    #[cached(receiver = skip)]
    async fn user(&self, mail: &str) -> Result<Arc<Record>, Failure> {
        request(mail).await
    }

    #[cached(receiver = (&self.url, &self.account), ttl = self.ttl)]
    async fn configured_user(&self, mail: &str) -> Result<Arc<Record>, Failure> {
        request(mail).await
    }
}

#[concurrent_cached(max_size = 10_000, key = "String", convert = { mail.to_owned() })]
async fn peer_user(mail: &str) -> Result<Arc<Record>, Failure> {
    request(mail).await
}

#[concurrent_cached(max_size = 10_000, ttl_secs = 3600, key = "String", convert = { mail.to_owned() })]
async fn peer_expiring_user(mail: &str) -> Result<Arc<Record>, Failure> {
    request(mail).await
}

type Moka = moka::future::Cache<String, Arc<Record>>;

fn of_moka(expected: Expected, builder: moka::future::CacheBuilder<String, Arc<Record>, Moka>) -> Contestant {
    let cache = builder.max_capacity(CAPACITY.into()).build();
    contestant("moka", expected, async move |mail| cache.try_get_with_by_ref(mail, request(mail)).await)
}

fn of_quick_cache(expected: Expected) -> Contestant {
    let cache = quick_cache::sync::Cache::<String, Arc<Record>>::new(CAPACITY.into());
    contestant("quick_cache", expected, async move |mail| {
        cache.get_or_insert_async(mail, request(mail)).await
    })
}
