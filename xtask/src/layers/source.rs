//! Reads the modules of a crate, following `mod` declarations from file to file as the compiler does.

use anyhow::Context as _;
use proc_macro2::TokenStream;
use syn::visit::{self, Visit};

use super::imports::{self, Written};
use super::model::{Crate, Import, Module, Path};
use super::resolve::absolute;
use super::test_code::is_test_code;

/// Reads a library crate. `read_file` takes a path below the crate's folder and returns `None` for a missing
/// file.
pub(super) fn read(folder: &str, read_file: &dyn Fn(&str) -> Option<String>) -> anyhow::Result<Crate> {
    let mut found = Crate::default();
    let mut unread = vec![Path::new()];
    while let Some(module) = unread.pop() {
        let places = places(&module);
        let (place, text) = places
            .iter()
            .find_map(|place| Some((place, read_file(place)?)))
            .with_context(|| format!("{folder} has no file {}", places.join(" or ")))?;
        let file = format!("{folder}/{place}");
        let syntax = syn::parse_file(&text).with_context(|| format!("cannot parse {file}"))?;
        let mut reader = Reader { file, module, found: &mut found, unread: &mut unread };
        reader.add_module();
        reader.visit_file(&syntax);
    }
    Ok(found)
}

/// The files that may contain a module.
fn places(module: &[String]) -> Vec<String> {
    if module.is_empty() {
        return vec!["src/lib.rs".to_owned()];
    }
    let path = module.join("/");
    vec![format!("src/{path}.rs"), format!("src/{path}/mod.rs")]
}

/// Collects the imports of one file.
struct Reader<'a> {
    file: String,
    /// The module that is being read.
    module: Path,
    found: &'a mut Crate,
    /// Modules in files of their own, to be read later.
    unread: &'a mut Vec<Path>,
}

impl Reader<'_> {
    fn add_module(&mut self) {
        let module = Module { file: self.file.clone(), ..Module::default() };
        self.found.modules.insert(self.module.clone(), module);
    }

    fn current(&mut self) -> &mut Module {
        self.found.modules.entry(self.module.clone()).or_default()
    }

    fn add_import(&mut self, written: Written) {
        // A single name is a local one, or the `crate` of a visibility.
        if written.is_internal() && written.path.len() > 1 {
            let path = absolute(&self.module, &written.path);
            self.current().imports.push(Import { line: written.line, text: written.path.join("::"), path });
        }
    }
}

impl<'ast> Visit<'ast> for Reader<'_> {
    fn visit_item(&mut self, item: &'ast syn::Item) {
        if !is_test_code(item) {
            self.current().items.extend(defined_name(item));
            visit::visit_item(self, item);
        }
    }

    fn visit_impl_item(&mut self, item: &'ast syn::ImplItem) {
        if !is_test_code(item) {
            visit::visit_impl_item(self, item);
        }
    }

    fn visit_item_mod(&mut self, item: &'ast syn::ItemMod) {
        self.module.push(imports::name(&item.ident));
        if item.content.is_some() {
            self.add_module();
            visit::visit_item_mod(self, item);
        } else {
            self.unread.push(self.module.clone());
        }
        self.module.pop();
    }

    fn visit_item_use(&mut self, item: &'ast syn::ItemUse) {
        if is_only_a_public_path(item) {
            return;
        }
        let mut names = Vec::new();
        imports::in_use(&[], &item.tree, &mut names);
        for (name, written) in names {
            let source = absolute(&self.module, &written.path);
            match name {
                Some(name) => {
                    self.current().aliases.insert(name, source);
                }
                None => self.current().globs.push(source),
            }
            self.add_import(written);
        }
    }

    fn visit_path(&mut self, path: &'ast syn::Path) {
        if let Some(written) = imports::in_path(path) {
            self.add_import(written);
        }
        visit::visit_path(self, path);
    }

    /// The arguments of macros and of attributes.
    fn visit_token_stream(&mut self, tokens: &'ast TokenStream) {
        for written in imports::in_tokens(tokens) {
            self.add_import(written);
        }
    }
}

/// The name under which other modules import an item, if it is one that can be re-exported.
fn defined_name(item: &syn::Item) -> Option<String> {
    let ident = match item {
        syn::Item::Const(item) => &item.ident,
        syn::Item::Enum(item) => &item.ident,
        syn::Item::Fn(item) => &item.sig.ident,
        syn::Item::Macro(item) => item.ident.as_ref()?,
        syn::Item::Static(item) => &item.ident,
        syn::Item::Struct(item) => &item.ident,
        syn::Item::Trait(item) => &item.ident,
        syn::Item::Type(item) => &item.ident,
        syn::Item::Union(item) => &item.ident,
        _ => return None,
    };
    Some(imports::name(ident))
}

/// `#[doc(inline)] pub use crate::..` keeps the public path of an item that has moved. It is no dependency.
fn is_only_a_public_path(item: &syn::ItemUse) -> bool {
    matches!(item.vis, syn::Visibility::Public(_))
        && matches!(&item.tree, syn::UseTree::Path(path) if path.ident == "crate")
        && item.attrs.contains(&syn::parse_quote!(#[doc(inline)]))
}
