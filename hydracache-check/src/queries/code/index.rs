//! Looks up the program's functions and types.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap, HashSet};

use syn::Item;

use crate::source::{
    Function, FunctionId, FunctionKind, ItemPath, ModuleId, Source, last_word, name_of, words,
};

pub(super) struct Index<'a> {
    pub(super) source: &'a Source,
    /// Structs, enums, traits and aliases.
    pub(super) types: HashMap<ItemPath, (ModuleId, &'a Item)>,
    /// The constants whose text counts for the functions that use them.
    pub(super) inlined: RefCell<BTreeSet<FunctionId>>,
    /// By the name of the module, type or trait, and then by their own name.
    members: HashMap<&'a str, HashMap<&'a str, Vec<FunctionId>>>,
    /// By the whole path of the module or type. Many modules may have a `Repository`.
    exact_members: HashMap<ItemPath, HashMap<&'a str, Vec<FunctionId>>>,
    methods: HashMap<(String, usize), Vec<FunctionId>>,
    macros: HashMap<&'a str, Vec<FunctionId>>,
    /// The traits that each type implements, and the supertraits of each trait.
    traits: HashMap<String, BTreeSet<String>>,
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
            types: HashMap::new(),
            inlined: RefCell::default(),
            members: HashMap::new(),
            exact_members: HashMap::new(),
            methods: HashMap::new(),
            macros: HashMap::new(),
            traits: HashMap::new(),
            handles: HashMap::new(),
            names: source.functions.iter().map(|function| &*function.name).chain(source.aliases()).collect(),
            modules: source.modules.iter().flat_map(|module| &module.path).map(String::as_str).collect(),
        };
        for (id, module) in source.modules.iter().enumerate() {
            for item in &module.items {
                index.add_item(id, item);
            }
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
        let parent = &function.path[function.path.len() - 2];
        for parent in function.of_trait.iter().chain([parent]).collect::<BTreeSet<_>>() {
            self.members.entry(parent).or_default().entry(name).or_default().push(id);
        }
        for parent in self.parents_of(function) {
            self.exact_members.entry(parent).or_default().entry(name).or_default().push(id);
        }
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

    /// The function's module or type. A default method has none, because its trait may have other
    /// implementations.
    fn parents_of(&self, function: &Function) -> Vec<ItemPath> {
        match &function.self_type {
            Some(syn::Type::Path(own)) => {
                let mut types = self.source.resolve(function.module, &words(&own.path));
                types.retain(|path| self.types.contains_key(path));
                types
            }
            None if function.owner.is_none() => vec![function.path[..function.path.len() - 1].to_vec()],
            _ => Vec::new(),
        }
    }

    fn add_item(&mut self, module: ModuleId, item: &'a Item) {
        let name = match item {
            Item::Struct(item) => &item.ident,
            Item::Enum(item) => &item.ident,
            Item::Type(item) => &item.ident,
            Item::Trait(item) => {
                for bound in &item.supertraits {
                    if let syn::TypeParamBound::Trait(bound) = bound {
                        self.traits.entry(name_of(&item.ident)).or_default().insert(last_word(&bound.path));
                    }
                }
                &item.ident
            }
            Item::Impl(block) => {
                if let (Some((implemented, _)), syn::Type::Path(own)) = (&block.trait_, &*block.self_ty) {
                    self.traits.entry(last_word(&own.path)).or_default().insert(last_word(implemented));
                }
                return;
            }
            _ => return,
        };
        self.types
            .insert([self.source.modules[module].path.clone(), vec![name_of(name)]].concat(), (module, item));
    }

    pub(super) fn function(&self, id: FunctionId) -> &'a Function {
        &self.source.functions[id]
    }

    /// Whether the name may mean one of the program's functions or handles. Most names do not, and need not
    /// be resolved.
    pub(super) fn has_name(&self, name: &str) -> bool {
        self.names.contains(name) || self.handles.contains_key(name)
    }

    /// The functions with this name in each module or type that is called `parent`. For a trait, these are
    /// all implementations.
    pub(super) fn members(&self, parent: &str, name: &str) -> &[FunctionId] {
        self.members.get(parent).and_then(|members| members.get(name)).map_or(&[], Vec::as_slice)
    }

    pub(super) fn exact_members(&self, parent: &[String], name: &str) -> &[FunctionId] {
        self.exact_members.get(parent).and_then(|members| members.get(name)).map_or(&[], Vec::as_slice)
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

    pub(super) fn traits_of(&self, name: &str) -> impl Iterator<Item = &String> {
        self.traits.get(name).into_iter().flatten()
    }

    /// Whether the path begins in the source that the check reads.
    pub(super) fn is_in_source(&self, path: &[String]) -> bool {
        path.first().is_some_and(|first| self.modules.contains(&**first))
    }
}
