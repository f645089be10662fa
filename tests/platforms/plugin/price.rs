//! What both releases of the plugin export. Only a constant differs, so only the build tells their values
//! apart.

use hydracache::{DiskTier, HydraCache, Runtime, cached};

#[cached(name = "with_tax", skip(net))]
fn with_tax(net: u32) -> u32 {
    net + net * crate::TAX_PERCENT / 100
}

/// The price that the disk tier in the current directory has for this build, or else that of `net`.
#[allow(unsafe_code, reason = "a host finds the function by its name, which no other symbol has")]
#[unsafe(no_mangle)]
extern "C" fn hydracache_plugin_price(net: u32) -> u32 {
    let cache = HydraCache::local().tier(DiskTier::open("cache"));
    let runtime = Runtime::builder().cache(cache).build().expect("the settings are valid");
    runtime.sync_scope(|| with_tax(net))
}
