//! The public behaviour of the `hydracache` crate, one file per topic.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]
#![cfg_attr(
    not(all(feature = "audit", feature = "eviction")),
    allow(dead_code, unused_imports, reason = "only the tests of those features use some helpers")
)]

mod abandoned;
mod adoption;
mod adoption_shapes;
mod around;
mod at_commit;
#[cfg(feature = "audit")]
mod audit;
mod batching;
mod block_receiver;
mod bulk;
mod bulk_options;
mod bulk_several_rows;
mod bulk_spellings;
mod case_variants;
mod changed_targets;
mod closures;
mod commit_in_body;
mod computed_times;
mod conditional_methods;
mod configuration;
mod connections;
mod connections_of_other_versions;
#[cfg(all(feature = "jiff", feature = "time"))]
mod date_keys;
mod deadlines;
mod defaults;
mod draining;
mod draining_refreshes;
mod drawn_keys;
mod entangled;
mod entities;
mod entity_values;
mod events_of_functions;
mod extra_loads;
mod front_page;
mod hedge;
mod hidden_outages;
mod hiding;
mod inner_errors;
mod isolated;
mod key_separators;
mod key_types;
mod lag;
mod lists_in_tags;
#[cfg(feature = "sharing")]
mod loaders;
mod long_keys;
mod lookups_by_name;
mod many_keys;
mod many_rows;
mod methods;
#[cfg(feature = "sharing")]
mod moved_types;
mod moving_over;
mod name_collisions;
mod namesake_types;
mod nested;
mod number_keys;
mod one_write;
mod overtaken;
mod plain_values;
mod put_during_a_load;
#[cfg(feature = "sharing")]
mod read_back;
#[cfg(all(feature = "sharing", feature = "tower"))]
mod read_your_writes;
mod recorded_keys;
mod reference;
#[cfg(feature = "sharing")]
mod reference_cluster;
mod reference_events;
mod refresh_queue;
mod renewing;
#[cfg(all(feature = "sharing", feature = "toml"))]
mod replicas_on_a_bus;
mod reports;
mod returned_futures;
mod row_tags;
mod secret_arguments;
mod segments;
mod serialized_keys;
mod shapes;
mod shared_conditions;
mod short_lived_caches;
mod skipped_fields;
mod slow_sources;
mod spawning;
mod stale_if;
mod support;
mod tag_spellings;
mod tags_in_caches;
mod task_locals;
mod thin_path;
mod threads;
#[cfg(feature = "sharing")]
mod tier_only;
#[cfg(all(feature = "sharing", feature = "tower"))]
mod tier_service;
mod unconfirmed;
mod unnamed_types;
mod unrelated_writes;
#[cfg(feature = "sharing")]
mod unshared_values;
mod weighed_errors;
mod without_result;
mod writes;
mod zero_ttl;
