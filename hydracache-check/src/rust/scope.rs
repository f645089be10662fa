//! The variables of one function, and their declared types.

use std::cell::RefCell;

use syn::{Expr, FnArg, Item, Member, Pat, ReturnType, Type};

use super::borrows::variable_of;
use super::index::Index;
use super::picks::Picks;
use crate::model::bindings::{Arguments, Value};
use crate::model::effects::Invalidation;
use crate::source::{Function, ItemPath, Macros, ModuleId, Searchable, lone_name, name_of, words};

/// For a literal list: the text of each element, or that of each part if the elements are tuples.
pub(super) type List = Vec<Vec<Option<String>>>;

/// Each type and trait that a type mentions: `Arc<dyn Store>` gives `Arc` and `Store`. Empty if it is
/// unknown.
pub(super) type Types = Vec<ItemPath>;

#[derive(Default)]
pub(super) struct Variable {
    pub(super) name: String,
    pub(super) types: Types,
    /// Its value, if it is an immutable string.
    pub(super) text: Option<String>,
    /// Its possible values, if it is an immutable string that contains a choice.
    pub(super) variants: Vec<String>,
    /// Its elements, if it is an immutable list that is written out.
    pub(super) list: Option<List>,
    /// Its value, if it is a tag or a list of tags.
    pub(super) tags: Option<Vec<Invalidation>>,
    /// The index of the string that a `push` on it continues.
    pub(super) builds: Option<usize>,
    /// The argument that it holds.
    pub(super) value: Option<Value>,
    /// Its text, if it is a prepared statement.
    pub(super) prepared: Option<String>,
    /// Its text and its parameters so far, if it is a query of sqlx.
    pub(super) query: Option<(String, Arguments)>,
    /// It may contain a query of sqlx that has not run.
    pub(super) has_query: bool,
    /// It comes from a parameter without a call, so its type is the declared one.
    pub(super) is_from_parameter: bool,
}

impl Variable {
    pub(super) fn is_string(&self) -> bool {
        self.text.is_some() || !self.variants.is_empty()
    }

    pub(super) fn texts(&self) -> Vec<String> {
        if self.variants.is_empty() { Vec::from_iter(self.text.clone()) } else { self.variants.clone() }
    }

    pub(super) fn set_texts(&mut self, mut texts: Vec<String>) {
        self.text = if texts.len() == 1 { texts.pop() } else { None };
        self.variants = texts;
    }
}

pub(super) struct Scope<'a> {
    pub(super) index: &'a Index<'a>,
    pub(super) function: &'a Function,
    /// A later variable shadows an earlier one.
    pub(super) variables: Vec<Variable>,
    /// How many constants are being evaluated around this one.
    pub(super) depth: usize,
    /// `Some` while the variants of a string are collected.
    pub(super) picks: RefCell<Option<Picks>>,
    /// Whether a name may mean a variable that was not seen.
    pub(super) is_opaque: bool,
}

impl<'a> Scope<'a> {
    pub(super) fn new(index: &'a Index<'a>, function: &'a Function) -> Self {
        Self { index, function, variables: Vec::new(), depth: 0, picks: RefCell::default(), is_opaque: false }
    }

    pub(super) fn declare_parameters(&mut self) {
        for parameter in self.function.inputs() {
            match parameter {
                FnArg::Typed(typed) => {
                    self.declare(&typed.pat, &self.types_in(self.function.module, &typed.ty));
                }
                FnArg::Receiver(_) => self.add_variable("self".to_owned(), self.own_types()),
            }
        }
        self.variables.iter_mut().for_each(|parameter| parameter.is_from_parameter = true);
    }

    pub(super) fn type_of_parameter(&self, name: &str) -> Option<&'a Type> {
        self.function.inputs().find_map(|input| match input {
            FnArg::Typed(typed) if variable_of(&typed.pat).as_deref() == Some(name) => Some(&*typed.ty),
            FnArg::Typed(_) | FnArg::Receiver(_) => None,
        })
    }

    /// For a `let` behind a `cfg` or in a macro: later code may mean the variable that this one seems to
    /// hide.
    pub(super) fn keep_hidden_text(&mut self) {
        let Some((new, earlier)) = self.variables.split_last_mut() else { return };
        if let Some(hidden) = earlier.iter().rfind(|variable| variable.name == new.name) {
            let are_known = hidden.is_string() && new.is_string();
            new.set_texts(if are_known { [hidden.texts(), new.texts()].concat() } else { Vec::new() });
            new.list = None;
        }
    }

    pub(super) fn declare(&mut self, pattern: &Pat, types: &Types) {
        match pattern {
            Pat::Ident(variable) => {
                variable.subpat.iter().for_each(|(_, inner)| self.declare(inner, types));
                self.add_variable(name_of(&variable.ident), types.clone());
            }
            Pat::Or(either) => either.cases.iter().for_each(|case| self.declare(case, types)),
            Pat::Paren(inner) => self.declare(&inner.pat, types),
            Pat::Type(typed) => self.declare(&typed.pat, &self.types_in(self.function.module, &typed.ty)),
            Pat::Reference(inner) => self.declare(&inner.pat, types),
            Pat::Guard(inner) => self.declare(&inner.pat, types),
            Pat::Tuple(syn::PatTuple { elems, .. })
            | Pat::TupleStruct(syn::PatTupleStruct { elems, .. })
            | Pat::Slice(syn::PatSlice { elems, .. }) => {
                elems.iter().for_each(|part| self.declare(part, types));
            }
            Pat::Struct(parts) => {
                let outer = self.resolve(&words(&parts.path));
                for field in &parts.fields {
                    self.declare(&field.pat, &self.types_of_field(&outer, &field.member));
                }
            }
            _ => {}
        }
    }

    fn add_variable(&mut self, name: String, types: Types) {
        self.variables.push(Variable { name, types, ..Variable::default() });
    }

    /// The index of the variable that the expression consists of.
    pub(super) fn position(&self, expr: &Expr) -> Option<usize> {
        let name = name_of(lone_name(expr)?);
        self.variables.iter().rposition(|variable| variable.name == name)
    }

    pub(super) fn variable(&self, expr: &Expr) -> Option<&Variable> {
        Some(&self.variables[self.position(expr)?])
    }

    /// What a path may mean here. `Self` gives its type, and a type parameter its bounds.
    pub(super) fn resolve(&self, path: &[String]) -> Vec<ItemPath> {
        let parents = match path.first() {
            Some(first) if first == "Self" => self.own_types(),
            Some(first) => self.bounds_of(first),
            None => Vec::new(),
        };
        if parents.is_empty() {
            return self.index.source.resolve(self.function.module, path);
        }
        parents.iter().map(|parent| [parent, &path[1..]].concat()).collect()
    }

    pub(super) fn own_types(&self) -> Types {
        let path = match &self.function.self_type {
            Some(Type::Path(own)) => words(&own.path),
            _ => self.function.owner.iter().cloned().collect(),
        };
        let mut types = self.index.source.resolve(self.function.module, &path);
        types.extend(path.iter().flat_map(|name| self.bounds_of(name)));
        types
    }

    fn bounds_of(&self, parameter: &str) -> Types {
        let mut paths = Vec::new();
        let own = self.function.signature.iter().map(|signature| &signature.generics);
        for generics in own.chain([&self.function.outer_generics]) {
            for declared in generics.type_params().filter(|declared| declared.ident == parameter) {
                paths.extend(declared.paths(Macros::Skipped));
            }
            for predicate in generics.where_clause.iter().flat_map(|clause| &clause.predicates) {
                if let syn::WherePredicate::Type(bounded) = predicate
                    && matches!(&bounded.bounded_ty, Type::Path(named) if named.path.is_ident(parameter))
                {
                    paths.extend(bounded.paths(Macros::Skipped));
                }
            }
        }
        paths.iter().flat_map(|path| self.index.source.resolve(self.function.module, path)).collect()
    }

    pub(super) fn types_in(&self, module: ModuleId, written: &Type) -> Types {
        let mut types = Types::new();
        self.add_types(module, written, &mut types);
        types
    }

    pub(super) fn add_types(&self, module: ModuleId, written: &Type, types: &mut Types) {
        for path in written.paths(Macros::Skipped) {
            if is_standard(&path) {
                types.push(path);
                continue;
            }
            let mut found = if path[0] == "Self" { self.own_types() } else { self.bounds_of(&path[0]) };
            found.extend(self.index.source.resolve(module, &path));
            for path in found {
                if types.contains(&path) {
                    continue;
                }
                let declaration = self.index.types.get(&path);
                types.push(path);
                if let Some((module, Item::Type(alias))) = declaration {
                    self.add_types(*module, &alias.ty, types);
                }
            }
        }
    }

    pub(super) fn returned_types(&self) -> Types {
        match self.function.signature.as_ref().map(|signature| &signature.output) {
            Some(ReturnType::Type(_, returned)) => self.types_in(self.function.module, returned),
            _ => Types::new(),
        }
    }

    pub(super) fn types_of_field(&self, outer: &Types, member: &Member) -> Types {
        for path in outer {
            let Some((module, Item::Struct(declared))) = self.index.types.get(path) else { continue };
            let mut fields = declared.fields.iter().zip(declared.fields.members());
            let Some((field, _)) = fields.find(|(_, own)| own == member) else { continue };
            let mut types = self.types_in(*module, &field.ty);
            // The field's type may be one of the struct's type arguments.
            let mut parameters = declared.generics.type_params();
            if parameters.any(|parameter| has_type(&types, |name| parameter.ident == name)) {
                types.extend(outer.iter().filter(|other| *other != path).cloned());
            }
            return types;
        }
        Types::new()
    }
}

/// The most frequent types, which need not be resolved.
fn is_standard(path: &[String]) -> bool {
    matches!(path, [name] if matches!(&**name, "Arc" | "Box" | "Option" | "String" | "Vec" | "bool" | "f64" | "i32" | "i64" | "str" | "u32" | "u64" | "usize"))
}

pub(super) fn has_type(types: &Types, fits: impl Fn(&str) -> bool) -> bool {
    types.iter().filter_map(|path| path.last()).any(|name| fits(name))
}
