//! From a first cached function to production.
//!
//! Start with [`first_cache`]. [The manual](crate::manual#guide) lists the pages in reading order.

pages!(docs/guide:
    first_cache, http, fix_mode, databases, testing, slow_source, repository_methods, service, invalidation,
    several_processes, deploys, production, disk, computations, actix_diesel, graphql
);
