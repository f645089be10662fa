//! [`Tracer`]: the hook by which reports trace each reload to its write.

use std::any::Any;
use std::fmt::Debug;

use crate::base::time::clock::Tick;
use crate::engine::{Initiator, Scope};
use crate::entry::Entry;
use crate::key::KeyRef;

/// `insight` implements this, so that a program without reports does not link that code. The methods may be
/// called under the lock of a key.
pub(crate) trait Tracer: Any + Debug + Send + Sync {
    fn invalidated(&self, scope: Scope, target: &str, by: Initiator<'_>, now: Tick);

    /// An entry was found invalid, or is removed by an invalidation. This can happen twice to one entry.
    fn found_invalid(&self, key: KeyRef<'_>, entry: &Entry);

    /// A read has missed because the last value of its key was invalidated.
    fn missed(&self, key: KeyRef<'_>, now: Tick);
}
