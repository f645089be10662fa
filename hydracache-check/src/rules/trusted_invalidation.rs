//! `trusted_invalidation`: the check assumes that an invalidation is enough, because it cannot see its
//! effect.

use super::Run;

pub(super) const LABEL: &str = "trusted";

/// `#[invalidates(tags = ["{tag}"])]`
pub(super) fn items(run: &Run) -> Vec<String> {
    let decorators = run.program.graph.decorators.iter().map(|&id| format!("{} (decorator)", run.name(id)));
    let has_other_tags = run.program.reads.keys().any(|&id| run.program.has_variant_with_other_tags(id));
    let mut found: Vec<_> = decorators.collect();
    for (&id, write) in &run.program.attributes.writes {
        let why = if write.is_variant && has_other_tags { Some("another `cfg`") } else { None };
        if let Some(why) = write.trusted.or(why) {
            found.push(format!("{} ({why})", run.name(id)));
        }
    }
    found
}
