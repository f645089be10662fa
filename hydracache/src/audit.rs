//! The audit compares hits with their source, and so finds the invalidation that somebody forgot.
//!
//! See `docs/reference/audit.md` in the repository.

pub use hydracache_runtime::{Audit, AuditCoverage, AuditFinding, AuditReport, AuditedFunction};
