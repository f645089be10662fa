//! An annotated function with refresh-ahead, and a manual clock.

use std::convert::Infallible;
use std::time::Duration;

use hydracache_runtime::codegen::probes::*;
use hydracache_runtime::codegen::{
    CallSite, Description, ErrorProbe, Facts, KeyBuf, LookupInWindows, Plain, Submitted, ValueFormat,
    entries, inventory,
};
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheOptions, HydraCache, RefreshOptions, Runtime};

const SECOND: Duration = Duration::from_secs(1);

static SITE: CallSite = CallSite::new(Facts {
    name: "windows",
    key: "{key}",
    arguments: &["key"],
    // Without a tokio runtime, only blocking functions refresh in the background.
    is_async: false,
    refresh: RefreshOptions::new().refresh_ahead(Duration::from_secs(2)),
    ..Facts::of(env!("CARGO_PKG_NAME"), module_path!())
});

inventory::submit!(Submitted(&SITE));

/// What a call does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Done {
    Hit,
    HitAndRefresh,
    Load,
}

/// Calls the function at each of these times, given in seconds. Its values live for ten seconds.
pub(crate) fn calls_at<const N: usize>(times: [u64; N]) -> [Done; N] {
    let clock = ManualClock::new();
    let cache = HydraCache::local().clock(clock.clone()).build();
    let runtime = Runtime::builder().cache(cache).build().expect("nothing is wrong with it");
    let mut now = 0;
    times.map(|time| {
        clock.advance(Duration::from_secs(time - now));
        now = time;
        runtime.sync_scope(call)
    })
}

fn call() -> Done {
    let write = |key: u64, text: &mut KeyBuf| {
        text.push_raw(SITE.prefix());
        text.push_segment(&key);
    };
    let error_cloner = (&&&&ErrorProbe::<Infallible>::new()).error_cloner();
    let described = Description::<Plain<u64>>::new(&SITE, ValueFormat::encodable(), error_cloner);
    match entries(described).look_in_windows(write, 1_u64) {
        LookupInWindows::Hit(_) => Done::Hit,
        LookupInWindows::HitAndRefresh(..) => Done::HitAndRefresh,
        LookupInWindows::Miss(miss) => {
            miss.run_blocking(CacheOptions::new().ttl(10 * SECOND), || 7);
            Done::Load
        }
    }
}
