//! Finds the module that a path depends on.

use super::model::{Crate, Path};

/// The path from the crate root, given the path as it is written in the module `at`.
pub(super) fn absolute(at: &[String], written: &[String]) -> Path {
    match written.split_first() {
        Some((first, rest)) if first == "crate" => rest.to_vec(),
        Some((first, rest)) if first == "self" => absolute(at, rest),
        Some((first, rest)) if first == "super" => absolute(&at[..at.len().saturating_sub(1)], rest),
        _ => [at, written].concat(),
    }
}

impl Crate {
    /// The module that `from` depends on when it names `path`.
    ///
    /// `crate::HydraCache` is a dependency on the module that defines `HydraCache`, not on the crate root.
    /// Re-exports of every other ancestor of `from` are followed too: an ancestor and its children are one
    /// module and its parts. Re-exports of other modules are not followed: naming such a module is a
    /// dependency on it.
    pub(super) fn dependency(&self, from: &[String], path: &[String]) -> Path {
        let depth = (1..=path.len()).rev().find(|&depth| self.modules.contains_key(&path[..depth]));
        let (module, rest) = path.split_at(depth.unwrap_or(0));
        if from.starts_with(module)
            && let Some((name, rest)) = rest.split_first()
            && let Some(source) = self.re_export(module, name)
        {
            // The source is at least one module deeper, so the recursion terminates.
            return self.dependency(from, &[&source, rest].concat());
        }
        module.to_vec()
    }

    /// The source of a name that the module `at` imports from one of its children.
    fn re_export(&self, at: &[String], name: &str) -> Option<Path> {
        let module = self.modules.get(at)?;
        let is_below = |source: &Path| {
            source.len() > at.len()
                && source.starts_with(at)
                && self.modules.contains_key(&source[..=at.len()])
        };
        if let Some(source) = module.aliases.get(name) {
            return is_below(source).then(|| source.clone());
        }
        let has_name = |source: &&Path| {
            let source = self.modules.get(*source);
            source.is_some_and(|source| source.items.contains(name) || source.aliases.contains_key(name))
        };
        let glob = module.globs.iter().filter(|source| is_below(source)).find(has_name)?;
        Some([&glob[..], &[name.to_owned()]].concat())
    }
}
