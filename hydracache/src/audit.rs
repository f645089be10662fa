//! [`audit_loads`]: crate::CacheStats::audit_loads
//! [`LocalBuilder::audit`]: crate::LocalBuilder::audit
//! [`audit_report`]: crate::HydraCache::audit_report
//! [`AuditCoverage`]: crate::audit::AuditCoverage
//! [limits]: crate::limits#the-audit
//!
#![doc = include_str!("docs/audit.md")]

pub use hydracache_runtime::{Audit, AuditCoverage, AuditFinding, AuditReport, AuditedFunction};
