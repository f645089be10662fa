//! The audit compares hits with their source, and so finds the invalidation that somebody forgot.
//!
#![cfg_attr(all(doc, not(doctest)), doc = hydracache_macros::manual_page!(docs/reference/audit))]

pub use hydracache_runtime::Audit;
#[cfg(feature = "audit")]
pub use hydracache_runtime::{AuditCoverage, AuditFinding, AuditReport, AuditedFunction};
