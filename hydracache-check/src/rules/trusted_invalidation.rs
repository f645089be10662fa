//! `trusted_invalidation`: the check assumes that an invalidation is enough, because it cannot see its
//! effect.

use std::collections::BTreeSet;

use super::Run;

pub(super) const LABEL: &str = "trusted";

/// `#[invalidates(tags = ["{tag}"])]`
pub(super) fn items(run: &Run) -> BTreeSet<String> {
    let writes = run.program.attributes.writes.iter();
    let decorators = run.program.graph.decorators.iter().map(|&id| format!("{} (decorator)", run.name(id)));
    let has_other_tags = run.program.reads.keys().any(|&id| run.program.has_variant_with_other_tags(id));
    let mut found: BTreeSet<_> = decorators.collect();
    for (&id, write) in writes {
        let why = if write.is_variant && has_other_tags { Some("another `cfg`") } else { None };
        if let Some(why) = write.trusted.or(why) {
            found.insert(format!("{} ({why})", run.name(id)));
        }
    }
    found
}
