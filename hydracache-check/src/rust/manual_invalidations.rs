//! What a manual invalidation covers, such as `cache.invalidate_tag(Tag::entity("user", id))`.

use syn::{Expr, ExprMethodCall, GenericArgument, Type};

use super::scope::{Scope, has_type};
use super::text::{arguments, without_conversions};
use crate::model::effects::Invalidation;
use crate::model::effects::Invalidation::{Collection, Row, Tag, Trusted};
use crate::source::{ItemPath, called_path, name_of, words};

impl Scope<'_> {
    /// Empty unless the call is one of HydraCache's invalidations.
    pub(super) fn invalidations_of(&self, call: &ExprMethodCall) -> Vec<Invalidation> {
        // A transaction has the same methods as a cache, with an `s`.
        let method = name_of(&call.method).replace("invalidates_", "invalidate_");
        let known = match (&*method, call.args.first()) {
            ("invalidate_tag" | "invalidate_tags" | "invalidate_collection", Some(tags)) => {
                self.tags_of(tags)
            }
            ("invalidate_entity_named", Some(name)) => self.row_named(name),
            ("invalidate_entity", Some(_)) => {
                self.type_argument(call).map(|path| vec![Row(path.clone()), Collection(path)])
            }
            ("invalidate_row", Some(_)) => None,
            ("invalidate_key" | "invalidate_namespace" | "invalidate_prefix", Some(key)) => {
                Some(self.function_of_key(key).unwrap_or_else(|| vec![Trusted("computed key")]))
            }
            ("remove", Some(key)) => return self.function_of_key(key).unwrap_or_default(),
            ("invalidate_all", None) if call.method == "invalidates_all" => Some(vec![Trusted("flush")]),
            ("flush" | "clear", None) if self.is_cache(&call.receiver) => Some(vec![Trusted("flush")]),
            _ => return Vec::new(),
        };
        known.unwrap_or_else(|| vec![Trusted("computed tag")])
    }

    /// The tags in an expression, or `None` if one of them is computed.
    pub(super) fn tags_of(&self, expr: &Expr) -> Option<Vec<Invalidation>> {
        match without_conversions(expr) {
            Expr::Array(list) => self.tags_of_all(list.elems.iter()),
            Expr::Macro(call) if call.mac.path.is_ident("vec") => {
                self.tags_of_all(arguments(&call.mac).iter())
            }
            Expr::Call(call) => {
                let Expr::Path(callee) = &*call.func else { return None };
                let mut path = words(&callee.path);
                match &*path.pop()? {
                    "entity" if self.type_at(&path)?.last()? == "Tag" => self.row_named(call.args.first()?),
                    "entity_tag" => Some(vec![Row(self.type_at(&path)?)]),
                    "collection_tag" => Some(vec![Collection(self.type_at(&path)?)]),
                    _ => None,
                }
            }
            name if let Some(variable) = self.variable(name) => variable.tags.clone(),
            other => Some(vec![Tag(self.text_of(other)?)]),
        }
    }

    fn tags_of_all<'e>(&self, list: impl Iterator<Item = &'e Expr>) -> Option<Vec<Invalidation>> {
        Some(list.map(|tag| self.tags_of(tag)).collect::<Option<Vec<_>>>()?.concat())
    }

    fn row_named(&self, entity: &Expr) -> Option<Vec<Invalidation>> {
        Some(vec![Tag(format!("{}:{{}}", self.text_of(entity)?))])
    }

    fn type_argument(&self, call: &ExprMethodCall) -> Option<ItemPath> {
        match call.turbofish.as_ref()?.args.first()? {
            GenericArgument::Type(Type::Path(named)) => self.type_at(&words(&named.path)),
            _ => None,
        }
    }

    fn type_at(&self, path: &[String]) -> Option<ItemPath> {
        self.resolve(path).into_iter().next()
    }

    /// The function in `get_user::key(id)`.
    fn function_of_key(&self, key: &Expr) -> Option<Vec<Invalidation>> {
        let functions = match without_conversions(key) {
            Expr::MethodCall(call) if call.method == "key" => self.handles_of(&call.receiver),
            other => match &words(called_path(other)?)[..] {
                [handle @ .., name] if name == "key" => self.handles_at(handle),
                _ => return None,
            },
        };
        (!functions.is_empty()).then(|| functions.into_iter().map(Invalidation::Function).collect())
    }

    fn is_cache(&self, expr: &Expr) -> bool {
        matches!(expr, Expr::MethodCall(call) if call.method == "default_cache")
            || has_type(&self.types_of(expr), |name| matches!(name, "HydraCache" | "DbCache"))
    }
}
