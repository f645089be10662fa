//! Looks up the program's functions and types.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::slice;

use foldhash::{HashMap, HashSet};
use syn::Item;

use super::known::Known;
use super::task_locals::task_locals;
use crate::source::{
    Function, FunctionId, FunctionKind, ItemPath, ModuleId, Source, last_word, name_of, words,
};

/// Functions by their parent's path or its last word, and then by their own name.
type Members<'a> = HashMap<ItemPath, HashMap<&'a str, Vec<FunctionId>>>;

pub(super) struct Index<'a> {
    pub(super) source: &'a Source,
    pub(super) has_orm: bool,
    /// Structs, enums, traits and aliases.
    pub(super) types: HashMap<ItemPath, (ModuleId, &'a Item)>,
    /// The constants whose text counts for the functions that use them.
    pub(super) inlined: RefCell<BTreeSet<FunctionId>>,
    pub(super) known: Known,
    /// By the whole path of the module, type or trait. Many modules may have a `Repository`, and a lookup
    /// that visited them all would make the time grow with the square of the source.
    exact_members: Members<'a>,
    /// By the name of the type or trait, for the methods whose `impl` block names no declaration.
    unplaced_members: Members<'a>,
    /// By the name of the module or type, for a path that names no declaration.
    members: Members<'a>,
    /// The members of implementations, by the name of the trait.
    implementations: Members<'a>,
    methods: HashMap<(String, usize), Vec<FunctionId>>,
    macros: HashMap<&'a str, Vec<FunctionId>>,
    /// The traits that each type implements, and the supertraits of each trait. See [`Self::declarations`].
    traits: HashMap<ItemPath, BTreeSet<ItemPath>>,
    /// The paths in `types`, by their last word.
    types_by_name: HashMap<String, Vec<ItemPath>>,
    /// The cached functions, by the names of their handles.
    handles: HashMap<String, Vec<FunctionId>>,
    /// The names of all crates and modules.
    modules: HashSet<&'a str>,
    /// The names of all functions and aliases.
    names: HashSet<&'a str>,
}

impl<'a> Index<'a> {
    pub(super) fn of(source: &'a Source) -> Self {
        let mut index = Self {
            source,
            has_orm: ["diesel", "diesel_async", "sea_orm"].iter().any(|name| source.imports_from(name)),
            types: HashMap::default(),
            inlined: RefCell::default(),
            known: Known { task_locals: task_locals(source), ..Known::default() },
            unplaced_members: HashMap::default(),
            members: HashMap::default(),
            implementations: HashMap::default(),
            exact_members: HashMap::default(),
            methods: HashMap::default(),
            macros: HashMap::default(),
            traits: HashMap::default(),
            types_by_name: HashMap::default(),
            handles: HashMap::default(),
            names: source.functions.iter().map(|function| &*function.name).chain(source.aliases()).collect(),
            modules: source.modules.iter().flat_map(|module| &module.path).map(String::as_str).collect(),
        };
        for (path, declaration) in source.types() {
            index.types_by_name.entry(path[path.len() - 1].clone()).or_default().push(path.clone());
            index.types.insert(path, declaration);
        }
        for (module, item) in source.items() {
            index.add_traits(module, item);
        }
        for (id, function) in source.functions.iter().enumerate() {
            index.add_function(id, function);
        }
        index
    }

    fn add_function(&mut self, id: FunctionId, function: &'a Function) {
        let name = &*function.name;
        if function.kind == FunctionKind::Macro {
            return self.macros.entry(name).or_default().push(id);
        }
        self.add_member(id, function);
        if let Some(arity) = function.arity_as_method() {
            self.methods.entry((name.to_owned(), arity)).or_default().push(id);
        }
        if self.source.has_attribute(function, "cached") {
            let handle = match self.source.cached_option(function, "handle") {
                Some(path) => last_word(&path),
                None if function.owner.is_some() => format!("{name}_cache"),
                None => name.to_owned(),
            };
            self.handles.entry(handle).or_default().push(id);
        }
    }

    fn add_member(&mut self, id: FunctionId, function: &'a Function) {
        let name = &*function.name;
        let parent = &function.path[..function.path.len() - 1];
        let parent_name = &parent[parent.len() - 1..];
        insert(&mut self.members, parent_name, name, id);
        match &function.self_type {
            Some(syn::Type::Path(own)) => self.place(id, &words(&own.path), parent_name),
            Some(_) => insert(&mut self.unplaced_members, parent_name, name, id),
            None if function.owner.is_none() => insert(&mut self.exact_members, parent, name, id),
            None => {}
        }
        if let Some(of_trait) = &function.of_trait {
            insert(&mut self.implementations, slice::from_ref(of_trait), name, id);
            self.place(id, &function.trait_path, slice::from_ref(of_trait));
        }
    }

    /// Makes the function a member of the type or trait that its block writes as `parent`.
    fn place(&mut self, id: FunctionId, parent: &[String], parent_name: &[String]) {
        let function = self.function(id);
        let mut is_placed = false;
        for path in self.source.resolve(function.module, parent) {
            let Some((_, item)) = self.types.get(&path) else { continue };
            // An alias alone may stand for any type.
            is_placed |= !matches!(item, Item::Type(_));
            insert(&mut self.exact_members, &path, &function.name, id);
        }
        if !is_placed {
            insert(&mut self.unplaced_members, parent_name, &function.name, id);
        }
    }

    fn add_traits(&mut self, module: ModuleId, item: &Item) {
        match item {
            Item::Trait(item) => {
                for bound in &item.supertraits {
                    if let syn::TypeParamBound::Trait(bound) = bound {
                        self.add_trait(module, &[name_of(&item.ident)], &bound.path);
                    }
                }
            }
            Item::Impl(block) => {
                if let (Some((implemented, _)), syn::Type::Path(own)) = (&block.trait_, &*block.self_ty) {
                    self.add_trait(module, &words(&own.path), implemented);
                }
            }
            _ => {}
        }
    }

    fn add_trait(&mut self, module: ModuleId, owner: &[String], implemented: &syn::Path) {
        let traits = self.declarations(module, &words(implemented));
        for owner in self.declarations(module, owner) {
            self.traits.entry(owner).or_default().extend(traits.iter().cloned());
        }
    }

    /// The types and traits that a path means. If the source shows none, it gives only the path's last word,
    /// which then stands for everything with that name.
    fn declarations(&self, module: ModuleId, path: &[String]) -> Vec<ItemPath> {
        let mut found = self.source.resolve(module, path);
        found.retain(|path| self.types.contains_key(path));
        if found.is_empty() {
            found.extend(path.last().map(|name| vec![name.clone()]));
        }
        found
    }

    pub(super) fn function(&self, id: FunctionId) -> &'a Function {
        &self.source.functions[id]
    }

    /// Whether the name may mean one of the program's functions or handles. Most names do not, and need not
    /// be resolved.
    pub(super) fn has_name(&self, name: &str) -> bool {
        self.names.contains(name) || self.handles.contains_key(name)
    }

    /// For a trait, these are its default method and all implementations.
    pub(super) fn exact_members(&self, parent: &[String], name: &str) -> &[FunctionId] {
        get(&self.exact_members, parent, name)
    }

    /// The functions with this name that may belong to `parent`, although their path does not show it.
    pub(super) fn possible_members(&self, parent: &[String], name: &str) -> Vec<FunctionId> {
        let Some(parent_name) = parent.last().map(slice::from_ref) else { return Vec::new() };
        if self.types.contains_key(parent) {
            return get(&self.unplaced_members, parent_name, name).to_vec();
        }
        let mut found = get(&self.members, parent_name, name).to_vec();
        // `From::from` does not mean each implementation of that foreign trait.
        if self.types_by_name.contains_key(&parent_name[0]) {
            found.extend(get(&self.implementations, parent_name, name));
        }
        found
    }

    /// The functions with this name in the traits of a type, or in the supertraits of a trait.
    pub(super) fn inherited_members(&self, parent: &[String], name: &str) -> Vec<FunctionId> {
        let Some(parent_name) = parent.last() else { return Vec::new() };
        let mut owners = vec![slice::from_ref(parent_name)];
        if self.types.contains_key(parent) {
            owners.push(parent);
        } else {
            owners.extend(self.types_by_name.get(parent_name).into_iter().flatten().map(Vec::as_slice));
        }
        let mut found = Vec::new();
        for inherited in owners.into_iter().filter_map(|owner| self.traits.get(owner)).flatten() {
            found.extend(self.exact_members(inherited, name));
            found.extend(self.possible_members(inherited, name));
        }
        found
    }

    pub(super) fn methods(&self, name: &str, arity: usize) -> &[FunctionId] {
        self.methods.get(&(name.to_owned(), arity)).map_or(&[], Vec::as_slice)
    }

    pub(super) fn macros(&self, name: &str) -> &[FunctionId] {
        self.macros.get(name).map_or(&[], Vec::as_slice)
    }

    pub(super) fn handles(&self, name: &str) -> &[FunctionId] {
        self.handles.get(name).map_or(&[], Vec::as_slice)
    }

    /// Whether the path begins in the source that the check reads.
    pub(super) fn is_in_source(&self, path: &[String]) -> bool {
        path.first().is_some_and(|first| self.modules.contains(&**first))
    }
}

fn insert<'a>(members: &mut Members<'a>, parent: &[String], name: &'a str, id: FunctionId) {
    members.entry(parent.to_vec()).or_default().entry(name).or_default().push(id);
}

fn get<'m>(members: &'m Members, parent: &[String], name: &str) -> &'m [FunctionId] {
    members.get(parent).and_then(|members| members.get(name)).map_or(&[], Vec::as_slice)
}
