//! The rule: **a process takes a value of another process only if its own code would have made it**, with at
//! least the same tags. Records of a second tier and answers of an owner both ask here.
//!
//! Most values do not even reach another build, see [`Audience`].

use std::collections::BTreeSet;

use super::terms::Terms;
use crate::base::build;
use crate::dependency::{Kind, Name};
use crate::key::Definition;
use crate::key::definitions::Declared;
use crate::key::overrides::Overrides;

/// The high half of the words that carry definitions. They sort after every term.
const OF_DEFINITION: u64 = 0xFFFF_FFFF << 32;

/// Who may use what a load of a key computes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Audience {
    AllBuilds,
    /// The key is of a function without a `version`. The digest of its body does not show a change in a
    /// constant or in another function.
    Build(u64),
    /// The key is of a function without a `version`, in a program whose build is unknown.
    ThisProcess,
}

impl Audience {
    /// For a key or a namespace.
    pub(crate) fn of(key: &str, keeps_across_builds: bool) -> Self {
        if keeps_across_builds || !lacks_version(key) {
            return Self::AllBuilds;
        }
        build::id().map_or(Self::ThisProcess, Self::Build)
    }

    /// The version that a call names to the owner of its key. `None` if no owner may be asked.
    ///
    /// A build stands in the place of the version. So an owner of another build has no such loader, and
    /// declines before it loads.
    pub(crate) fn version_for_owner(self, stated: u32) -> Option<u32> {
        match self {
            Self::AllBuilds => Some(stated),
            Self::Build(id) => Some((id >> 32) as u32 | 1 << 31),
            Self::ThisProcess => None,
        }
    }
}

/// Whether a key or a namespace is of a function of this process that states no `version`.
pub(super) fn lacks_version(key: &str) -> bool {
    Declared::of(key).is_some_and(|function| function.body != 0)
}

/// What another process says about the making of a value.
pub(super) struct Identity {
    /// `None` in a record from before 0.1.15, or if a custom transport drops them.
    pub(super) terms: Option<Terms>,
    /// The definition of the function itself comes first.
    pub(super) definitions: Vec<Definition>,
}

impl Identity {
    /// Whether this process may use the value. `namespace` is that of a reader that can load the key, and
    /// `cache` is the id of its engine.
    pub(super) fn is_own(&self, cache: u64, key: &str, namespace: &str) -> bool {
        self.has_terms(cache, key) && self.has_bodies(namespace)
    }

    /// Whether the value was made on all terms of this process. A value from a release without terms passes,
    /// unless its key or one of its functions has a term that such a release cannot have kept.
    fn has_terms(&self, cache: u64, key: &str) -> bool {
        if let Some(terms) = &self.terms {
            return terms.suffice(cache);
        }
        let functions = self.definitions.iter().flat_map(|one| Declared::all(one.function));
        functions.map(|function| function.namespace).chain([key]).all(|name| !needs_terms(cache, name))
    }

    /// Whether this process has the same bodies of all functions that have made the value.
    ///
    /// If the reader is a function, each definition must be known here: without one of its inner functions,
    /// the reader has changed. A program that only reads the value need not have its functions.
    fn has_bodies(&self, namespace: &str) -> bool {
        let is_function = Declared::of(namespace).is_some();
        self.definitions
            .iter()
            .filter(|one| is_function || one.is_of_known_function())
            .all(|one| one.is_current())
    }

    /// Writes the form in which an owner sends it: the terms, and then four words for each definition.
    pub(super) fn write(&self, out: &mut Vec<u8>) {
        if let Some(terms) = &self.terms {
            terms.write(out);
        }
        for number in self.definitions.iter().flat_map(|one| [one.function, one.id]) {
            for half in [number >> 32, number & !OF_DEFINITION] {
                out.extend((OF_DEFINITION | half).to_le_bytes());
            }
        }
    }

    /// Reads what an owner has sent.
    pub(super) fn read(bytes: &[u8]) -> Self {
        let words: Vec<_> = bytes.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
        let at_end = words.iter().rev().take_while(|word| **word >= OF_DEFINITION).count();
        // The last term may look like a word of a definition by chance. So only whole groups of four count.
        let term_count = words.len() - at_end / 4 * 4;
        let terms = if words.is_empty() { None } else { Some(Terms::read(&bytes[..term_count * 8])) };
        let number = |high: u64, low: u64| (high << 32) | (low & !OF_DEFINITION);
        let definitions = words[term_count..]
            .as_chunks::<4>()
            .0
            .iter()
            .map(|words| Definition { function: number(words[0], words[1]), id: number(words[2], words[3]) })
            .collect();
        Self { terms, definitions }
    }
}

/// The definitions of a value in `namespace` whose loader has read `inner`. `inherits_ttl`: the value expires
/// with what it has read.
pub(super) fn definitions_of(namespace: &str, inner: &[Name], inherits_ttl: bool) -> Vec<Definition> {
    let functions = inner.iter().filter(|name| name.kind == Kind::Namespace && name.text != namespace);
    let inner: BTreeSet<_> =
        functions.flat_map(|name| Definition::of_inner(&name.text, inherits_ttl)).collect();
    Definition::all_of(namespace).chain(inner).collect()
}

/// Whether a key or a namespace has a term that no release without terms can have kept.
fn needs_terms(cache: u64, name: &str) -> bool {
    Overrides::of_key(cache, name).version.is_some()
        || Declared::of(name).is_some_and(|function| !function.rows.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bytes_of(words: &[u64]) -> Vec<u8> {
        words.iter().flat_map(|word| word.to_le_bytes()).collect()
    }

    #[test]
    fn an_earlier_release_finds_each_term_before_the_definitions() {
        let terms = [0, 7, 1 << 40, OF_DEFINITION - 1];
        let definitions =
            vec![Definition { function: u64::MAX, id: 1 }, Definition { function: 2, id: 3 << 32 }];
        let mut sent = Vec::new();
        Identity { terms: Some(Terms::read(&bytes_of(&terms))), definitions: definitions.clone() }
            .write(&mut sent);

        let words: Vec<_> = sent.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
        assert!(terms.iter().all(|term| words.binary_search(term).is_ok()));
        assert_eq!(Identity::read(&sent).definitions, definitions);
    }

    #[test]
    fn a_high_term_is_no_definition() {
        let sent = bytes_of(&[7, u64::MAX]);
        let (read, mut again) = (Identity::read(&sent), Vec::new());
        read.write(&mut again);
        assert_eq!((read.definitions, again), (Vec::new(), sent));
    }
}
