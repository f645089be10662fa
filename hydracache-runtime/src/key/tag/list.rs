//! The types accepted as a list of tags.

use super::Tag;

/// The return type of the closure in `tags = |value| ..`: a list of tags.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a list of tags",
    label = "this closure must return a list of tags",
    note = "return an array, a `Vec` or another iterator of strings or of `hydracache::Tag`, as in \
            `tags = |team| [format!(\"team:{{}}\", team.id)]`"
)]
pub trait TagList {
    /// Iterates over the tags.
    fn tags(self) -> impl Iterator<Item = Tag>;
}

#[diagnostic::do_not_recommend]
impl<I: IntoIterator<Item: Into<Tag>>> TagList for I {
    fn tags(self) -> impl Iterator<Item = Tag> {
        self.into_iter().map(Into::into)
    }
}
