//! Functions with the same name and module.

use std::time::Duration;

#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::{HydraCache, Runtime, Source, cached};

use crate::support::{isolated_sync, runtime_over};

macro_rules! times {
    ($factor:literal $(, $option:meta)?) => {{
        #[cached($($option)?)]
        fn load(number: u32) -> u32 {
            number * $factor
        }
        (|number| load::fetch(number), |number| load::invalidate(number).fire())
    }};
}

#[cfg(feature = "sharing")]
pub(crate) fn process(tier: &InMemoryTier) -> Runtime {
    runtime_over(HydraCache::local().tier(tier.clone()).tier_timeout(Duration::from_secs(60)).build())
}

#[cfg(feature = "sharing")]
#[test]
fn helpers_of_different_functions_share_their_values_only_with_other_processes() {
    fn double() -> hydracache::Cached<u32> {
        times!(2).0(1)
    }
    fn triple() -> hydracache::Cached<u32> {
        times!(3).0(1)
    }
    let tier = InMemoryTier::new();
    for (process, source) in &[(process(&tier), Source::Loaded), (process(&tier), Source::Tier)] {
        let both = process.sync_scope(|| [double(), triple()]);
        assert_eq!(both.map(|found| (found.value, found.source)), [(2, *source), (3, *source)]);
    }
}

#[cfg(feature = "sharing")]
#[test]
fn functions_that_nothing_tells_apart_keep_their_values_in_memory() {
    let (double, triple) = (times!(2).0, times!(3).0);
    let tier = InMemoryTier::new();
    for process in &[process(&tier), process(&tier)] {
        let both = process.sync_scope(|| [double(1), triple(1)]);
        assert_eq!(both.map(|found| (found.value, found.source)), [(2, Source::Loaded), (3, Source::Loaded)]);
    }
}

#[test]
fn they_are_invalidated_together_also_with_a_name() {
    let ((double, invalidate), (triple, _)) = (times!(2, name = "times"), times!(3, name = "times"));
    isolated_sync(|| {
        assert_eq!((double(1).value, triple(1).value, triple(1).source), (2, 3, Source::Hit));
        invalidate(1);
        assert_eq!((double(1).source, triple(1).source), (Source::Loaded, Source::Loaded));
    });
}
