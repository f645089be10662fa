//! Decides which of the program's functions a call means.

use syn::{Expr, ExprMethodCall, Item};

use super::scope::{Scope, Types, has_type};
use crate::source::{Function, FunctionId, ItemPath, arguments_of, called_path, name_of, words};
use crate::vocabulary::drivers;

pub(super) enum Callees {
    /// One method, or the implementations of one trait method.
    Known(Vec<FunctionId>),
    /// The methods that it may mean.
    Ambiguous(Vec<FunctionId>),
    /// A method of another crate.
    Foreign,
}

/// What happens to the result of a call. It tells `map.insert(..)` from `users.insert(..).await`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Usage {
    Awaited,
    /// With `?` or `;`, so it is not a future.
    Consumed,
    Other,
}

impl Scope<'_> {
    /// The functions or constants with this path. `arity` is `None` if the path is not called.
    pub(super) fn functions_at(&self, path: &[String], arity: Option<usize>) -> Vec<FunctionId> {
        let mut found = Vec::new();
        for (parent, name) in self.resolve_function(path) {
            found.extend(self.members_of(&parent, &name, arity));
        }
        found.sort_unstable();
        found.dedup();
        found
    }

    /// The parent and the name of each function that the path may mean.
    fn resolve_function(&self, path: &[String]) -> Vec<(ItemPath, String)> {
        if !path.last().is_some_and(|name| self.index.has_name(name)) {
            return Vec::new();
        }
        self.resolve(path).into_iter().filter_map(|mut path| path.pop().map(|name| (path, name))).collect()
    }

    fn members_of(&self, parent: &[String], name: &str, arity: Option<usize>) -> Vec<FunctionId> {
        let is_trait = matches!(self.index.types.get(parent), Some((_, Item::Trait(_))));
        let mut found = self.index.exact_members(parent, name).to_vec();
        // A type has one method with a name, but a trait may have more implementations.
        if found.is_empty() || is_trait {
            let possible = self.index.possible_members(parent, name).into_iter();
            found.extend(possible.filter(|&id| self.is_member(self.index.function(id), parent)));
        }
        if found.is_empty() {
            // A trait has all methods of its supertraits. A type has only the default methods of its traits.
            let inherited = self.index.inherited_members(parent, name).into_iter();
            found.extend(inherited.filter(|&id| is_trait || self.index.function(id).self_type.is_none()));
        }
        found.retain(|&id| arity.is_none() || self.index.function(id).arity() == arity);
        found
    }

    /// Tells modules and types with the same name apart.
    fn is_member(&self, function: &Function, parent: &[String]) -> bool {
        let own = &function.path[..function.path.len() - 1];
        if own == parent {
            return true;
        }
        if function.owner.is_none() {
            // A manifest may rename a crate.
            return parent.len() > 1 && !self.index.is_in_source(parent) && own[1..] == parent[1..];
        }
        match self.index.types.get(parent) {
            None | Some((_, Item::Trait(_))) => true,
            Some(_) => {
                let types = Scope::new(self.index, function).own_types();
                types.iter().any(|path| path == parent) || !self.has_own_type(&types)
            }
        }
    }

    fn has_own_type(&self, types: &Types) -> bool {
        types.iter().any(|path| !matches!(self.index.types.get(path), None | Some((_, Item::Type(_)))))
    }

    /// The methods of the first of the types that has one with this name.
    pub(super) fn methods_of(&self, types: &Types, name: &str, arity: usize) -> Vec<FunctionId> {
        if !self.index.has_name(name) {
            return Vec::new();
        }
        for parent in types {
            let mut found = self.members_of(parent, name, Some(arity));
            found.retain(|&id| self.index.function(id).arity_as_method().is_some());
            if !found.is_empty() {
                return found;
            }
        }
        Vec::new()
    }

    pub(super) fn callees_of(&self, call: &ExprMethodCall, usage: Usage) -> Callees {
        let name = name_of(&call.method);
        let arity = call.args.len() + 1;
        if self.index.methods(&name, arity).is_empty() {
            return Callees::Foreign;
        }
        let types = self.types_of(&call.receiver);
        let by_type = self.methods_of(&types, &name, arity);
        if !by_type.is_empty() {
            return Callees::Known(by_type);
        }
        self.methods_by_name(call, &types, usage)
    }

    /// For a receiver whose type is unknown, or may get the method through `Deref` or a blanket
    /// implementation.
    pub(super) fn methods_by_name(&self, call: &ExprMethodCall, types: &Types, usage: Usage) -> Callees {
        let mut found = self.index.methods(&name_of(&call.method), call.args.len() + 1).to_vec();
        if found.is_empty() {
            return Callees::Foreign;
        }
        let is_foreign = !types.is_empty() && !self.has_own_type(types);
        found.retain(|&id| {
            let method = self.index.function(id);
            if is_foreign && !may_extend_any_type(method) && !extends_connection_of(method, types) {
                return false;
            }
            match usage {
                Usage::Awaited => {
                    method.is_async() || has_type(&self.returned_by(id), |name| name.contains("Fut"))
                }
                Usage::Consumed => !method.is_async(),
                Usage::Other => true,
            }
        });
        // Any implementation of one trait may run. Of unrelated methods only one does, and a guess would
        // blame a caller for another type's write.
        let of_trait = |id: FunctionId| self.index.function(id).of_trait.as_ref();
        match found[..] {
            [] => Callees::Foreign,
            [first, ref others @ ..]
                if others.iter().all(|&id| of_trait(id).is_some_and(|own| Some(own) == of_trait(first))) =>
            {
                Callees::Known(found)
            }
            _ => Callees::Ambiguous(found),
        }
    }

    /// The program's methods that a call may mean, although its receiver seems to be of another crate. The
    /// receiver may only have come from an iterator or a list.
    pub(super) fn namesakes_of(&self, call: &ExprMethodCall, name: &str, usage: Usage) -> Vec<FunctionId> {
        let is_of_driver = drivers::waits_for_database(name) || drivers::manages_connection(name);
        let mut methods = self.index.methods(name, call.args.len() + 1).to_vec();
        let is_named = |name: &str| {
            name.starts_with(char::is_uppercase) && !matches!(name, "Arc" | "Box" | "Option" | "Vec")
        };
        let is_known =
            || self.is_from_parameter(&call.receiver) || has_type(&self.types_of(&call.receiver), is_named);
        methods.retain(|&id| match usage {
            _ if is_of_driver || is_known() => false,
            Usage::Awaited => self.index.function(id).is_async(),
            Usage::Consumed => !self.index.function(id).is_async(),
            Usage::Other => false,
        });
        methods
    }

    /// The cached functions whose handle has this path, such as `get_user` or `Orders::find_cache`.
    pub(super) fn handles_at(&self, path: &[String]) -> Vec<FunctionId> {
        let mut found = Vec::new();
        for (parent, name) in self.resolve_function(path) {
            let is_there =
                |id: &FunctionId| self.members_of(&parent, &self.index.function(*id).name, None).contains(id);
            found.extend(self.index.handles(&name).iter().copied().filter(is_there));
        }
        found
    }

    /// The cached methods whose handle the expression returns.
    pub(super) fn handles_of(&self, expr: &Expr) -> Vec<FunctionId> {
        let Some(path) = called_path(expr).filter(|_| arguments_of(expr).is_empty()) else {
            return Vec::new();
        };
        let mut found = self.handles_at(&words(path));
        found.retain(|&id| self.index.function(id).owner.is_some());
        found
    }
}

/// Whether it is a trait's default method, or is in a block such as `impl<T: Executor> Users for T`.
fn may_extend_any_type(method: &Function) -> bool {
    let Some(owner) = &method.owner else { return false };
    method.self_type.is_none()
        || method.outer_generics.type_params().any(|parameter| parameter.ident == owner)
}

/// Whether it is in a block such as `impl Users for Pool<Sqlite>`, and the receiver may be an alias of that
/// type or give one.
fn extends_connection_of(method: &Function, receiver: &Types) -> bool {
    let fits =
        |name: &str| drivers::is_pool(name) || name.ends_with("Connection") || name.ends_with("Transaction");
    method.of_trait.is_some() && method.owner.as_deref().is_some_and(fits) && has_type(receiver, fits)
}
