//! Runs the programs of the README, and of the pages of the guide that need more than `hydracache`.

#![cfg(doctest)]

#[doc = include_str!("../../README.md")]
mod readme {}

#[doc = include_str!("../../hydracache/src/guide/service.md")]
mod service {}

#[doc = include_str!("../../hydracache/src/guide/databases.md")]
mod databases {}

#[doc = include_str!("../../hydracache/src/guide/testing.md")]
mod testing {}

#[cfg(feature = "redis")]
#[doc = include_str!("../../hydracache/src/guide/several_processes.md")]
mod several_processes {}

#[doc = include_str!("../../hydracache/src/guide/production.md")]
mod production {}

#[cfg(all(feature = "actix", feature = "diesel"))]
#[doc = include_str!("../../hydracache/src/guide/actix_diesel.md")]
mod actix_diesel {}

#[doc = include_str!("../../hydracache/src/guide/disk.md")]
mod disk {}

#[cfg(all(feature = "graphql", feature = "sea-orm"))]
#[doc = include_str!("../../hydracache/src/guide/graphql.md")]
mod graphql {}
