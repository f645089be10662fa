//! Runs the examples of the README and of the manual.
//!
//! No example here may use `REDIS_URL` or the cache folder, which belong to the developer. `tests/guide` runs
//! such programs in an environment of their own.

#![cfg(doctest)]

#[doc = include_str!("../../README.md")]
mod readme {}

#[doc = include_str!("../../docs/guide/first_cache.md")]
mod first_cache {}

#[doc = include_str!("../../docs/guide/http.md")]
mod http {}

#[doc = include_str!("../../docs/guide/fix_mode.md")]
mod fix_mode {}

#[doc = include_str!("../../docs/guide/tenants.md")]
mod tenants {}

#[doc = include_str!("../../docs/guide/repository_methods.md")]
mod repository_methods {}

#[doc = include_str!("../../docs/guide/invalidation.md")]
mod invalidation {}

#[doc = include_str!("../../docs/guide/databases.md")]
mod databases {}

#[doc = include_str!("../../docs/guide/slow_source.md")]
mod slow_source {}

#[doc = include_str!("../../docs/guide/testing.md")]
mod testing {}

#[doc = include_str!("../../docs/guide/several_processes.md")]
mod several_processes {}

#[doc = include_str!("../../docs/guide/deploys.md")]
mod deploys {}

#[doc = include_str!("../../docs/guide/production.md")]
mod production {}

#[doc = include_str!("../../docs/guide/disk.md")]
mod disk {}

#[doc = include_str!("../../docs/guide/computations.md")]
mod computations {}

#[cfg(all(feature = "actix", feature = "diesel"))]
#[doc = include_str!("../../docs/guide/actix_diesel.md")]
mod actix_diesel {}

#[cfg(all(feature = "graphql", feature = "sea-orm"))]
#[doc = include_str!("../../docs/guide/graphql.md")]
mod graphql {}

#[doc = include_str!("../../docs/reference/attributes.md")]
mod attributes {}

#[doc = include_str!("../../docs/reference/audit.md")]
mod audit {}

#[doc = include_str!("../../docs/reference/bulk.md")]
mod bulk {}

#[doc = include_str!("../../docs/reference/check.md")]
mod check {}

#[doc = include_str!("../../docs/reference/keys.md")]
mod keys {}

#[doc = include_str!("../../docs/reference/nested.md")]
mod nested {}

#[doc = include_str!("../../docs/reference/replicas.md")]
mod replicas {}

#[doc = include_str!("../../docs/reference/rows.md")]
mod rows {}

#[doc = include_str!("../../docs/reference/sharing.md")]
mod sharing {}

#[doc = include_str!("../../docs/reference/values.md")]
mod values {}
