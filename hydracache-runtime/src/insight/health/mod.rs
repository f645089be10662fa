//! What is wrong, and the fix.
//!
//! | file | contains |
//! |---|---|
//! | `report.rs` | the checks of caches, buses, tiers and the cluster, and the whole report |
//! | `problems.rs` | the lasting mistakes of `problem/`, as warnings |
//! | `warnings.rs` | rules that find functions which waste time or do not work |
//! | `catch_up.rs` | the rule about the waits of `catch_up` |
//! | `reach.rs` | whether a frequent write ends more entries than it must |
//! | `lookup.rs` | the tags to advise for a function that seems to look up one row |
//! | `parent.rs` | the tag to advise for the rows of one parent |
//! | `audit.rs` | what the audits of all caches have found |

mod audit;
mod catch_up;
mod lookup;
mod parent;
mod problems;
mod reach;
mod report;
mod warnings;

use super::Audience;
use super::bypasses::Bypasses;
use super::functions::report::FunctionReport;
use super::keys::KeyNames;
use super::rows::Rows;
use super::watched::WatchedCaches;

/// One search for warnings, for one reader.
struct Examination<'a> {
    /// The report of each row, which several rules read.
    reports: Vec<Option<FunctionReport>>,
    rows: &'a Rows,
    caches: &'a WatchedCaches,
    keys: &'a KeyNames,
    bypasses: &'a Bypasses,
    audience: Audience,
}
