//! Compares values without `PartialEq` and without a way back from bytes, by what `Serialize` or `Debug`
//! shows.
//!
//! Such a value need not be data: it may be a client with a counter. So a difference needs more evidence than
//! that of other values.
//!
//! | case | the audit |
//! |---|---|
//! | `Debug` shows `..`, an address, a file descriptor, or a name like `Pool`, `Connection`, `Mutex` or `Instant` | compares the other fields, and treats unexpected errors as outages |
//! | a value changes while cached, like an atomic counter | stops checking the function. A sample watches its first 100 loads. |
//! | only times differ | ignores that |
//! | a check cannot rerun the body | fails a test only after two consecutive runs agree. After an annotated write, it repeats the call for that. |
//! | the trait panics, or `Debug` prints megabytes or a cycle | skips the value |

use std::fmt::Debug;
use std::panic::{AssertUnwindSafe, catch_unwind};

use erased_serde::Serialize;
use xxhash_rust::xxh3::xxh3_64;

use super::serialized;
use crate::entry::parts::{Tree, printed};

/// What a value shows of itself.
#[derive(Debug)]
pub struct View {
    pub(super) tree: Tree,
    /// Whether it leaves out a part, such as an address or a pool.
    pub(super) is_partial: bool,
}

// The program may never call these traits itself, so it does not get their panics.
impl View {
    /// `None` if `Serialize` fails or panics.
    pub(crate) fn serialized(value: &dyn Serialize) -> Option<Self> {
        let tree = catch_unwind(AssertUnwindSafe(|| serialized::tree_of(value))).ok()?.ok()?;
        Some(Self { tree, is_partial: false })
    }

    /// `None` if `Debug` panics, prints too much, or shows no data.
    pub(crate) fn printed(value: &dyn Debug) -> Option<Self> {
        let (tree, is_partial) = catch_unwind(AssertUnwindSafe(|| printed::tree_of(value))).ok()??;
        Some(Self { tree, is_partial })
    }

    /// The view of a `Debug` text, or of its beginning. `None` if it shows no data.
    pub(crate) fn of_text(text: &str) -> Option<Self> {
        let (tree, is_partial) = printed::tree_of_text(text)?;
        Some(Self { tree, is_partial })
    }

    pub(super) fn digest(&self) -> u64 {
        xxh3_64(self.tree.to_string().as_bytes())
    }
}

/// The digests of the views of one entry.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Views {
    /// The value when it was loaded.
    pub(super) loaded: Option<u64>,
    /// What the loader returned in the latest check.
    pub(super) latest: Option<u64>,
    /// Two runs in a row have shown the same.
    pub(super) is_steady: bool,
}

impl Views {
    /// Records what a run of the loader has shown. For the first check, the run before is the load.
    pub(super) fn add_run(&mut self, digest: u64) {
        let before = self.latest.or(self.loaded);
        self.is_steady |= before == Some(digest);
        self.latest = Some(digest);
    }

    /// Whether a run has differed, and only another one can tell why.
    pub(super) fn is_in_doubt(self) -> bool {
        self.latest.is_some() && !self.is_steady
    }
}
