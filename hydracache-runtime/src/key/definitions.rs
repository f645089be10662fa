//! The definitions of the annotated functions of this process: their versions, or else their bodies.
//!
//! A record in a second tier lists those of its own function and of all that its loader has called. Another
//! release uses the value only if it has the same ones.

use std::sync::OnceLock;

use foldhash::{HashMap, HashSet};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::function::function_of;

/// One definition of a function. Both numbers are stored, so their hash functions must not change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Definition {
    /// A hash of its escaped name.
    pub(crate) function: u64,
    /// A hash of its namespace and of the digest of its body.
    pub(crate) id: u64,
}

/// A function of this process.
#[derive(Debug)]
struct Known {
    /// Escaped.
    namespace: &'static str,
    id: u64,
    /// The id that also covers its `ttl`.
    id_with_ttl: u64,
}

/// By [`Definition::function`].
static ALL: OnceLock<HashMap<u64, Vec<Known>>> = OnceLock::new();

/// Registers the functions by their escaped namespaces, the digests of their bodies, and their `ttl` as it is
/// written. Only the first call has an effect.
pub(crate) fn register_definitions(
    functions: impl Iterator<Item = (&'static str, u64, Option<&'static str>)>,
) {
    let mut all: HashMap<_, Vec<_>> = HashMap::default();
    for (namespace, body, ttl) in functions {
        let id = xxh3_64_with_seed(namespace.as_bytes(), body);
        let id_with_ttl = xxh3_64_with_seed(ttl.unwrap_or_default().as_bytes(), id);
        all.entry(hash_of_function(namespace).unwrap_or(0)).or_default().push(Known {
            namespace,
            id,
            id_with_ttl,
        });
    }
    let _ = ALL.set(all);
}

/// The escaped names of the `memory_only` functions.
static MEMORY_ONLY: OnceLock<HashSet<&'static str>> = OnceLock::new();

/// Registers them by their escaped namespaces. Only the first call has an effect.
pub(crate) fn register_memory_only(namespaces: impl Iterator<Item = &'static str>) {
    let _ = MEMORY_ONLY.set(namespaces.filter_map(function_of).collect());
}

/// Whether the function with this escaped name is `memory_only`.
pub(crate) fn is_memory_only(name: &str) -> bool {
    MEMORY_ONLY.get().is_some_and(|all| all.contains(name))
}

impl Definition {
    /// Those with this escaped namespace. None if it is not that of a function.
    pub(crate) fn all_of(namespace: &str) -> impl Iterator<Item = Self> {
        Self::of_inner(namespace, false)
    }

    /// The same for a function that a loader has called. `inherits_ttl`: the value expires with that of the
    /// function.
    pub(crate) fn of_inner(namespace: &str, inherits_ttl: bool) -> impl Iterator<Item = Self> {
        hash_of_function(namespace).into_iter().flat_map(move |function| {
            let all = in_this_process(function).iter().filter(move |known| known.namespace == namespace);
            all.map(move |known| Self {
                function,
                id: if inherits_ttl { known.id_with_ttl } else { known.id },
            })
        })
    }

    /// Whether this process has the function at all.
    pub(crate) fn is_of_known_function(self) -> bool {
        !in_this_process(self.function).is_empty()
    }

    /// Whether this process has the function in this form.
    pub(crate) fn is_current(self) -> bool {
        in_this_process(self.function).iter().any(|known| known.id == self.id || known.id_with_ttl == self.id)
    }
}

fn hash_of_function(namespace: &str) -> Option<u64> {
    function_of(namespace).map(|name| xxh3_64(name.as_bytes()))
}

fn in_this_process(function: u64) -> &'static [Known] {
    ALL.get().and_then(|all| all.get(&function)).map_or(&[], Vec::as_slice)
}
