//! `clock_dependent_read`: a result changes without a write, so no tag can keep it fresh.
//!
//! `vocabulary/signs.rs` recognizes a clock, and `clock_of` in `fix/refusals.rs` decides whether a `ttl`
//! follows it.

use super::Run;
use crate::source::FunctionId;

pub(super) const LABEL: &str = "may lag behind the clock";

/// `select title from offers where ends_at > now()`
pub(super) fn items(run: &Run) -> Vec<String> {
    let clocks = run.plan.refusals.clocks.iter();
    clocks.map(|(&id, clock)| format!("{} (`{clock}`)", run.name(id))).collect()
}

/// The fix mode asks this before it gives the read its first tag.
pub(crate) fn question(run: &Run, read: FunctionId) -> Vec<String> {
    let name = run.name(read);
    let mut lines = Vec::new();
    if let Some(clock) = run.program.reads[&read].clock {
        lines.push(format!(
            "`{name}` uses `{clock}`, so its result changes without a write, and no tag can follow that [clock_dependent_read]"
        ));
        lines.push(format!(
            "fix: remove `#[cached]` from `{name}`, and cache only a part that does not use `{clock}`"
        ));
        lines.push(
            "or, if the result tells when it changes: let the entry end then, as with `ttl = |row| ..`"
                .to_owned(),
        );
    } else {
        lines.push(format!(
            "`{name}` has `inherit_ttl = false`, so it outlives an inner value that ends with the clock [clock_dependent_read]"
        ));
        lines.push(format!("fix: remove `inherit_ttl = false` from `{name}`"));
    }
    lines.push(format!(
        "or, if it may lag for a fixed `ttl`: add `.allow_clock({name:?}, \"why\")` to the check"
    ));
    lines.push("then run the fix mode again".to_owned());
    lines
}
