//! From a first cached function to production.
//!
//! Start with [`first_cache`]. [The manual](crate::manual#guide) lists the pages in reading order.

pages!(docs/guide:
    first_cache, http, fix_mode, databases, testing, tenants, slow_source, repository_methods, invalidation,
    several_processes, deploys, production, disk, computations, actix_diesel, graphql
);
