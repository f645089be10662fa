//! `counter_write`: a write only adds to a column or sets times, so it may run with each read.
//!
//! `vocabulary/counters.rs` recognizes the columns, and `is_counter` in `comparison/findings.rs` decides.

use std::collections::BTreeSet;

use super::{Run, join};
use crate::comparison::Finding;
use crate::model::effects::Kind;

/// `update posts set views = views + 1`
pub(crate) const REASON: &str = "this is a counter or a time. If it changes with each read, an invalidation leaves no hits [counter_write]";

/// The option that lets the advised attribute lag.
pub(crate) const WITHIN: &str = r#"within = "10s""#;

/// The exception, and a `ttl` for each read that would otherwise never catch up.
pub(crate) fn exception(run: &Run, finding: &Finding) -> String {
    let mut columns = BTreeSet::new();
    let mut endless = BTreeSet::new();
    for gap in &finding.gaps {
        let Kind::Update(set) = &gap.concern.change.kind else { continue };
        columns.extend(set.iter().map(|column| format!("{}.{column}", gap.concern.change.table)));
        let read = gap.concern.owner;
        if run.program.reads[&read].site.ttl().is_none() {
            endless.insert(run.quoted(read));
        }
    }
    let exceptions = join(columns.iter().map(|column| format!(".allow_column({column:?}, \"why\")")), "");
    if endless.is_empty() {
        format!("add `{exceptions}` to the check")
    } else {
        format!("add `{exceptions}` to the check, and a `ttl` to {}", join(endless, ", "))
    }
}
