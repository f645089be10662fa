//! From a first cached function to production. The pages are in the repository: start with `docs/README.md`.

/// Your first cache: see `docs/guide/first_cache.md` in the repository.
pub mod first_cache {}

/// A cache in a service: see `docs/guide/service.md` in the repository.
pub mod service {}

/// Repository methods: see `docs/guide/repository_methods.md` in the repository.
pub mod repository_methods {}

/// What invalidates what: see `docs/guide/invalidation.md` in the repository.
pub mod invalidation {}

/// Databases and transactions: see `docs/guide/databases.md` in the repository.
pub mod databases {}

/// When the source is slow or down: see `docs/guide/slow_source.md` in the repository.
pub mod slow_source {}

/// Testing: see `docs/guide/testing.md` in the repository.
pub mod testing {}

/// Several processes: see `docs/guide/several_processes.md` in the repository.
pub mod several_processes {}

/// In production: see `docs/guide/production.md` in the repository.
pub mod production {}

/// Values for the next run: see `docs/guide/disk.md` in the repository.
pub mod disk {}

/// Memoizing computations: see `docs/guide/computations.md` in the repository.
pub mod computations {}

/// actix-web with Diesel: see `docs/guide/actix_diesel.md` in the repository.
pub mod actix_diesel {}

/// GraphQL without a data loader: see `docs/guide/graphql.md` in the repository.
pub mod graphql {}
