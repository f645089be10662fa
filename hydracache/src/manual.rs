//! The manual: what to use for which task, the guarantees, the reference and operations.
//!
#![cfg_attr(all(doc, not(doctest)), doc = hydracache_macros::manual_page!(docs/README))]
#![allow(rustdoc::redundant_explicit_links, reason = "the pages are also read as Markdown files")]

/// Declares a module for each of these pages of a folder.
///
/// Only `cargo doc` reads the pages, so a build does not depend on them. The crate of the examples runs their
/// code, because it has the drivers and frameworks that the code needs.
macro_rules! pages {
    ($($folder:ident)/+: $page:ident $(, $($others:tt)+)?) => {
        #[cfg_attr(all(doc, not(doctest)), doc = hydracache_macros::manual_page!($($folder/)+$page))]
        #[cfg_attr(
            not(doc),
            doc = concat!("`cargo doc` shows `", $(stringify!($folder), "/",)+ stringify!($page), ".md` here.")
        )]
        pub mod $page {}

        pages!($($folder)/+: $($($others)+)?);
    };
    ($($folder:ident)/+:) => {};
}

pages!(docs: design, glossary, guarantees);

/// The rules of each feature.
pub mod reference {
    pages!(docs/reference:
        attributes, audit, browser, bulk, check, disk, drivers, keys, limits, loads, memory, moving_over,
        nested, problems, recipes, replicas, rows, settings, sharing, stale_values, values
    );
}

/// Running Redis, a cluster or a database with the cache, and upgrading.
pub mod operations {
    pages!(docs/operations: cluster, databases, redis, upgrading);
}
