//! [`NotConfirmed`], the error of a write with `unconfirmed = "fail"`.

use std::fmt;

use crate::base::error::Error;

/// The write has happened, but other processes may still return the old value.
///
/// `#[invalidates]` and `#[cache_put]` return this error with `unconfirmed = "fail"`, through `From`. **Do
/// not repeat the write.** The cache of this process is up to date, and sends the invalidation again by
/// itself.
///
/// ```
/// # use hydracache_runtime::NotConfirmed;
/// enum SaveError {
///     NotSaved(std::io::Error),
///     SavedButNotVisibleYet(NotConfirmed),
/// }
///
/// impl From<NotConfirmed> for SaveError {
///     fn from(error: NotConfirmed) -> Self {
///         Self::SavedButNotVisibleYet(error)
///     }
/// }
/// ```
#[derive(Debug, Clone)]
pub struct NotConfirmed(pub(crate) Error);

impl fmt::Display for NotConfirmed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the write itself has happened, so do not repeat it; the cache was {}", self.0)
    }
}

impl std::error::Error for NotConfirmed {}
