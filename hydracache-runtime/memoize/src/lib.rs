#![doc = include_str!("../README.md")]
#![forbid(unsafe_code)]
#![allow(missing_docs, reason = "it would also ask for the obvious members of hidden types")]
#![allow(clippy::inline_always, reason = "a hit is so short that each further call shows in its time")]

// Begin reading at `call`, which is what the attribute expands to. One idea keeps the rest simple: running
// a pure function again is always right. So in every unusual case, a call just runs the body.

mod audit;
mod cached_reads;
mod call;
mod context;
mod downcast;
mod environment;
mod key;
mod output;
mod planted;
mod recursion;
mod retention;
mod single_flight;
mod site;
#[warn(missing_docs)]
mod stats;
mod storage;
#[cfg(test)]
mod tests;
mod warning;

pub use hydracache_memoize_macros::{memoize, memoize_impl};

pub use crate::stats::MemoizeStats;

/// For generated code and for the runtime of `#[cached]`. It may change in any release.
#[doc(hidden)]
pub mod __memoize {
    pub use hydracache_memoize_macros::{memoize_impl_in_facade, memoize_in_facade};
    pub use inventory::submit;

    pub use crate::audit::{
        OtherPair, Pair, compare, on_audit_failure, set_audit_of_process, set_audit_of_thread, with_audit,
    };
    pub use crate::cached_reads::{ignore_cached_reads, note_cached_read};
    pub use crate::call::Lookup;
    pub use crate::context::{Borrowed, OtherReference, Reference};
    pub use crate::in_an_impl_block_add_memoize_impl_or_handle_none;
    pub use crate::key::{Each, Leaf, OtherLeaf, Referent};
    pub use crate::output::{OtherOutput, Output};
    pub use crate::site::{
        CachedFunction, Declaration, Site, Submitted, enclosing_function, on_cached_read, sites,
    };
    pub use crate::stats::MemoizeStats;
}

/// An attribute cannot see that its function is in an `impl` block, where the struct of a handle is not
/// allowed. This item is not allowed there either, and the compiler's error shows the name of the macro.
#[doc(hidden)]
#[macro_export]
macro_rules! in_an_impl_block_add_memoize_impl_or_handle_none {
    () => {
        const _: () = ();
    };
}
