//! Conformance tests for implementations of [`Tier`](crate::Tier).

mod checks;

pub use checks::*;

/// Generates a module of tests that every [`Tier`](crate::Tier) must pass.
///
/// Arguments: the name of the module, and a closure that returns a new connection. All connections must reach
/// the same data. The data may be shared with other tests: each test uses names of its own.
///
/// With a third argument, `if condition`, the tests return at once if the condition is false, for example
/// without a server.
///
/// The tests poll the tier outside any async runtime, as caches do. One test also uses a tokio runtime.
///
/// ```
/// # mod hydracache { pub use {hydracache_runtime as tier, hydracache_runtime::*}; }
/// use std::sync::LazyLock;
///
/// use hydracache::testing::InMemoryTier;
///
/// static TIER: LazyLock<InMemoryTier> = LazyLock::new(InMemoryTier::new);
///
/// hydracache::tier::tier_suite!(in_memory, || TIER.clone());
/// # fn main() {}
/// ```
#[macro_export]
macro_rules! tier_suite {
    ($name:ident, $make:expr $(,)?) => {
        $crate::tier_suite! { $name, $make, if true }
    };
    ($name:ident, $make:expr, if $ready:expr) => {
        $crate::tier_suite! { @tests $name, $make, $ready;
            a_value_returns_as_it_was_stored,
            what_was_never_stored_is_missing,
            a_value_is_replaced_only_if_the_present_one_is_expected,
            one_of_many_racing_replacements_wins,
            missing_markers_are_created_and_present_ones_kept,
            callers_that_create_a_marker_agree_on_it,
            a_change_gives_each_marker_a_new_value,
            a_change_from_a_marker_notices_every_other_change,
            values_and_markers_expire,
            a_changed_marker_is_reported_to_other_connections,
            a_read_with_a_lease_follows_the_reports_of_earlier_changes,
            a_connection_is_not_told_of_its_own_changes,
            the_tier_works_inside_a_tokio_runtime,
        }
    };
    (@tests $name:ident, $make:expr, $ready:expr; $($check:ident,)*) => {
        mod $name {
            #[allow(unused_imports, clippy::wildcard_imports, reason = "the closure uses names of the surrounding module")]
            use super::*;

            fn make() -> ::std::sync::Arc<dyn $crate::Tier> {
                let make = $make;
                ::std::sync::Arc::new(make())
            }

            $(
                #[test]
                fn $check() {
                    if $ready {
                        $crate::testing::tier_suite::$check(&make);
                    }
                }
            )*
        }
    };
}

#[cfg(test)]
mod built_in {
    use std::sync::LazyLock;

    use crate::testing::InMemoryTier;

    static TIER: LazyLock<InMemoryTier> = LazyLock::new(InMemoryTier::new);

    crate::tier_suite!(in_memory, || TIER.clone());
}
