//! From a first cached function to production. Each page begins with a program that runs.
//!
//! 1. [First cache](first_cache)
//! 2. [Add it to a service](service)
//! 3. [Repository methods](repository_methods)
//! 4. [Databases](databases)
//! 5. [What invalidates what](invalidation)
//! 6. [When the source is slow or down](slow_source)
//! 7. [Testing](testing)
//! 8. [Several processes](several_processes)
//! 9. [In production](production)
//! 10. [actix-web with Diesel](actix_diesel)
//! 11. [Values for the next run](disk)
//! 12. [GraphQL without a data loader](graphql)
//! 13. [Memoizing computations](computations)

// Pages with `not(doctest)` need extra crates or features. The package of the examples runs them.

/// [cached]: macro@crate::cached
///
#[doc = include_str!("first_cache.md")]
pub mod first_cache {}

#[cfg(not(doctest))]
/// [actix_diesel]: crate::guide::actix_diesel
/// [repository_methods]: crate::guide::repository_methods#one-query-for-many-rows
/// [several_processes]: crate::guide::several_processes
/// [databases]: crate::guide::databases#writes-of-other-processes
///
#[doc = include_str!("service.md")]
pub mod service {}

/// [cached_impl]: macro@crate::cached_impl
/// [many keys]: crate::attributes#many-keys-at-once
///
#[doc = include_str!("repository_methods.md")]
pub mod repository_methods {}

#[cfg(not(doctest))]
/// [`at = commit(tx)`]: macro@crate::invalidates#transactions
///
#[doc = include_str!("databases.md")]
pub mod databases {}

/// [invalidates]: macro@crate::invalidates
/// [`install`]: crate::RuntimeBuilder::install
/// [`HydraCacheEntity`]: macro@crate::HydraCacheEntity
///
#[doc = include_str!("invalidation.md")]
pub mod invalidation {}

/// [option]: macro@crate::cached#options
///
#[doc = include_str!("slow_source.md")]
pub mod slow_source {}

#[cfg(not(doctest))]
/// [the audit]: crate::audit
/// [test]: macro@crate::test
///
#[doc = include_str!("testing.md")]
pub mod testing {}

#[cfg(not(doctest))]
/// [`catch_up`]: crate::HydraCache::catch_up
/// [`cluster_cache`]: crate::RuntimeBuilder::cluster_cache
/// [`sharing`]: crate::sharing
/// [disk]: crate::guide::disk
///
#[doc = include_str!("several_processes.md")]
pub mod several_processes {}

#[cfg(not(doctest))]
#[cfg_attr(not(feature = "actuator"), doc = "[actuator]: crate#features")]
/// [environment]: crate::settings::HydraCacheConfig
/// [actuator]: crate::actuator
/// [limits]: crate::limits
///
#[doc = include_str!("production.md")]
pub mod production {}

#[cfg(not(doctest))]
/// [`connection`]: crate::connection
/// [spawn_blocking]: crate::spawn_blocking
/// [spawn]: crate::spawn
///
#[doc = include_str!("actix_diesel.md")]
pub mod actix_diesel {}

#[cfg(not(doctest))]
/// [limits]: crate::limits#the-disk
/// [values]: crate::value
/// [`catch_up`]: crate::HydraCache::catch_up
///
#[doc = include_str!("disk.md")]
pub mod disk {}

#[cfg(not(doctest))]
/// [Batches]: macro@crate::cached#batches
///
#[doc = include_str!("graphql.md")]
pub mod graphql {}

/// [values]: crate::value
/// [nested]: crate::nested
///
#[doc = include_str!("computations.md")]
pub mod computations {}
