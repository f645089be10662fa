//! The tags of both sides.

use super::selection::Ids;
use crate::model::bindings::Value;

/// The tags that make a write invalidate one use of a table.
pub(crate) struct Link {
    pub(crate) of_write: Vec<String>,
    pub(crate) of_read: Vec<String>,
}

impl Link {
    pub(crate) fn coarse(tag: &str) -> Self {
        Self { of_write: vec![tag.to_owned()], of_read: vec![tag.to_owned()] }
    }

    /// A write that ends without its result invalidates `posts.id:?`, so the read gets that too.
    pub(crate) fn exact(name: &str, of_read: &Value, of_write: &Ids) -> Self {
        let tag = |id: &Value| format!("{name}:{{{}}}", id.placeholder());
        let for_lost_id = of_write.iter().any(Value::is_result).then(|| format!("{name}:?"));
        Self {
            of_write: of_write.iter().map(tag).collect(),
            of_read: for_lost_id.into_iter().chain([tag(of_read)]).collect(),
        }
    }
}
