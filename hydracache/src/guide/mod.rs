//! From a first cached function to production. Each page begins with a program that runs.
//!
//! 1. [First cache](first_cache)
//! 2. [Repository methods](repository_methods)
//! 3. [Databases](databases)
//! 4. [What invalidates what](invalidation)
//! 5. [When the source is slow or down](slow_source)
//! 6. [Testing](testing)
//! 7. [Several processes](several_processes)
//! 8. [In production](production)

// Pages with `not(doctest)` need further crates or features. The package of the examples runs them.

#[doc = include_str!("first_cache.md")]
pub mod first_cache {}

#[doc = include_str!("repository_methods.md")]
pub mod repository_methods {}

#[cfg(not(doctest))]
#[doc = include_str!("databases.md")]
pub mod databases {}

#[doc = include_str!("invalidation.md")]
pub mod invalidation {}

#[doc = include_str!("slow_source.md")]
pub mod slow_source {}

#[cfg(not(doctest))]
#[doc = include_str!("testing.md")]
pub mod testing {}

#[cfg(not(doctest))]
#[doc = include_str!("several_processes.md")]
pub mod several_processes {}

#[cfg(not(doctest))]
#[doc = include_str!("production.md")]
pub mod production {}
