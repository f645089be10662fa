//! The type of an expression, as far as declarations show it.

use syn::Expr;

use super::callees::{Callees, Usage};
use super::scope::{Scope, Types};
use crate::source::{FunctionId, last_word, name_of, ungrouped, words};

impl Scope<'_> {
    pub(super) fn types_of(&self, expr: &Expr) -> Types {
        let expr = ungrouped(expr);
        match expr {
            Expr::Await(syn::ExprAwait { base: inner, .. })
            | Expr::Try(syn::ExprTry { expr: inner, .. })
            | Expr::Unary(syn::ExprUnary { expr: inner, .. })
            | Expr::Index(syn::ExprIndex { expr: inner, .. })
            | Expr::Reference(syn::ExprReference { expr: inner, .. }) => self.types_of(inner),
            Expr::Field(field) => self.types_of_field(&self.types_of(&field.base), &field.member),
            Expr::Struct(literal) => self.resolve(&words(&literal.path)),
            Expr::Macro(call) if self.index.macros(&last_word(&call.mac.path)).is_empty() => {
                vec![words(&call.mac.path)]
            }
            _ if let Some(variable) = self.variable(expr) => variable.types.clone(),
            Expr::Path(path) if self.functions_at(&words(&path.path), None).is_empty() => {
                let mut types = self.resolve(&words(&path.path));
                // A static that a macro declares is not a type.
                if !last_word(&path.path).contains(char::is_lowercase) {
                    types.retain(|path| self.index.types.contains_key(path));
                }
                types
            }
            Expr::Call(call) => self.types_of_call(call),
            Expr::MethodCall(call) => self.types_of_method_call(call),
            _ => Types::new(),
        }
    }

    fn types_of_call(&self, call: &syn::ExprCall) -> Types {
        let (Expr::Path(callee), None) = (&*call.func, self.variable(&call.func)) else {
            return Types::new();
        };
        let path = words(&callee.path);
        if let Some(&function) = self.functions_at(&path, Some(call.args.len())).first() {
            return self.returned_by(function);
        }
        // The path is a tuple struct, a constructor such as `Store::default`, or a wrapper such as
        // `Arc::new`.
        let mut types = self.resolve(&path);
        types.extend(self.resolve(&path[..path.len() - 1]));
        types.extend(call.args.first().map_or_default(|argument| self.types_of(argument)));
        types
    }

    fn types_of_method_call(&self, call: &syn::ExprMethodCall) -> Types {
        let mut types = self.types_of(&call.receiver);
        if let Some(&method) = self.methods_of(&types, &name_of(&call.method), call.args.len() + 1).first() {
            return self.returned_by(method);
        }
        if !matches!(self.methods_by_name(call, &types, Usage::Other), Callees::Foreign) {
            return Types::new();
        }
        // Another crate's method keeps the type, as `clone` and `lock` do, or names it, as `data::<Store>`
        // does.
        for argument in call.turbofish.iter().flat_map(|list| &list.args) {
            if let syn::GenericArgument::Type(named) = argument {
                self.add_types(self.function.module, named, &mut types);
            }
        }
        types
    }

    pub(super) fn returned_by(&self, function: FunctionId) -> Types {
        Scope::new(self.index, self.index.function(function)).returned_types()
    }
}
