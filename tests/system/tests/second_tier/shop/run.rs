//! What both releases have in common. The arguments are the tier and the source.

use std::time::Duration;

use hydracache::{DiskTier, HydraCache, LocalBuilder, Runtime, cached, invalidates};
use hydracache_cluster::RedisTier;

use crate::{PERCENT, Stock, changed, formatted, lowered, rate, stated};

#[cached(name = "invoice", skip(source), version = 1)]
fn invoice(depth: u8, by_body: bool, source: u64) -> u64 {
    match depth {
        0 if by_body => changed(source),
        0 => rate(source),
        _ => invoice(depth - 1, by_body, source),
    }
}

#[cached(name = "inherits", skip(source), version = 1)]
fn inherits(source: u64) -> u64 {
    lowered(source)
}

/// Only in release 1 does the type have serde.
#[cached(name = "stock", skip(source))]
fn stock(id: u8, source: u64) -> Stock {
    Stock(source)
}

#[cached(name = "offer", skip(source))]
fn offer(source: u64) -> u64 {
    stock(1, source).0
}

/// Both releases have this body, but another constant.
#[cached(name = "with_tax", skip(source))]
fn with_tax(source: u64) -> u64 {
    source + PERCENT
}

#[cached(name = "receipt", skip(source), version = 1)]
fn receipt(source: u64) -> u64 {
    with_tax(source)
}

/// The tests have a function with this name, and stale values.
#[cached(name = "quota")]
fn quota() -> u64 {
    0
}

/// Neither release has a type for this entity.
#[invalidates(tags = ["clerk:{id}"])]
fn hire(id: u64) {}

#[invalidates(tags = ["{tag}"])]
fn hire_by_tag(tag: &str) {}

/// Most tests are about what a release may take from another one.
pub(crate) fn cache() -> LocalBuilder {
    HydraCache::local().keep_across_builds(std::env::var_os("SHOP_DEFAULTS").is_none())
}

pub(crate) fn run() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [command, name, log, seed] = &arguments[..]
        && command == "node"
    {
        return crate::node::serve(name, log, seed);
    }
    let cache = cache().tier_timeout(Duration::from_mins(1));
    let cache = match &arguments[..] {
        [folder, _] => cache.tier(DiskTier::open(folder)),
        [url, prefix, _] => cache.tier(RedisTier::connect(url.as_str()).prefix(prefix)),
        _ => panic!("name a folder, or a URL and a prefix; and then a number"),
    };
    Runtime::builder().expect_tag("clerk:{id}").cache(cache).install().expect("the settings are valid");
    let source = arguments[arguments.len() - 1].parse().expect("it is a number");
    match std::env::var("SHOP_TASKS").as_deref() {
        Ok("read") => return print!("{}", offer(source)),
        Ok("with_tax") => return print!("{}", with_tax(source)),
        Ok("find_with_tax") => return print!("{}", with_tax::find().unwrap_or(0)),
        Ok("put_with_tax") => return with_tax::put(source).fire(),
        Ok("invalidate_with_tax") => return with_tax::invalidate().fire(),
        Ok("expire_quota") => return quota::expire().fire(),
        Ok("hire") => return hire(source),
        Ok("hire_by_tag") => return hire_by_tag(&format!("clerk:{source}")),
        Ok("receipt") => return print!("{}", receipt(source)),
        Ok("write") => return stock::invalidate(1).fire(),
        Ok(tasks) => return crate::tasks::run(tasks, source),
        Err(_) => {}
    }
    let (of_version, of_body) = (invoice(3, false, source), invoice(3, true, source));
    print!(
        "{:?}",
        [
            of_version,
            of_body,
            changed(source),
            stated(source),
            formatted(source),
            lowered(source),
            inherits(source)
        ]
    );
}
