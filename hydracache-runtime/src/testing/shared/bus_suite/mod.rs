//! Conformance tests for implementations of [`CacheInvalidationBus`](crate::CacheInvalidationBus).

mod bench;
mod checks;
mod replay;

pub use bench::Make;
pub use checks::*;
pub use replay::*;

/// Generates a module of tests that every [`CacheInvalidationBus`](crate::CacheInvalidationBus) must pass.
///
/// Arguments: the name of the module, and a closure that creates a bus. The closure receives the number of
/// messages that the bus should keep; a bus without this setting can ignore it. Several buses may share one
/// backend: each test uses a unique publisher name and ignores other messages.
///
/// With a third argument, `if condition`, the tests return at once if the condition is false, for example
/// without a server.
///
/// The tests poll the bus outside any async runtime, as caches do. One test also uses a tokio runtime.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as bus; }
/// hydracache::bus::bus_suite!(in_memory, |capacity: usize| {
///     hydracache::bus::InMemoryInvalidationBus::new(capacity)
/// });
/// # fn main() {}
/// ```
#[macro_export]
macro_rules! bus_suite {
    ($name:ident, $make:expr $(,)?) => {
        $crate::bus_suite! { $name, $make, if true }
    };
    ($name:ident, $make:expr, if $ready:expr) => {
        $crate::bus_suite! { @tests $name, $make, $ready;
            a_subscriber_receives_only_later_messages,
            a_slow_subscriber_receives_lagged,
            dropping_a_subscriber_does_not_affect_others,
            a_waiting_subscriber_is_woken,
            every_kind_of_message_arrives_unchanged,
            every_subscriber_receives_every_message,
            recv_is_cancel_safe,
            generations_are_replayed_separately,
            the_bus_works_inside_a_tokio_runtime,
            messages_of_one_publisher_are_not_reordered,
            positions_are_those_at_the_time_of_the_subscription,
            publishing_works_without_subscribers,
            replay_returns_the_complete_range_or_nothing,
            replay_returns_nothing_if_messages_are_no_longer_kept,
        }
    };
    (@tests $name:ident, $make:expr, $ready:expr; $($check:ident,)*) => {
        mod $name {
            #[allow(unused_imports, clippy::wildcard_imports, reason = "the closure uses names of the surrounding module")]
            use super::*;

            fn make(capacity: usize) -> ::std::sync::Arc<dyn $crate::CacheInvalidationBus> {
                let make = $make;
                ::std::sync::Arc::new(make(capacity))
            }

            $(
                #[test]
                fn $check() {
                    if $ready {
                        $crate::testing::bus_suite::$check(&make);
                    }
                }
            )*
        }
    };
}

#[cfg(test)]
mod built_in {
    use crate::testing::FaultyBus;
    use crate::{InMemoryFramedInvalidationBus, InMemoryInvalidationBus};

    crate::bus_suite!(in_memory, |capacity: usize| InMemoryInvalidationBus::new(capacity));
    crate::bus_suite!(framed, |capacity: usize| {
        InMemoryFramedInvalidationBus::for_cluster("orders", capacity)
    });
    crate::bus_suite!(faulty_without_faults, |capacity: usize| {
        FaultyBus::new(InMemoryInvalidationBus::new(capacity))
    });
}
