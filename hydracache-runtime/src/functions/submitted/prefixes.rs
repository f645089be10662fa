//! The prefix of the keys of a function.

use std::sync::LazyLock;

use super::{FUNCTIONS, name_collisions};
use crate::functions::descriptors::call_site::CallSite;
use crate::key::KeyBuf;

/// The keys of a function depend on the other functions of the program.
impl CallSite {
    /// The namespace of the cached values: name and version. Pass it to
    /// [`HydraCache::typed`](crate::HydraCache::typed) to inspect them.
    pub fn namespace(&self) -> String {
        format!("{}@{}", self.name(), self.label())
    }

    /// The escaped namespace, as in keys: the prefix without its final `:`.
    pub(crate) fn escaped_namespace(&self) -> &str {
        let prefix = self.prefix();
        &prefix[..prefix.len() - 1]
    }

    /// Whether another function has the same name and version.
    pub(crate) fn has_name_collision(&self) -> bool {
        // The label of a namesake begins with a zero. Of the real versions, only 0 itself does.
        self.label() != "0" && self.label().starts_with('0')
    }

    /// What follows the `@` in the namespace: the version, or the label from `name_collisions.rs`.
    fn label(&self) -> &str {
        self.escaped_namespace().rsplit('@').next().unwrap_or_default()
    }

    /// Writes the prefix into a key. The key of a thread-local hit has no text, and does not read the prefix.
    #[doc(hidden)]
    #[allow(clippy::inline_always, reason = "each hit calls it")]
    #[inline(always)]
    pub fn begin_key(&self, key: &mut KeyBuf) {
        if key.has_text() {
            key.push_raw(self.prefix());
        }
    }

    /// The prefix of all keys of the function: the escaped namespace and a `:`.
    #[doc(hidden)]
    #[inline]
    pub fn prefix(&self) -> &str {
        self.prefix.get().map_or_else(|| self.find_prefix(), AsRef::as_ref)
    }

    /// The first use of a prefix.
    #[cold]
    fn find_prefix(&self) -> &str {
        // Building the list sets the prefix of each function in it.
        LazyLock::force(&FUNCTIONS);
        // A function whose library was loaded after that is not in the list. It gets its plain version.
        self.prefix.get_or_init(|| name_collisions::prefix(self, &self.version().to_string()))
    }
}
