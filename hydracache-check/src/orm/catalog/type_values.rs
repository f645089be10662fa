//! The value that a declared type stands for.

use syn::{GenericArgument, PathArguments, Type, TypeParamBound, WherePredicate};

use super::{Catalog, Library};
use crate::model::effects::ALL;
use crate::orm::value::{ActiveModel, Column, Origin, Value};
use crate::source::{Function, ItemPath, ModuleId, last_word, words};

/// Where a name is looked up.
#[derive(Clone, Copy)]
pub(crate) struct Scope<'a> {
    pub(crate) module: ModuleId,
    self_type: Option<&'a Type>,
    generics: [Option<&'a syn::Generics>; 2],
    /// The type parameters whose arguments are known.
    arguments: &'a [(String, &'a Value)],
}

impl<'a> Scope<'a> {
    pub(crate) fn of_module(module: ModuleId) -> Self {
        Self { module, self_type: None, generics: [None, None], arguments: &[] }
    }

    pub(crate) fn of_struct(module: ModuleId, item: &'a syn::ItemStruct) -> Self {
        Self { module, self_type: None, generics: [Some(&item.generics), None], arguments: &[] }
    }

    pub(crate) fn of_function(function: &'a Function) -> Self {
        let own = function.signature.as_ref().map(|signature| &signature.generics);
        let generics = [own, Some(&function.outer_generics)];
        Self { self_type: function.self_type.as_ref(), generics, ..Self::of_module(function.module) }
    }

    pub(super) fn with_arguments(self, arguments: &'a [(String, &'a Value)]) -> Self {
        Self { arguments, ..self }
    }

    /// Whether a type parameter stands for a table or its rows, as in `E: EntityTrait`.
    pub(crate) fn has_table_parameter(self) -> bool {
        let mut parameters = self.generics.into_iter().flatten().flat_map(syn::Generics::type_params);
        parameters.any(|parameter| self.is_table_parameter(&parameter.ident.to_string()))
    }

    /// Whether a value of this type shows which table such a parameter stands for.
    pub(crate) fn is_of_any_table(self, declared: &Type) -> bool {
        match declared {
            Type::Reference(syn::TypeReference { elem, .. }) | Type::Slice(syn::TypeSlice { elem, .. }) => {
                self.is_of_any_table(elem)
            }
            Type::ImplTrait(opaque) => opaque.bounds.iter().any(is_bound_of_table),
            Type::Path(named) if named.qself.is_none() => match &words(&named.path)[..] {
                [name] if self.is_table_parameter(name) => true,
                [name, associated] if associated.ends_with("Model") => self.is_table_parameter(name),
                _ => type_arguments(&named.path).into_iter().any(|inner| self.is_of_any_table(inner)),
            },
            _ => false,
        }
    }

    fn is_table_parameter(self, name: &str) -> bool {
        self.bounds_of(name).into_iter().flatten().any(is_bound_of_table)
    }

    /// The bounds of `name`, if it is a type parameter.
    fn bounds_of(self, name: &str) -> Option<Vec<&'a TypeParamBound>> {
        let generics = self.generics.into_iter().flatten();
        let parameter =
            generics.clone().flat_map(syn::Generics::type_params).find(|one| one.ident == name)?;
        let mut bounds: Vec<_> = parameter.bounds.iter().collect();
        for predicate in generics.flat_map(|one| &one.where_clause).flat_map(|clause| &clause.predicates) {
            if let WherePredicate::Type(predicate) = predicate
                && matches!(&predicate.bounded_ty, Type::Path(bounded) if bounded.path.is_ident(name))
            {
                bounds.extend(&predicate.bounds);
            }
        }
        Some(bounds)
    }
}

impl Catalog<'_> {
    /// What `path` may mean, best first. It is empty if that depends on a type parameter.
    pub(crate) fn resolve(&self, scope: Scope<'_>, path: &[String]) -> Vec<ItemPath> {
        let Some((first, rest)) = path.split_first() else { return Vec::new() };
        if first == "Self" {
            let Some(Type::Path(own)) = scope.self_type else { return Vec::new() };
            return self.resolve(Scope { self_type: None, ..scope }, &[&words(&own.path), rest].concat());
        }
        if scope.bounds_of(first).is_some() {
            return Vec::new();
        }
        let mut candidates = self.source.resolve(scope.module, path);
        // What a derive or `table!` defines in this module hides a glob import.
        let module = self.source.modules[scope.module].path.as_slice();
        if self.table_at(Library::SeaOrm, module).is_some() {
            candidates.sort_by_key(|candidate| candidate.strip_prefix(module) != Some(path));
        }
        candidates
    }

    pub(crate) fn value_of_type(&self, scope: Scope<'_>, declared: &Type) -> Value {
        match declared {
            Type::Reference(syn::TypeReference { elem, .. })
            | Type::Slice(syn::TypeSlice { elem, .. })
            | Type::Array(syn::TypeArray { elem, .. })
            | Type::Paren(syn::TypeParen { elem, .. })
            | Type::Group(syn::TypeGroup { elem, .. }) => self.value_of_type(scope, elem),
            Type::Tuple(tuple) => {
                Value::Tuple(tuple.elems.iter().map(|part| self.value_of_type(scope, part)).collect())
            }
            Type::ImplTrait(syn::TypeImplTrait { bounds, .. })
            | Type::TraitObject(syn::TypeTraitObject { bounds, .. }) => self.value_of_bounds(scope, bounds),
            Type::Path(path) if path.qself.is_none() => self.value_of_path(scope, &path.path),
            _ => Value::Unknown,
        }
    }

    /// The value of the type `path`, without its type arguments.
    pub(crate) fn value_of_name(&self, scope: Scope<'_>, path: &[String]) -> Value {
        if let [name] = path
            && let Some(bounds) = scope.bounds_of(name)
        {
            let given =
                scope.arguments.iter().find(|(parameter, value)| parameter == name && !value.is_unknown());
            if let Some((_, value)) = given {
                return (*value).clone();
            }
            // Without the generics, because a bound may mention its own parameter.
            return self.value_of_bounds(Scope::of_module(scope.module), bounds);
        }
        let candidates = self.resolve(scope, path);
        if let Some(known) = candidates.iter().find_map(|candidate| self.type_at(candidate)) {
            return known;
        }
        match candidates.first().and_then(|candidate| candidate.last()).map(String::as_str) {
            None | Some("Entity" | "Model" | "ModelEx" | "ActiveModel" | "ActiveModelEx") => Value::Unknown,
            Some(name) => Value::Foreign(name.to_owned()),
        }
    }

    /// The type at an absolute path, if the program or one of its derives declares it.
    pub(crate) fn type_at(&self, path: &[String]) -> Option<Value> {
        let (name, module) = path.split_last()?;
        if let Some(table) = self.table_at(Library::SeaOrm, module) {
            let is_nested = name.ends_with("Ex");
            match name.as_str() {
                "Entity" => return Some(Value::Entity(table)),
                "EntityLoader" => return Some(Value::Built(Some(table))),
                "Model" | "ModelEx" => return Some(Value::Model { table, is_nested }),
                "ActiveModel" | "ActiveModelEx" => {
                    return Some(Value::Active(ActiveModel { table, origin: Origin::Elsewhere, is_nested }));
                }
                "Column" => return Some(Value::Columns(vec![Column { table, name: ALL.to_owned() }])),
                _ => {}
            }
        }
        if name == "table" || name == "BoxedQuery" {
            return self.diesel_table_at(module).map(|table| Value::Built(Some(table)));
        }
        self.types.contains_key(path).then(|| Value::own(path))
    }

    fn value_of_path(&self, scope: Scope<'_>, path: &syn::Path) -> Value {
        let outer = self.value_of_name(scope, &words(path));
        if let Value::Own(own, _) = outer {
            let arguments =
                type_arguments(path).into_iter().map(|argument| self.value_of_type(scope, argument));
            return Value::Own(own, arguments.collect());
        }
        let Value::Foreign(name) = &outer else { return outer };
        // Any other wrapper counts as its first argument. That of a map is its key, and that of a pool its
        // driver.
        if is_connection_type(name) || name.ends_with("Map") {
            return outer;
        }
        match type_arguments(path).first().map(|content| self.value_of_type(scope, content)) {
            Some(built @ Value::Built(_)) => built,
            content if is_statement_type(name) => Value::Built(content.and_then(|content| content.entity())),
            Some(content) => content,
            None => outer,
        }
    }

    fn value_of_bounds<'b>(
        &self,
        scope: Scope<'_>,
        bounds: impl IntoIterator<Item = &'b TypeParamBound>,
    ) -> Value {
        for bound in bounds {
            let TypeParamBound::Trait(bound) = bound else { continue };
            let value = self.value_of_name(scope, &words(&bound.path));
            let Value::Foreign(name) = &value else { return value };
            if is_connection_type(name) {
                return value;
            }
            if matches!(name.as_str(), "Future" | "Iterator" | "IntoIterator" | "Stream") {
                return self.value_of_path(scope, &bound.path);
            }
        }
        Value::Unknown
    }
}

pub(crate) fn type_arguments(path: &syn::Path) -> Vec<&Type> {
    let Some(PathArguments::AngleBracketed(list)) = path.segments.last().map(|last| &last.arguments) else {
        return Vec::new();
    };
    let types = list.args.iter().filter_map(|argument| match argument {
        GenericArgument::Type(content) => Some(content),
        GenericArgument::AssocType(content) => Some(&content.ty),
        _ => None,
    });
    types.collect()
}

fn is_bound_of_table(bound: &TypeParamBound) -> bool {
    let TypeParamBound::Trait(bound) = bound else { return false };
    let name = last_word(&bound.path);
    matches!(&*name, "ActiveModelTrait" | "EntityTrait" | "IntoActiveModel" | "ModelTrait")
        || matches!(
            &*name,
            "FilterDsl" | "FindDsl" | "HasTable" | "Identifiable" | "IntoUpdateTarget" | "Table"
        )
}

pub(crate) fn is_connection_type(name: &str) -> bool {
    let endings = ["Connection", "Conn", "Transaction", "Executor", "Pool", "Database", "Db"];
    endings.iter().any(|ending| name.trim_end_matches("Trait").ends_with(ending))
}

fn is_statement_type(name: &str) -> bool {
    const NAMES: [&str; 12] = [
        "Insert",
        "InsertMany",
        "TryInsert",
        "UpdateOne",
        "UpdateMany",
        "DeleteOne",
        "DeleteMany",
        "Paginator",
        "BoxedQuery",
        "IntoBoxed",
        "SqlQuery",
        "BoxedSqlQuery",
    ];
    name.starts_with("Select") || name.ends_with("Statement") || NAMES.contains(&name)
}
