//! Finds where a function begins in its file, and how its crate refers to `hydracache`.

use std::cell::RefCell;
use std::collections::HashMap;
use std::path::{Path, PathBuf};

use cargo_metadata::{Dependency, DependencyKind, MetadataCommand};
use proc_macro2::LineColumn;
use syn::spanned::Spanned;
use syn::visit::{self, Visit};
use syn::{FnArg, Signature, Type, Visibility};

use crate::model::completion::Connection;
use crate::program::Program;
use crate::source::options::{accepts_tags, is_unconditional};
use crate::source::{FileId, FunctionId, name_of, read_text};

const LIBRARY: &str = "hydracache";
const TRANSACTIONS: [&str; 5] =
    ["DatabaseTransaction", "DbTransaction", "MySqlTransaction", "PgTransaction", "SqliteTransaction"];

/// Why the fix mode cannot change a function.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unwritable {
    FromMacro,
    NoDependency,
    /// With an attribute, its callers might no longer compile.
    LocalError,
    /// The attribute would not compile, because it knows a transaction only by the name of its type.
    NamedLikeTransaction,
    /// A read whose other variant, for another `cfg`, is not linked and so was not compared.
    HasVariant,
    /// A read whose `tags` are not a list.
    NoList,
}

/// The start of each function in a file, after its attributes, by the position of its name.
type Starts = HashMap<LineColumn, LineColumn>;

/// It reads a file or a manifest only when a finding needs it.
pub(crate) struct Places<'a> {
    program: &'a Program<'a>,
    starts: RefCell<HashMap<FileId, Starts>>,
    /// The name of `hydracache` in each package, if it always depends on it.
    libraries: RefCell<HashMap<PathBuf, Option<String>>>,
}

impl<'a> Places<'a> {
    pub(crate) fn of(program: &'a Program<'a>) -> Self {
        Self { program, starts: RefCell::default(), libraries: RefCell::default() }
    }

    pub(super) fn why_no_attribute(&self, write: FunctionId) -> Option<Unwritable> {
        if self.start_of(write).is_none() {
            Some(Unwritable::FromMacro)
        } else if self.library_of(write).is_none() {
            Some(Unwritable::NoDependency)
        } else if self.program.effects[write].completion.has_local_error {
            Some(Unwritable::LocalError)
        } else if self.has_namesake_of_transaction(write) {
            Some(Unwritable::NamedLikeTransaction)
        } else {
            None
        }
    }

    fn has_namesake_of_transaction(&self, write: FunctionId) -> bool {
        let is_namesake =
            |input: &FnArg| matches!(input, FnArg::Typed(own) if is_named_like_transaction(&own.ty, None));
        self.program.effects[write].completion.transaction.takes != Connection::Transaction
            && self.program.source.functions[write].inputs().any(is_namesake)
    }

    pub(super) fn why_no_tags(&self, read: FunctionId) -> Option<Unwritable> {
        if self.start_of(read).is_none() {
            Some(Unwritable::FromMacro)
        } else if self.program.has_variant(read) {
            Some(Unwritable::HasVariant)
        } else if !self.program.cached_attribute(read).is_some_and(accepts_tags) {
            Some(Unwritable::NoList)
        } else {
            None
        }
    }

    /// `None` for a function inside a macro's call or definition.
    pub(super) fn start_of(&self, id: FunctionId) -> Option<LineColumn> {
        let source = self.program.source;
        let function = &source.functions[id];
        let name = function.signature.as_ref()?.ident.span().start();
        let mut files = self.starts.borrow_mut();
        let starts =
            files.entry(function.file).or_insert_with(|| starts_in(&source.files[function.file].path));
        starts.get(&name).copied()
    }

    /// The short name only if a neighbour shows that it is imported.
    pub(crate) fn path_of_attribute(&self, write: FunctionId) -> String {
        let functions = &self.program.source.functions;
        let module = functions[write].module;
        let linked = self.program.attributes.writes.keys().map(|&id| &functions[id]);
        let mut attributes =
            linked.filter(|other| other.module == module).flat_map(|other| &other.attributes);
        if attributes.any(|other| other.path().is_ident("invalidates") && is_unconditional(other)) {
            return "invalidates".to_owned();
        }
        format!("{}::invalidates", self.library_of(write).as_deref().unwrap_or(LIBRARY))
    }

    fn library_of(&self, id: FunctionId) -> Option<String> {
        let Some(manifest) = self.manifest_of(id) else { return Some(LIBRARY.to_owned()) };
        let mut libraries = self.libraries.borrow_mut();
        let library =
            libraries.entry(manifest).or_insert_with_key(|manifest| match dependency_in(manifest) {
                Some(found) if found.optional || found.target.is_some() => None,
                Some(found) => Some(found.rename.as_deref().unwrap_or(LIBRARY).replace('-', "_")),
                None => self.has_linked_attribute(manifest).then(|| LIBRARY.to_owned()),
            });
        library.clone()
    }

    fn manifest_of(&self, id: FunctionId) -> Option<PathBuf> {
        let file = &self.program.source.files[self.program.source.functions[id].file].path;
        file.ancestors().map(|directory| directory.join("Cargo.toml")).find(|manifest| manifest.is_file())
    }

    /// A test target may use a dev-dependency, and a build without Cargo needs no manifest.
    fn has_linked_attribute(&self, manifest: &Path) -> bool {
        let source = self.program.source;
        self.program.reads.keys().any(|&read| {
            self.manifest_of(read).as_deref() == Some(manifest)
                && source.cached_option(&source.functions[read], "crate").is_none()
        })
    }
}

fn is_named_like_transaction(written: &Type, mutability: Option<syn::token::Mut>) -> bool {
    match written {
        Type::Reference(reference) => is_named_like_transaction(&reference.elem, reference.mutability),
        Type::Path(named) => named.path.segments.last().is_some_and(|last| match &*name_of(&last.ident) {
            "Transaction" => mutability.is_some() || !last.arguments.is_none(),
            name => TRANSACTIONS.contains(&name),
        }),
        _ => false,
    }
}

fn dependency_in(manifest: &Path) -> Option<Dependency> {
    let mut command = MetadataCommand::new();
    command.manifest_path(manifest).no_deps().other_options(["--offline".to_owned()]);
    let packages = command.exec().ok()?.packages;
    let package =
        packages.iter().find(|own| own.manifest_path.canonicalize().ok() == manifest.canonicalize().ok())?;
    let is_library = |own: &&Dependency| own.name == LIBRARY && own.kind == DependencyKind::Normal;
    package.dependencies.iter().find(is_library).cloned()
}

/// Parses the file again, because the program's own syntax has its macros expanded.
fn starts_in(file: &Path) -> Starts {
    let mut outline = Outline::default();
    if let Ok(text) = read_text(file)
        && let Ok(syntax) = syn::parse_file(&text.replace("\r\n", "\n"))
    {
        outline.visit_file(&syntax);
    }
    outline.0
}

#[derive(Default)]
struct Outline(Starts);

impl Outline {
    fn add(&mut self, visibility: &Visibility, signature: &Signature) {
        let start =
            if matches!(visibility, Visibility::Inherited) { signature.span() } else { visibility.span() };
        self.0.insert(signature.ident.span().start(), start.start());
    }
}

impl Visit<'_> for Outline {
    fn visit_item_fn(&mut self, function: &syn::ItemFn) {
        self.add(&function.vis, &function.sig);
        visit::visit_item_fn(self, function);
    }

    fn visit_impl_item_fn(&mut self, method: &syn::ImplItemFn) {
        self.add(&method.vis, &method.sig);
        visit::visit_impl_item_fn(self, method);
    }

    fn visit_trait_item_fn(&mut self, method: &syn::TraitItemFn) {
        self.add(&Visibility::Inherited, &method.sig);
        visit::visit_trait_item_fn(self, method);
    }
}
