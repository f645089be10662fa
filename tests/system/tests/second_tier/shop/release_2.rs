//! Release 2 of a program. Each function returns the `source` of the run that has loaded it.

#[path = "attributes_2.rs"]
mod attributes;
mod node;
mod run;
mod tasks;

use hydracache::cached;

const PERCENT: u64 = 2;

#[cached(name = "rate", skip(source), version = 2)]
fn rate(source: u64) -> u64 {
    source
}

#[cached(name = "changed", skip(source))]
fn changed(source: u64) -> u64 {
    source.max(2)
}

#[cached(name = "stated", skip(source), version = 1)]
fn stated(source: u64) -> u64 {
    source.max(2)
}

#[cached(name = "formatted", skip(source))]
#[rustfmt::skip]
fn formatted(source: u64) -> u64 {
    // This line is unchanged.
    [source,].map(|one| { one.max(1) })[0]
}

#[cached(name = "lowered", skip(source), ttl = "1ms")]
fn lowered(source: u64) -> u64 {
    source
}

#[cached(name = "price", tags = ["article:{id}"], loader)]
async fn price(id: u64) -> u64 {
    2
}

#[cached(name = "tax")]
async fn tax(id: u64) -> u64 {
    2
}

#[derive(Clone)]
struct Stock(u64);

fn main() {
    run::run();
}
