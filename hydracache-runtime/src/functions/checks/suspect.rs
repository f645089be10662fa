//! [`Suspect`]: a tag that may be reported as unwritten.

use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::tag_template::TagTemplate;
use crate::problem::Finding;

/// A tag of a read that no annotated write has.
pub(super) struct Suspect {
    pub(super) site: &'static CallSite,
    pub(super) tag: &'static str,
    pub(super) finding: Finding,
}

impl Suspect {
    pub(super) fn is_invalidated_by(&self, template: &str) -> bool {
        TagTemplate::new(template).on_write().meets(&TagTemplate::new(self.tag))
    }
}
