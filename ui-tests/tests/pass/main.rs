//! Every form that the attributes accept. Each module must compile, and its test must pass.
//!
//! All modules are linked into one program, so each `name` may occur only once. Tests have caches of their
//! own: use `#[hydracache::test]`, or [`isolated`] without `async`.

#![allow(dead_code, reason = "most functions are written to be annotated, and never called")]
#![allow(
    missing_debug_implementations,
    missing_docs,
    unreachable_pub,
    unsafe_code,
    clippy::all,
    clippy::pedantic,
    clippy::allow_attributes_without_reason,
    reason = "the cases are unusual on purpose; those about lints set their own levels"
)]

pub mod all_keys;
pub mod allowed_lints;
pub mod attributes_of_the_function;
pub mod cacheable;
pub mod caches;
pub mod changed_arguments;
pub mod early_returns;
pub mod errors_that_are_not_send;
pub mod format_captures;
pub mod function_made_by_a_macro;
pub mod handles;
pub mod impl_trait_arguments;
pub mod key_arguments;
pub mod library_style;
pub mod lifetimes_and_bounds;
pub mod macro_fragments;
pub mod macro_results;
pub mod many_keys;
pub mod memory_only;
pub mod methods;
pub mod names_that_clash_with_nothing;
pub mod nested_and_local;
pub mod patterns;
pub mod raw_identifiers;
pub mod recursion;
pub mod renamed_crate;
pub mod renamed_import;
pub mod renamed_re_exports;
pub mod results_and_errors;
pub mod send_futures;
pub mod shared_values;
pub mod strict_lints;
pub mod tags_and_times;
pub mod unsafe_and_extern;
pub mod unusual_signatures;
pub mod values_with_their_source;

pub mod bulk {
    pub mod batches;
    pub mod keys_of_all_kinds;
    pub mod shapes;
}

pub mod cache_put {
    pub mod methods;
    pub mod values;
}

pub mod cached {
    pub mod computed_times;
    pub mod conditions;
    pub mod errors_are_shared;
    pub mod keys_with_context;
    pub mod refresh_ahead_in_percent_of_a_closure;
    pub mod refresh_ahead_in_percent_of_an_expression;
    pub mod refreshing_generics;
    pub mod refreshing_methods;
    pub mod refreshing_owns_what_it_borrows;
    pub mod refreshing_with_everything;
    pub mod row_tags;
    pub mod sizes;
    pub mod skip_with_key;
    pub mod stale_if;
}

pub mod cached_impl {
    pub mod conditions;
    pub mod const_generics;
    pub mod generic;
    pub mod impl_trait_arguments;
    pub mod inherent;
    pub mod made_by_a_macro;
    pub mod nested_modules;
    pub mod renamed_crate;
    pub mod strict_lints;
    pub mod traits;
    pub mod where_clauses;
}

pub mod intended_braces;

pub mod cures {
    pub mod async_trait;
    pub mod inputs;
    pub mod keys;
    pub mod transactions;
}

pub mod entity {
    pub mod shapes;
    pub mod strict_and_conditional;
    pub mod tables;
}

pub mod invalidates {
    pub mod at_commit;
    pub mod attributes_of_the_function;
    pub mod methods;
    pub mod returned_futures;
    pub mod send_at_commit;
    pub mod shapes_of_functions;
    pub mod targets_and_tags;
    pub mod targets_behind_locks;
    pub mod targets_of_all_kinds;
    pub mod targets_outside_statics;
    pub mod within;
}

pub mod key_segment {
    pub mod derived;
}

pub mod policies {
    pub mod shapes;
}

/// Runs a blocking test with caches of its own, outside of any async runtime.
fn isolated(test: impl FnOnce()) {
    hydracache::Runtime::isolated().sync_scope(test);
}
