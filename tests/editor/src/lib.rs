//! One function with each attribute, and without one in `plain` and `plain_impl`.
//!
//! The probes in `ui-tests/editor/src/probes.rs` find their places by the text of these files, and type in
//! place of the comments.

pub mod async_fn;
pub mod blocking;
pub mod cache_put;
pub mod invalidates;
pub mod memoize;
pub mod memoize_impl;
pub mod method;
pub mod model;
pub mod plain;
pub mod plain_impl;

/// The check of coverage expects one call of each.
#[hydracache::test]
async fn each_function_finds_a_user() {
    assert!(async_fn::caller().await);
    assert!(blocking::caller().await);
    assert!(cache_put::caller().await);
    assert!(invalidates::caller().await);
    assert!(memoize::caller().await);
    assert!(memoize_impl::caller().await);
    assert!(method::caller().await);
    assert!(plain::caller().await);
    assert!(plain_impl::caller().await);
}
