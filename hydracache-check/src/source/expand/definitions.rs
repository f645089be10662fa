//! Finds the `macro_rules!` that a call refers to.

use std::collections::HashMap;

use syn::visit::{self, Visit};

use super::rules::{self, Rule};
use crate::source::{FileId, Module, line_of, name_of, words};

#[derive(Default)]
pub(super) struct Definitions {
    by_name: HashMap<String, Vec<Definition>>,
    /// The crate of each file.
    crates: Vec<String>,
}

pub(super) struct Definition {
    pub(super) rules: Vec<Rule>,
    file: FileId,
    line: usize,
    reach: Reach,
    has_cfg: bool,
}

#[derive(Clone, Copy)]
enum Reach {
    File,
    Crate,
    Everywhere,
}

impl Definitions {
    pub(super) fn of(modules: &[(Module, syn::File)]) -> Self {
        let mut definitions = Self::default();
        for (Module { path, file, .. }, syntax) in modules {
            definitions.crates.push(path[0].clone());
            Collector { definitions: &mut definitions, file: *file, reach: Reach::Crate }.visit_file(syntax);
        }
        definitions
    }

    pub(super) fn is_empty(&self) -> bool {
        self.by_name.is_empty()
    }

    pub(super) fn called_by(&self, call: &syn::Macro, file: FileId) -> Option<&Definition> {
        let path = words(&call.path);
        let (name, prefix) = path.split_last()?;
        let namesakes = self.by_name.get(name)?;
        let mut candidates: Vec<_> =
            namesakes.iter().filter(|one| self.is_visible(one, prefix, file)).collect();
        // A later definition in a file shadows an earlier one, unless `cfg` chooses between them.
        let line = line_of(call.bang_token.span);
        match candidates.iter().rfind(|one| one.file == file && one.line <= line) {
            Some(nearest) if prefix.is_empty() && !nearest.has_cfg => Some(nearest),
            _ if candidates.len() == 1 => candidates.pop(),
            _ => None,
        }
    }

    fn is_visible(&self, definition: &Definition, prefix: &[String], file: FileId) -> bool {
        let home = &self.crates[definition.file];
        match (prefix.first().map(String::as_str), definition.reach) {
            (None, Reach::File) => definition.file == file,
            (None, Reach::Everywhere) => true,
            (None | Some("crate" | "self" | "super"), _) => *home == self.crates[file],
            (Some(first), _) => first == home,
        }
    }

    /// What `$crate` means in `file`.
    pub(super) fn crate_path(&self, definition: &Definition, file: FileId) -> &str {
        let home = &self.crates[definition.file];
        if *home == self.crates[file] { "crate" } else { home }
    }
}

struct Collector<'a> {
    definitions: &'a mut Definitions,
    file: FileId,
    reach: Reach,
}

impl Visit<'_> for Collector<'_> {
    fn visit_block(&mut self, block: &syn::Block) {
        let outer = std::mem::replace(&mut self.reach, Reach::File);
        visit::visit_block(self, block);
        self.reach = outer;
    }

    fn visit_item_macro(&mut self, item: &syn::ItemMacro) {
        let Some(name) = &item.ident else { return };
        let is_exported = item.attrs.iter().any(|attribute| attribute.path().is_ident("macro_export"));
        self.definitions.by_name.entry(name_of(name)).or_default().push(Definition {
            rules: rules::parse(item.mac.tokens.clone()),
            file: self.file,
            line: line_of(name.span()),
            reach: if is_exported { Reach::Everywhere } else { self.reach },
            has_cfg: item.attrs.iter().any(|attribute| attribute.path().is_ident("cfg")),
        });
    }
}
