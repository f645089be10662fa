//! Chooses the tags that the fix mode writes, for a read that has no tags by hand.

use super::Gap;
use super::ids::Selection;
use crate::program::{Program, Read, rows_tag};
use crate::queries::effects::Use;

/// The tags that make a write invalidate one use of a table.
pub(super) struct Link {
    pub(super) of_write: Vec<String>,
    pub(super) of_read: String,
    /// A further tag for the read, which the write invalidates if it ends without its result.
    pub(super) for_lost_id: Option<String>,
}

impl Link {
    pub(super) fn coarse(tag: String) -> Self {
        Self { of_write: vec![tag.clone()], of_read: tag, for_lost_id: None }
    }
}

pub(super) fn tags_for<'a>(program: &Program<'a>, gap: &Gap, used: &'a Use) -> Link {
    let Some(selection) = Selection::best_of(program, gap.concern.read, used) else {
        return Link::coarse(rows_tag(&used.table));
    };
    match selection.ids_in(program, gap.responsible, &gap.concern.change) {
        // With an obstacle, the tag goes to some other function, which has other arguments.
        Some(ids) if gap.obstacle.is_none() => Link {
            of_write: ids.iter().map(|id| selection.tag_for(id)).collect(),
            of_read: selection.tag_for(&selection.argument),
            for_lost_id: selection.tag_for_lost_id(program, gap.concern.read, &ids),
        },
        _ => Link::coarse(selection.coarse_tag()),
    }
}

/// `user:*`, if the read is a list that relies on the tag of any user. Any other tag would narrow the list.
pub(super) fn wildcard_for(program: &Program, read: &Read) -> Option<String> {
    let entity = read.links.entity().filter(|_| read.links.is_list())?;
    let prefix = format!("{entity}:");
    let mut writes = program.attributes.writes.values();
    let by_write =
        writes.any(|write| write.trusted.is_some() || write.tags.iter().any(|tag| tag.starts_with(&prefix)));
    // A change feed may report the rows of an entity with a `table`.
    let by_feed =
        program.attributes.entities.iter().any(|own| own.entity() == entity && own.table().is_some());
    (by_write || by_feed).then(|| format!("{entity}:*"))
}
