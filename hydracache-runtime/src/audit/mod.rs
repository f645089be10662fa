//! The audit: a share of the hits runs the loader anyway, and compares.
//!
//! | file | contains |
//! |---|---|
//! | `settings.rs` | [`Audit`]: tests, a dry run, or a sample |
//! | `pace.rs`, `scope.rs` | which hits are checked |
//! | `tree.rs`, `difference.rs` | where two values differ |
//! | `noise.rs` | differences that come from an order, from rounding or from the clock |
//! | `arguments.rs` | what is kept of the call that has loaded an entry |
//! | `suspects.rs`, `failures.rs` | when a difference or an error counts as outdated |
//! | `auditor.rs`, `report.rs` | what one cache has found |
//! | `process.rs` | what all caches have checked, and the alarms that fail a test at its end |
//!
//! `load/audit` runs the loader, and explains an outdated value. `engine/open_writes.rs` knows the running
//! writes.

mod arguments;
mod auditor;
mod difference;
mod failures;
mod noise;
mod pace;
pub(crate) mod process;
mod report;
mod scope;
mod settings;
mod suspects;
mod tree;

pub(crate) use arguments::{Arguments, KeyGap, LoadFacts, Origin, Replay, Rerun};
pub use arguments::{Fingerprint, KeptArguments, Repeating};
pub(crate) use auditor::Auditor;
pub(crate) use difference::Part;
pub use difference::{Compare, Comparison, compare_by};
pub use report::{AuditFinding, AuditReport, AuditedFunction};
pub(crate) use scope::{AuditScope, Purpose};
pub use settings::Audit;
pub(crate) use settings::Mode;
pub(crate) use suspects::Suspect;
