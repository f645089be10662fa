//! Searches the fields of the program's own types, at any depth.

use foldhash::HashSet;
use syn::Item;

use super::known::Fields;
use super::scope::{Scope, Types};
use crate::source::ItemPath;

impl<Answer: Copy + Default + Ord> Fields<Answer> {
    /// The greatest answer for these types and their fields. `ask` must be the same in each call.
    pub(super) fn search(&self, scope: &Scope, types: &Types, ask: fn(&Scope, &Types) -> Answer) -> Answer {
        let own = types.iter().filter(|path| path.len() > 1 && scope.index.types.contains_key(*path));
        own.map(|path| self.in_own_type(scope, path, ask)).fold(ask(scope, types), Ord::max)
    }

    fn in_own_type(&self, scope: &Scope, start: &ItemPath, ask: fn(&Scope, &Types) -> Answer) -> Answer {
        if let Some(&known) = self.0.borrow().get(start) {
            return known;
        }
        let mut found = Answer::default();
        let mut seen = HashSet::default();
        let mut waiting = vec![start.clone()];
        while let Some(path) = waiting.pop() {
            if let Some(&known) = self.0.borrow().get(&path) {
                found = found.max(known);
            } else if seen.insert(path.clone()) {
                for types in types_of_fields(scope, &path) {
                    found = found.max(ask(scope, &types));
                    waiting.extend(types);
                }
            }
        }
        self.0.borrow_mut().insert(start.clone(), found);
        found
    }
}

fn types_of_fields(scope: &Scope, path: &ItemPath) -> Vec<Types> {
    let Some(&(module, item)) = scope.index.types.get(path) else { return Vec::new() };
    let fields: Vec<_> = match item {
        Item::Struct(declared) => declared.fields.iter().collect(),
        Item::Enum(declared) => declared.variants.iter().flat_map(|variant| &variant.fields).collect(),
        _ => Vec::new(),
    };
    fields.iter().map(|field| scope.types_in(module, &field.ty)).collect()
}
