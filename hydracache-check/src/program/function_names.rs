//! A function is named by the end of its path.

use std::collections::HashMap;

use crate::source::{FunctionId, Source};

pub(crate) struct Names<'a> {
    source: &'a Source,
    by_suffix: HashMap<&'a [String], Vec<FunctionId>>,
}

impl<'a> Names<'a> {
    pub(super) fn of(source: &'a Source) -> Self {
        let mut by_suffix = HashMap::<_, Vec<_>>::new();
        for (id, function) in source.functions.iter().enumerate() {
            for start in 0..function.path.len() {
                by_suffix.entry(&function.path[start..]).or_default().push(id);
            }
        }
        Self { source, by_suffix }
    }

    /// The functions whose path ends with this name. A whole path means only its own function.
    pub(crate) fn find(&self, name: &str) -> Vec<FunctionId> {
        let suffix: Vec<_> =
            name.trim().trim_start_matches("crate::").split("::").map(str::to_owned).collect();
        let mut found = self.by_suffix.get(&suffix[..]).cloned().unwrap_or_default();
        if found.iter().any(|&id| self.path(id) == suffix) {
            found.retain(|&id| self.path(id) == suffix);
        }
        found
    }

    /// Whether they all have one path, as the variants of a function for two `cfg`s do.
    pub(crate) fn is_one_function(&self, functions: &[FunctionId]) -> bool {
        functions.iter().all(|&id| self.path(id) == self.path(functions[0]))
    }

    /// The shortest name that no other function has. A method always has its type.
    pub(crate) fn shortest(&self, id: FunctionId) -> String {
        let path = self.path(id);
        let mut start = path.len() - if self.source.functions[id].owner.is_some() { 2 } else { 1 };
        while start > 0 && !self.is_one_function(&self.by_suffix[&path[start..]]) {
            start -= 1;
        }
        path[start..].join("::")
    }

    fn path(&self, id: FunctionId) -> &'a [String] {
        &self.source.functions[id].path
    }
}
