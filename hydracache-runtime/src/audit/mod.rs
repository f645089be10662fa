//! The audit: a share of the hits runs the loader anyway, and compares.
//!
//! | file | contains |
//! |---|---|
//! | `settings.rs` | [`Audit`]: tests, a dry run, or a sample |
//! | `pace.rs` | which hits are checked |
//! | `tree.rs`, `difference.rs` | where two values differ |
//! | `auditor.rs`, `report.rs` | what one cache has found |
//!
//! `load/audit` runs the loader, and explains an outdated value.

mod auditor;
mod difference;
mod pace;
mod report;
mod scope;
mod settings;
mod tree;

pub(crate) use auditor::{Auditor, Suspect};
pub use difference::{Compare, Comparison, compare_by};
pub use report::{AuditFinding, AuditReport, AuditedFunction};
pub(crate) use scope::AuditScope;
pub use settings::Audit;
pub(crate) use settings::Mode;
