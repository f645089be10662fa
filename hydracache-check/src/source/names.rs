//! Resolves a path through imports, globs, re-exports and type aliases.

use std::cell::RefCell;
use std::collections::BTreeMap;

use foldhash::{HashMap, HashSet};
use syn::{Item, UseTree, Visibility};

use super::{ItemPath, ModuleId, Source, name_of, words};

/// The names that a module declares or imports. Paths are as written.
#[derive(Default)]
pub(super) struct Scope {
    declared: HashSet<String>,
    imports: HashMap<String, Vec<Vec<String>>>,
    /// The imports with a `pub`. Only the module and its descendants see the others.
    exported: HashSet<String>,
    pub(super) globs: Vec<Vec<String>>,
}

/// What each path means, as it is written in one module.
type Meanings = HashMap<Vec<String>, Vec<ItemPath>>;

/// Earlier answers, because a module mentions the same paths many times.
#[derive(Default)]
pub(super) struct Resolved {
    paths: RefCell<BTreeMap<ModuleId, Meanings>>,
    globs: RefCell<HashMap<ModuleId, Vec<ItemPath>>>,
}

impl Scope {
    pub(super) fn declare(&mut self, item: &Item) {
        let name = match item {
            Item::Use(import) => return self.import(&import.tree, Vec::new(), &import.vis),
            Item::Type(alias) => {
                if let syn::Type::Path(target) = &*alias.ty {
                    self.imports.entry(name_of(&alias.ident)).or_default().push(words(&target.path));
                    self.exported.insert(name_of(&alias.ident));
                }
                &alias.ident
            }
            Item::Const(item) => &item.ident,
            Item::Enum(item) => &item.ident,
            Item::Fn(item) => &item.sig.ident,
            Item::Mod(item) => &item.ident,
            Item::Static(item) => &item.ident,
            Item::Struct(item) => &item.ident,
            Item::Trait(item) => &item.ident,
            _ => return,
        };
        self.declared.insert(name_of(name));
    }

    fn import(&mut self, tree: &UseTree, mut path: Vec<String>, visibility: &Visibility) {
        let (name, alias) = match tree {
            UseTree::Path(step) => {
                path.push(name_of(&step.ident));
                return self.import(&step.tree, path, visibility);
            }
            UseTree::Group(group) => {
                return group.items.iter().for_each(|tree| self.import(tree, path.clone(), visibility));
            }
            UseTree::Glob(_) => return self.globs.push(path),
            UseTree::Name(leaf) => (&leaf.ident, None),
            UseTree::Rename(leaf) => (&leaf.ident, Some(name_of(&leaf.rename))),
        };
        if name != "self" {
            path.push(name_of(name));
        }
        if let Some(name) = alias.or_else(|| path.last().cloned()) {
            if *visibility != Visibility::Inherited {
                self.exported.insert(name.clone());
            }
            self.imports.entry(name).or_default().push(path);
        }
    }
}

impl Source {
    /// What a path may mean in a module, best first. An alias comes after its target.
    ///
    /// A name that the source does not declare may come from a macro or another crate. It then gives one path
    /// for each glob import, one in the module itself, and the path as written.
    pub(crate) fn resolve(&self, module: ModuleId, path: &[String]) -> Vec<ItemPath> {
        if let Some(known) = self.resolved.paths.borrow().get(&module).and_then(|known| known.get(path)) {
            return known.clone();
        }
        let found = Search::of(self).path(module, path, Undeclared::Guessed);
        self.resolved.paths.borrow_mut().entry(module).or_default().insert(path.to_vec(), found.clone());
        found
    }

    /// The new names that `use .. as` gives.
    pub(crate) fn aliases(&self) -> impl Iterator<Item = &str> {
        let imports = self.modules.iter().flat_map(|module| &module.scope.imports);
        imports
            .filter(|(name, paths)| paths.iter().any(|path| path.last() != Some(name)))
            .map(|(name, _)| &**name)
    }

    /// The modules that a module imports with `*`.
    pub(crate) fn globs(&self, module: ModuleId) -> Vec<ItemPath> {
        if let Some(known) = self.resolved.globs.borrow().get(&module) {
            return known.clone();
        }
        // The path of a glob may need an earlier glob, but must not ask for itself again.
        let mut all = Vec::new();
        self.resolved.globs.borrow_mut().insert(module, Vec::new());
        let scope = &self.modules[module];
        let undeclared = if scope.outer.is_some() { Undeclared::Guessed } else { Undeclared::Crate };
        for glob in &scope.scope.globs {
            all.extend(Search::of(self).path(module, glob, undeclared));
            self.resolved.globs.borrow_mut().insert(module, all.clone());
        }
        all
    }

    /// Whether any module imports something from this crate.
    pub(crate) fn imports_from(&self, name: &str) -> bool {
        let scopes = self.modules.iter().map(|module| &module.scope);
        let mut paths = scopes.flat_map(|scope| scope.imports.values().flatten().chain(&scope.globs));
        paths.any(|path| path.first().is_some_and(|first| first == name))
    }

    pub(crate) fn modules_at(&self, path: &[String]) -> &[ModuleId] {
        self.modules_by_path.get(path).map_or(&[], Vec::as_slice)
    }

    /// The module that `self` means in a scope.
    fn own_module(&self, scope: ModuleId) -> &[String] {
        match self.modules[scope].outer {
            Some(outer) => self.own_module(outer),
            None => &self.modules[scope].path,
        }
    }
}

struct Search<'a> {
    source: &'a Source,
    /// The targets of each import, which is followed only once. They are empty until then, because
    /// `use users::users` must not follow itself.
    followed: HashMap<(ModuleId, String), Vec<ItemPath>>,
}

#[derive(Default)]
struct Found {
    declared: Vec<ItemPath>,
    /// Where the name would be if a glob import provided it.
    possible: Vec<ItemPath>,
    searched: HashSet<ModuleId>,
}

/// What the first name of a path means, if the source does not declare it.
#[derive(Clone, Copy, PartialEq)]
enum Undeclared {
    /// As it usually does in an import.
    Crate,
    /// It may also come from a glob import or a macro.
    Guessed,
}

impl<'a> Search<'a> {
    fn of(source: &'a Source) -> Self {
        Self { source, followed: HashMap::default() }
    }

    fn path(&mut self, module: ModuleId, path: &[String], undeclared: Undeclared) -> Vec<ItemPath> {
        let Some((first, mut rest)) = path.split_first() else { return Vec::new() };
        let own = self.source.own_module(module);
        let mut found = match &**first {
            "crate" => {
                rest = self.below_root(&own[0], rest);
                vec![own[..1].to_vec()]
            }
            "self" => vec![own.to_vec()],
            "super" => self.step(own, first),
            _ => self.first_name(module, first, undeclared),
        };
        for name in rest {
            found = found.iter().flat_map(|parent| self.step(parent, name)).collect();
        }
        if found.len() > 1 {
            let mut seen = HashSet::default();
            found.retain(|path| seen.insert(path.clone()));
        }
        found
    }

    /// If the check reads only one module of a crate, that module is the root. This drops the path to it.
    fn below_root<'p>(&mut self, root: &str, path: &'p [String]) -> &'p [String] {
        match path.iter().position(|name| name == root) {
            Some(at) if self.inside(&[root.to_owned()], &path[0]).declared.is_empty() => &path[at + 1..],
            _ => path,
        }
    }

    fn first_name(&mut self, module: ModuleId, name: &str, undeclared: Undeclared) -> Vec<ItemPath> {
        let mut found = Found::default();
        let mut scope = Some(module);
        while let Some(current) = scope
            && found.declared.is_empty()
        {
            self.look_up(current, &self.source.modules[module].path, name, &mut found);
            scope = self.source.modules[current].outer;
        }
        let as_written = vec![name.to_owned()];
        if !self.source.modules_at(&as_written).is_empty() {
            found.declared.push(as_written.clone());
        }
        if !found.declared.is_empty() {
            return found.declared;
        }
        if undeclared == Undeclared::Crate {
            return vec![as_written];
        }
        found.possible.extend([child(self.source.own_module(module), name), as_written]);
        found.possible
    }

    fn step(&mut self, parent: &[String], name: &str) -> Vec<ItemPath> {
        if name == "super" {
            return vec![parent[..(parent.len() - 1).max(1)].to_vec()];
        }
        let found = self.inside(parent, name);
        if found.declared.is_empty() {
            [vec![child(parent, name)], found.possible].concat()
        } else {
            found.declared
        }
    }

    fn inside(&mut self, parent: &[String], name: &str) -> Found {
        let mut found = Found::default();
        for &module in self.source.modules_at(parent) {
            self.look_up(module, parent, name, &mut found);
        }
        found
    }

    fn follow(&mut self, module: ModuleId, name: &str, imports: &[Vec<String>]) -> Vec<ItemPath> {
        let key = (module, name.to_owned());
        if let Some(known) = self.followed.get(&key) {
            return known.clone();
        }
        self.followed.insert(key.clone(), Vec::new());
        let mut targets = Vec::new();
        for import in imports {
            let undeclared = if import.len() == 1 { Undeclared::Guessed } else { Undeclared::Crate };
            targets.extend(self.path(module, import, undeclared));
        }
        self.followed.insert(key, targets.clone());
        targets
    }

    /// `origin` is the module whose globs have led here.
    fn look_up(&mut self, id: ModuleId, origin: &[String], name: &str, found: &mut Found) {
        if !found.searched.insert(id) {
            return;
        }
        let module = &self.source.modules[id];
        let before = found.declared.len();
        if let Some(imports) = module.scope.imports.get(name)
            && (origin.starts_with(&module.path) || module.scope.exported.contains(name))
        {
            found.declared.extend(self.follow(id, name, imports));
        }
        let own = child(&module.path, name);
        // A module does not hide a function with its name, as after `mod save; pub use save::*;`.
        let is_module = !self.source.modules_at(&own).is_empty();
        if is_module || module.scope.declared.contains(name) {
            found.declared.push(own.clone());
        }
        let hides_globs = found.declared.len() > before;
        for glob in self.source.globs(id).iter().filter(|glob| !hides_globs || **glob == own) {
            found.possible.push(child(glob, name));
            for &imported in self.source.modules_at(glob) {
                self.look_up(imported, origin, name, found);
            }
        }
    }
}

pub(super) fn child(parent: &[String], name: &str) -> ItemPath {
    let mut path = parent.to_vec();
    path.push(name.to_owned());
    path
}
