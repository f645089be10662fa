//! Whose numbers a call is part of.

use std::convert::Infallible;

use hydracache_runtime::codegen::probes::*;
use hydracache_runtime::codegen::{
    self, CallSite, Description, ErrorProbe, Facts, KeyBuf, Lookup, Plain, Submitted, ValueFormat, inventory,
};
use hydracache_runtime::{CacheChoice, CacheOptions, Eviction, HydraCache};

use crate::support::roomy;

/// A function whose cache is an expression.
static SITE: CallSite = CallSite::new(Facts {
    name: "elsewhere.get",
    cache: CacheChoice::Expression,
    ..Facts::of(env!("CARGO_PKG_NAME"), module_path!())
});

inventory::submit!(Submitted(&SITE));

async fn call(cache: &HydraCache) -> u64 {
    let error_cloner = (&&&&ErrorProbe::<Infallible>::new()).error_cloner();
    let entries =
        codegen::entries(Description::<Plain<u64>>::new(&SITE, ValueFormat::encodable(), error_cloner))
            .within(cache);
    let write_key = |(), key: &mut KeyBuf| key.push_raw("k");
    match entries.look(write_key, ()) {
        Lookup::Hit(value) => value,
        Lookup::Miss(miss) => miss.run(CacheOptions::new(), async || 1).await,
    }
}

#[tokio::test]
async fn a_call_counts_in_the_cache_that_it_uses() {
    let (used, other) = (roomy(Eviction::Clock), roomy(Eviction::Clock));
    call(&used).await;
    call(&used).await;
    call(&other).await;
    let (used, other) = (used.stats(), other.stats());
    assert_eq!((used.misses, used.loads, used.hits), (1, 1, 1), "of the cache that served both calls");
    assert_eq!((other.misses, other.loads, other.hits), (1, 1, 0), "of the cache that served one");
    assert_eq!(codegen::stats(&SITE).requests(), 3, "of the function");
}
