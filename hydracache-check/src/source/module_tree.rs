//! Parses the Rust files, and gives each its module path.
//!
//! It follows `mod` from the root of each crate. A file that no `mod` declares is still read, because a macro
//! may include it. Its directory then gives its path. If such a file does not parse and no macro names it,
//! the compiler cannot have read it either. It is a template or a draft.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};

use super::search::{Macros, Node, Searchable};
use super::{
    File, ItemPath, Layout, Module, Unreadable, canonical, cfg, last_word, line_of, name_of, read_text,
};

#[derive(Default)]
pub(super) struct Parsed {
    pub(super) files: Vec<File>,
    /// The module of each file, which has no items yet, and its syntax.
    pub(super) modules: Vec<(Module, syn::File)>,
    pub(super) unreadable: Vec<Unreadable>,
}

/// A module that may declare others.
struct Parent {
    module: Module,
    /// Where the files of its modules are.
    directory: PathBuf,
    is_test: bool,
}

struct Reader<'a> {
    layout: &'a Layout,
    parsed: Parsed,
    /// The module of each file that was read, and of each directory.
    modules: HashMap<PathBuf, ItemPath>,
    /// The files that a `mod` declares.
    declared: HashSet<PathBuf>,
    /// Files and directories that only tests declare.
    tests: HashSet<PathBuf>,
    crates: HashSet<String>,
}

pub(super) fn parse(layout: &Layout) -> Parsed {
    let mut reader = Reader {
        layout,
        parsed: Parsed { unreadable: layout.unreadable.clone(), ..Parsed::default() },
        modules: HashMap::new(),
        declared: HashSet::new(),
        tests: HashSet::new(),
        crates: HashSet::new(),
    };
    // A parent comes before its modules, and a library gets its name before a binary with the same name.
    let mut files: Vec<_> = layout.rust_files.iter().collect();
    files.sort_by_cached_key(|file| {
        let name = stem(&file.path);
        (name != "lib", !reader.is_crate(&file.path), file.path.components().count(), name != "mod")
    });
    let mut loose = Vec::new();
    for file in files {
        let is_test = file.path.ancestors().any(|path| reader.tests.contains(path));
        if !is_test && !reader.modules.contains_key(&file.path) {
            reader.read_undeclared(file);
            if layout.is_no_crate(&file.path) {
                let failure = reader.parsed.unreadable.pop_if(|unreadable| unreadable.file == file.shown);
                loose.extend(failure.map(|failure| (file, failure)));
            }
        }
    }
    for (file, failure) in loose {
        // A `mod` with a `#[path]` may have declared it since.
        let is_declared = reader.declared.contains(&file.path);
        if is_declared || is_named_by_macro(&file.path, &reader.parsed) {
            reader.parsed.unreadable.push(failure);
        }
    }
    reader.parsed
}

impl Reader<'_> {
    fn is_crate(&self, file: &Path) -> bool {
        matches!(&*stem(file), "lib" | "main")
            || directory_of(file).ends_with("src/bin")
            || self.layout.crates.iter().any(|(root, _)| root == file)
    }

    fn read_undeclared(&mut self, file: &File) {
        let is_crate = self.is_crate(&file.path);
        let directory = if is_crate { directory_of(&file.path) } else { directory_of_modules(&file.path) };
        let path = if is_crate { vec![self.name_crate(&file.path)] } else { self.module_of(&directory) };
        let module = Module { path, ..Module::default() };
        self.read(file.clone(), Parent { module, directory, is_test: false });
    }

    fn name_crate(&mut self, root: &Path) -> String {
        let mut name = match self.layout.crates.iter().find(|(path, _)| path == root) {
            Some((_, name)) => name.clone(),
            None => crate_named_after(root),
        };
        // Two crates with one name would share their modules.
        while !self.crates.insert(name.clone()) {
            name.push_str("_bin");
        }
        name
    }

    fn module_of(&self, directory: &Path) -> ItemPath {
        if let Some(module) = self.modules.get(directory) {
            return module.clone();
        }
        match directory.parent() {
            Some(parent) if self.layout.contains(parent) && !directory.ends_with("src") => {
                [self.module_of(parent), vec![stem(directory)]].concat()
            }
            _ => vec![crate_named_after(directory)],
        }
    }

    fn read(&mut self, file: File, mut parent: Parent) {
        // If two `mod` items declare the file, the first one's module has its items.
        let same_as = self.modules.get(&file.path).cloned();
        self.modules.entry(file.path.clone()).or_insert_with(|| parent.module.path.clone());
        self.modules.entry(parent.directory.clone()).or_insert_with(|| parent.module.path.clone());
        let syntax = if same_as.is_some() { Ok(syn::parse_quote!()) } else { parse_file(&file) };
        let mut syntax = match syntax {
            Ok(syntax) => syntax,
            Err(unreadable) => return self.parsed.unreadable.push(unreadable),
        };
        parent.is_test = cfg::is_excluded(&syntax.attrs);
        self.read_modules(&syntax.items, &parent, &directory_of(&file.path));
        if !parent.is_test {
            cfg::remove_excluded(&mut syntax);
            parent.module.scope.globs.extend(same_as);
            self.parsed.modules.push((Module { file: self.parsed.files.len(), ..parent.module }, syntax));
            self.parsed.files.push(file);
        }
    }

    /// `base` is the directory that a `#[path]` attribute is relative to.
    fn read_modules(&mut self, items: &[syn::Item], parent: &Parent, base: &Path) {
        for item in items {
            let syn::Item::Mod(declared) = item else { continue };
            let custom = path_attribute(&declared.attrs).map(|path| canonical(&base.join(path)));
            let mut child = Parent {
                directory: custom.clone().unwrap_or_else(|| parent.directory.join(name_of(&declared.ident))),
                module: parent.module.child(declared),
                is_test: parent.is_test || cfg::is_excluded(&declared.attrs),
            };
            if let Some((_, items)) = &declared.content {
                self.read_modules(items, &child, &child.directory);
                continue;
            }
            let file = self.layout.file(&custom.clone().unwrap_or_else(|| file_of_module(&child.directory)));
            if child.is_test {
                self.tests.extend([directory_of_modules(&file.path), file.path]);
            } else if !self.layout.is_skipped(&file.path) && !matches!(file.path.try_exists(), Ok(false)) {
                if custom.is_some() {
                    child.directory.pop();
                }
                self.declared.insert(file.path.clone());
                self.read(file, child);
            }
        }
    }
}

fn parse_file(file: &File) -> Result<syn::File, Unreadable> {
    let mut text = read_text(&file.path).map_err(|error| Unreadable::file(file, &error))?;
    // The compiler does the same, so a string has the same value on each system.
    if text.contains('\r') {
        text = text.replace("\r\n", "\n");
    }
    syn::parse_file(&text).map_err(|error| Unreadable {
        file: file.shown.clone(),
        line: line_of(error.span()).max(1),
        what: format!("this file does not parse: {error}"),
    })
}

/// Whether an `include!` has the file's name, or another macro has a `mod` with it.
fn is_named_by_macro(file: &Path, program: &Parsed) -> bool {
    let name = stem(&directory_of_modules(file));
    let names_it = |node: Node| {
        let Node::Macro(call) = node else { return false };
        let text = call.tokens.to_string();
        let includes = last_word(&call.path) == "include" && text.contains(&format!("{name}.rs"));
        includes || text.contains(&format!("mod {name}"))
    };
    program.modules.iter().any(|(_, syntax)| syntax.any_node(Macros::Skipped, names_it))
}

fn path_attribute(attributes: &[syn::Attribute]) -> Option<String> {
    let attribute = attributes.iter().find(|attribute| attribute.path().is_ident("path"))?;
    match &attribute.meta.require_name_value().ok()?.value {
        syn::Expr::Lit(syn::ExprLit { lit: syn::Lit::Str(path), .. }) => Some(path.value()),
        _ => None,
    }
}

fn file_of_module(directory: &Path) -> PathBuf {
    let file = directory.with_extension("rs");
    if file.exists() { file } else { directory.join("mod.rs") }
}

fn directory_of_modules(file: &Path) -> PathBuf {
    if file.ends_with("mod.rs") { directory_of(file) } else { file.with_extension("") }
}

fn directory_of(file: &Path) -> PathBuf {
    file.parent().unwrap_or(file).to_owned()
}

fn crate_named_after(path: &Path) -> String {
    let name = path.ancestors().map(stem).find(|name| !matches!(&**name, "lib" | "main" | "src"));
    name.unwrap_or_default().replace('-', "_")
}

fn stem(path: &Path) -> String {
    path.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}
