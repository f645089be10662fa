#![doc = include_str!("docs/audit.md")]

pub use hydracache_runtime::{Audit, AuditFinding, AuditReport, AuditedFunction};
