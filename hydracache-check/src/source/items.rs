//! Splits a parsed file into modules and functions.

use std::mem;

use syn::visit_mut::{self, VisitMut};
use syn::{Attribute, Block, Expr, Ident, ImplItem, Item, Signature, Stmt, TraitItem, Type, Visibility};

use super::{
    Function, FunctionKind, ItemPath, Module, ModuleId, Source, cfg, last_word, line_of, macro_contents,
    name_of, names, strings_in, words,
};

/// The `impl` block or the trait around a function.
#[derive(Default)]
struct Owner {
    name: Option<String>,
    self_type: Option<Type>,
    trait_path: Vec<String>,
    generics: syn::Generics,
    attributes: Vec<Attribute>,
}

/// What a function, a constant and a macro have in common.
struct Definition {
    name: Ident,
    kind: FunctionKind,
    /// `None` if it is as visible as its module.
    visibility: Option<Visibility>,
    attributes: Vec<Attribute>,
    signature: Option<Signature>,
    body: Block,
}

impl Definition {
    fn function(
        attributes: Vec<Attribute>,
        visibility: Option<Visibility>,
        signature: Signature,
        body: Block,
    ) -> Self {
        let name = signature.ident.clone();
        Self { name, kind: FunctionKind::Function, visibility, attributes, signature: Some(signature), body }
    }

    fn constant(name: Ident, values: impl IntoIterator<Item = Expr>) -> Self {
        let stmts = values.into_iter().map(|value| Stmt::Expr(value, None)).collect();
        let body = Block { brace_token: syn::token::Brace::default(), stmts };
        let kind = FunctionKind::Constant;
        Self { name, kind, visibility: None, attributes: Vec::new(), signature: None, body }
    }
}

impl Module {
    /// The module that a `mod` item in this one declares.
    pub(super) fn child(&self, item: &syn::ItemMod) -> Self {
        let path = names::child(&self.path, &name_of(&item.ident));
        Self { path, file: self.file, visible_in: self.visible_in(&item.vis), ..Self::default() }
    }

    /// The module within which code can refer to an item of this one. Empty if all code can.
    fn visible_in(&self, visibility: &Visibility) -> ItemPath {
        let length = match visibility {
            Visibility::Public(_) => 0,
            Visibility::Restricted(to) if to.path.is_ident("super") => self.path.len() - 1,
            Visibility::Restricted(to) if words(&to.path)[0] == "crate" => to.path.segments.len(),
            _ => self.path.len(),
        };
        self.path.iter().take(length.max(self.visible_in.len())).cloned().collect()
    }
}

impl Source {
    pub(super) fn add_module(&mut self, module: Module, items: Vec<Item>) -> ModuleId {
        let id = self.modules.len();
        if module.outer.is_none() {
            self.modules_by_path.entry(module.path.clone()).or_default().push(id);
        }
        self.modules.push(module);
        for item in items {
            self.add_item(id, item);
        }
        id
    }

    fn add_item(&mut self, module: ModuleId, item: Item) {
        // The items that come from a macro have not been filtered yet.
        if cfg::is_excluded(cfg::attributes_of_item(&item)) {
            return;
        }
        self.modules[module].scope.declare(&item);
        let free = Owner::default();
        match item {
            Item::Fn(item) => {
                let function = Definition::function(item.attrs, Some(item.vis), item.sig, *item.block);
                self.define(module, &free, function);
            }
            Item::Const(item) => self.define(module, &free, Definition::constant(item.ident, [*item.expr])),
            Item::Static(item) => self.define(module, &free, Definition::constant(item.ident, [*item.expr])),
            Item::Mod(item) => {
                let child = self.modules[module].child(&item);
                if let Some((_, items)) = item.content {
                    self.add_module(child, items);
                }
            }
            Item::Impl(block) => self.add_impl(module, block),
            Item::Trait(block) => self.add_trait(module, block),
            Item::Macro(item) => self.add_macro(module, item),
            Item::Use(_) => {}
            other => self.modules[module].items.push(other),
        }
    }

    fn add_impl(&mut self, module: ModuleId, mut block: syn::ItemImpl) {
        let owner = Owner {
            name: Some(name_of_type(&block.self_ty)),
            self_type: Some((*block.self_ty).clone()),
            trait_path: block.trait_.as_ref().map_or_default(|(path, _)| words(path)),
            generics: block.generics.clone(),
            attributes: block.attrs.clone(),
        };
        for item in mem::take(&mut block.items) {
            match item {
                ImplItem::Fn(item) => {
                    let visibility = owner.trait_path.is_empty().then_some(item.vis);
                    let function = Definition::function(item.attrs, visibility, item.sig, item.block);
                    self.define(module, &owner, function);
                }
                ImplItem::Const(item) => {
                    self.define(module, &owner, Definition::constant(item.ident, [item.expr]));
                }
                other => block.items.push(other),
            }
        }
        self.modules[module].items.push(Item::Impl(block));
    }

    fn add_trait(&mut self, module: ModuleId, mut block: syn::ItemTrait) {
        let async_trait = block.attrs.iter().filter(|own| last_word(own.path()) == "async_trait");
        let owner = Owner {
            name: Some(name_of(&block.ident)),
            self_type: None,
            trait_path: vec![name_of(&block.ident)],
            generics: block.generics.clone(),
            attributes: async_trait.cloned().collect(),
        };
        for item in mem::take(&mut block.items) {
            match item {
                TraitItem::Fn(syn::TraitItemFn { attrs, sig, default: Some(body), .. }) => {
                    self.define(module, &owner, Definition::function(attrs, None, sig, body));
                }
                TraitItem::Const(syn::TraitItemConst { ident, default: Some((_, value)), .. }) => {
                    self.define(module, &owner, Definition::constant(ident, [value]));
                }
                other => block.items.push(other),
            }
        }
        self.modules[module].items.push(Item::Trait(block));
    }

    fn add_macro(&mut self, module: ModuleId, item: syn::ItemMacro) {
        if let Some(name) = item.ident.clone() {
            let strings =
                strings_in(item.mac.tokens.clone()).into_iter().map(|text| syn::parse_quote!(#text));
            let definition = Definition { kind: FunctionKind::Macro, ..Definition::constant(name, strings) };
            self.define(module, &Owner::default(), definition);
        } else if let Some(last) = item.mac.path.segments.last() {
            // `cfg_if!` contains items. The rest, as in `lazy_static!`, counts as a constant.
            let mut rest = Definition::constant(last.ident.clone(), []);
            rest.body.stmts = macro_contents(&item.mac).0;
            for item in take_items(&mut rest.body) {
                self.add_item(module, item);
            }
            // A call without arguments stands for the strings in the macro's definition.
            let path = &item.mac.path;
            rest.body.stmts.push(syn::parse_quote!(#path!();));
            self.define(module, &Owner::default(), rest);
        }
        self.modules[module].items.push(Item::Macro(item));
    }

    fn define(&mut self, mut module: ModuleId, owner: &Owner, mut definition: Definition) {
        let name = name_of(&definition.name);
        let parent = &self.modules[module];
        let file = parent.file;
        let path: ItemPath = parent.path.iter().chain(&owner.name).chain([&name]).cloned().collect();
        let visible_in = match &definition.visibility {
            Some(visibility) => parent.visible_in(visibility),
            None => parent.visible_in.clone(),
        };
        // A nested function runs only if it is called, so its statements are not those of this body.
        let items = take_items(&mut definition.body);
        if !items.is_empty() {
            let body = Module { path: path.clone(), file, outer: Some(module), ..Module::default() };
            module = self.add_module(body, items);
        }
        definition.attributes.extend(owner.attributes.iter().cloned());
        self.functions.push(Function {
            name,
            path,
            kind: definition.kind,
            file,
            line: line_of(definition.name.span()),
            module,
            visible_in,
            owner: owner.name.clone(),
            self_type: owner.self_type.clone(),
            of_trait: owner.trait_path.last().cloned(),
            trait_path: owner.trait_path.clone(),
            outer_generics: owner.generics.clone(),
            attributes: cfg::possible_attributes(definition.attributes),
            signature: definition.signature,
            body: definition.body,
        });
    }
}

fn name_of_type(of: &Type) -> String {
    match of {
        Type::Path(named) => last_word(&named.path),
        Type::Reference(inner) => name_of_type(&inner.elem),
        Type::Group(inner) => name_of_type(&inner.elem),
        Type::TraitObject(object) if let Some(syn::TypeParamBound::Trait(bound)) = object.bounds.first() => {
            last_word(&bound.path)
        }
        _ => "_".to_owned(),
    }
}

/// Moves the items out of a body, at any depth.
fn take_items(body: &mut Block) -> Vec<Item> {
    struct Taken(Vec<Item>);

    impl VisitMut for Taken {
        fn visit_block_mut(&mut self, block: &mut Block) {
            for statement in mem::take(&mut block.stmts) {
                match statement {
                    Stmt::Item(item) => self.0.push(item),
                    other => block.stmts.push(other),
                }
            }
            visit_mut::visit_block_mut(self, block);
        }
    }

    let mut taken = Taken(Vec::new());
    taken.visit_block_mut(body);
    taken.0
}
