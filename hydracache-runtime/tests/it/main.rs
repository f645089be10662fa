//! Tests of the public behaviour of the runtime crate, one file per topic. Most run over all built-in
//! stores.

#![allow(clippy::unwrap_used, reason = "clippy recognises test functions, but not their helpers")]
#![cfg_attr(
    not(all(feature = "audit", feature = "eviction")),
    allow(dead_code, unused_imports, reason = "only the tests of those features use some helpers")
)]

#[macro_use]
mod support;
#[cfg(feature = "sharing")]
#[macro_use]
mod bus_support;

mod bulk;
mod bulk_cycles;
mod bulk_fences;
mod bulk_flights;
#[cfg(feature = "sharing")]
mod bus;
#[cfg(feature = "sharing")]
mod bus_and_drops;
#[cfg(feature = "sharing")]
mod bus_bursts;
#[cfg(feature = "sharing")]
mod bus_calls_that_never_return;
#[cfg(feature = "sharing")]
mod bus_faults;
#[cfg(feature = "sharing")]
mod bus_publishing;
#[cfg(feature = "sharing")]
mod bus_random;
#[cfg(feature = "sharing")]
mod bus_receiving;
#[cfg(feature = "sharing")]
mod bus_shutdown;
#[cfg(feature = "sharing")]
mod bus_stalls;
#[cfg(feature = "sharing")]
mod bus_with_a_runtime;
#[cfg(feature = "sharing")]
mod bus_with_a_stopped_clock;
#[cfg(feature = "sharing")]
mod bus_with_wrong_data;
mod byte_bounds;
#[cfg(feature = "sharing")]
mod bytes;
#[cfg(feature = "sharing")]
mod catch_up;
#[cfg(feature = "sharing")]
mod changed_types;
#[cfg(feature = "sharing")]
mod cluster;
mod coarse_clocks;
#[cfg(feature = "sharing")]
mod codecs;
#[cfg(feature = "sharing")]
mod custom_bus;
mod custom_store;
mod default_store;
mod detached_loads;
mod diagnostics;
mod drops_that_panic;
mod entry_options;
mod error_caching;
mod events_in_order;
mod events_of_evictions;
mod events_of_invalidation;
mod events_of_loads;
mod events_of_refresh;
mod events_of_writes;
mod events_views;
mod eviction;
mod fill;
mod function_versions;
mod functions;
#[cfg(feature = "sharing")]
mod hand_written_visitors;
mod hedging;
mod history;
mod history_of_loads;
#[cfg(feature = "sharing")]
mod hooked_bus;
#[cfg(feature = "sharing")]
mod hostile_bytes;
mod idle;
mod intents_and_drops;
#[cfg(feature = "sharing")]
mod invalid_bytes;
mod invalid_refresh_options;
mod invalid_settings;
mod invalidation;
mod jitter;
mod key_text;
mod listeners;
mod load_timeouts;
mod loading;
mod long_keys;
mod manual_bulk_source;
mod negative_caching;
mod never_serve_invalidated;
mod prefix;
mod reading;
mod reference;
mod refresh_ahead;
mod refresh_scene;
mod refresh_without_runtime;
mod refused_values;
mod registry;
mod rejected_values;
mod requests;
mod runtime;
#[cfg(feature = "sharing")]
mod second_tier;
mod slow_loads;
mod soft_timeouts;
mod stale_on_error;
mod stale_while_revalidate;
mod stats;
mod stats_of_functions;
mod stats_of_loads;
mod stats_under_load;
mod tag_record;
mod thread_ends;
mod time_to_live;
mod timer_thread;
mod too_long_keys;
mod typed;
mod wait_timeouts;
mod write_intents;
mod writing;
mod zero_and_max;

use test_tools::speed;
