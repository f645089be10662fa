//! `surplus_tag`: the source has a tag of the fix mode that no query needs. `fix/plan.rs` decides that.

use super::Run;

pub(super) const LABEL: &str = "surplus tags (a comment inside an attribute protects it), which `HYDRACACHE_CHECK=prune cargo test` removes";

/// `tags = ["posts.topic_id:{topic}"]` on a write, after the last read by `topic_id` is gone.
pub(super) fn items(run: &Run) -> Vec<String> {
    run.plan.surplus.iter().map(|(&id, tags)| format!("{} (`{}`)", run.name(id), tags.join("`, `"))).collect()
}
