//! `wrong_id`: a tag has another argument than its statement binds. `comparison/ids/wrong_ids.rs` decides
//! that.

use std::collections::BTreeSet;

use super::Run;
use crate::comparison::Finding;

/// `tags = ["balance:{from}"]` on a function that binds `to` in `update accounts .. where id = $1`.
pub(crate) fn notes(run: &Run, finding: &Finding) -> Vec<String> {
    let wrong = finding.gaps.iter().flat_map(|gap| gap.concern.wrong_ids(run.program, finding.function));
    let ids: BTreeSet<_> = wrong.map(|other| (other.tag, other.bound)).collect();
    ids.iter()
        .map(|(tag, bound)| format!("`{tag}` has the wrong id: the statement binds `{bound}` [wrong_id]"))
        .collect()
}
