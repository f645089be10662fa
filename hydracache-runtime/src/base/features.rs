//! The features as constants, for code that cannot move into a module with a `cfg`.
//!
//! The compiler checks code behind a false constant, but generates nothing for it. So the core's half of a
//! protocol costs nothing in a program that lacks the other half.

/// Whether a cache can be connected to other processes.
pub(crate) const SHARING: bool = cfg!(feature = "sharing");

/// Whether a cache can have an audit or an observer.
pub(crate) const AUDIT: bool = cfg!(feature = "audit");
