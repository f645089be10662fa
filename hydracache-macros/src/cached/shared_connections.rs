//! Arguments that are not `&mut`, and whose type does not show whether they are a transaction.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use syn::{GenericParam, Type, WherePredicate};

use super::signature::{Argument, Signature};
use crate::parsing::types::{opaque, type_argument};
use crate::parsing::values::{mentions, words_of};

/// No connection has these bounds.
const OTHER_TRAITS: &str = "Fn FnMut FnOnce AsyncFn AsyncFnMut AsyncFnOnce Future IntoFuture Iterator IntoIterator \
                            Stream Into AsRef Display ToString Serialize KeySegment";

/// An argument that the runtime must ask.
pub(crate) struct SharedConnection<'a> {
    pub(crate) argument: &'a Argument,
    /// Its bounds say that it is a connection of SeaORM or sqlx. The names of other traits are too common.
    pub(crate) is_declared: bool,
    /// Its type tells nothing, but it may have `is_autocommit`, as in rusqlite.
    pub(crate) may_autocommit: bool,
    /// For a `dyn ConnectionTrait`: the number of pointers before it.
    pub(crate) pointers_to_dyn: Option<usize>,
}

impl Signature {
    /// Generic arguments, and those that may be an alias of a transaction or an `Option` of one. Also the
    /// `RestrictedConnection` of SeaORM, whose check of permissions a hit would skip.
    /// `names_patterns`: the generated function has a name for each pattern.
    pub(crate) fn shared_connections(
        &self,
        names_patterns: bool,
    ) -> impl Iterator<Item = SharedConnection<'_>> {
        let can_ask = move |argument: &&Argument| {
            !argument.is_exclusive() && (names_patterns || argument.pattern.is_none())
        };
        self.unconditional_arguments().filter(can_ask).filter_map(|argument| {
            let ty = argument.ty.to_token_stream();
            let bounds = self.bounds_of(&ty);
            let words = words_of(&quote!(#ty #bounds));
            let has = |wanted: &str| words.iter().any(|word| word == wanted);
            let is_declared = has("ConnectionTrait")
                || (opaque(&argument.ty).is_some() && is_executor(&ty))
                || is_executor(&bounds);
            let is_generic = opaque(&argument.ty).is_some()
                || self.type_parameters().any(|name| mentions(&ty, &name.to_string()))
                || is_parameter_of_block(&argument.ty);
            let is_asked = is_declared
                || has("RestrictedConnection")
                || (is_generic
                    && !has("Fn")
                    && words.iter().any(|word| word.ends_with("Executor") || word == "Acquire"))
                || (!OTHER_TRAITS.split_whitespace().any(has)
                    && (is_generic || is_named_like_one(&argument.ty)));
            let pointers_to_dyn = pointers_to_dyn(&argument.ty).filter(|_| is_declared);
            let may_autocommit = !is_asked && is_borrowed_connection(argument);
            (is_asked || may_autocommit).then_some(SharedConnection {
                argument,
                is_declared,
                may_autocommit,
                pointers_to_dyn,
            })
        })
    }

    /// The bounds of the type parameters in a type.
    fn bounds_of(&self, ty: &TokenStream) -> TokenStream {
        let mut all = TokenStream::new();
        for generics in self.all_generics() {
            for parameter in &generics.params {
                if let GenericParam::Type(parameter) = parameter
                    && mentions(ty, &parameter.ident.to_string())
                {
                    parameter.bounds.to_tokens(&mut all);
                }
            }
            for predicate in generics.where_clause.iter().flat_map(|clause| &clause.predicates) {
                if let WherePredicate::Type(predicate) = predicate
                    && mentions(ty, &referent(&predicate.bounded_ty).to_token_stream().to_string())
                {
                    predicate.bounds.to_tokens(&mut all);
                }
            }
        }
        all
    }
}

/// `T` in `&T`, for a bound such as `for<'e> &'e T: Executor<'e>`.
fn referent(ty: &Type) -> &Type {
    if let Type::Reference(reference) = ty { &reference.elem } else { ty }
}

/// Whether bounds name an executor of sqlx. Unlike other traits with these names, each has a lifetime.
fn is_executor(bounds: &TokenStream) -> bool {
    let text = bounds.to_string().replace(char::is_whitespace, "");
    !words_of(bounds).iter().any(|word| word.contains("Fn"))
        && (text.contains("Executor<'") || text.contains("Acquire<'"))
}

/// `DatabaseConnection` is the pool of SeaORM.
fn is_borrowed_connection(argument: &Argument) -> bool {
    let (name, ty) = (&argument.name, &argument.ty);
    let words = words_of(&quote!(#name #ty));
    let is_shared = matches!(ty, Type::Reference(_))
        || ["Arc", "Rc"].iter().any(|pointer| type_argument(ty, pointer).is_some());
    is_shared
        && words.iter().any(|word| word.to_lowercase().contains("conn"))
        && !words.iter().any(|word| word == "DatabaseConnection")
}

/// An attribute on a method does not see the generics of its block. They are named like `C` or `DB`.
fn is_parameter_of_block(ty: &Type) -> bool {
    match ty {
        Type::Reference(reference) => is_parameter_of_block(&reference.elem),
        Type::Path(path) => path.path.get_ident().is_some_and(|name| {
            let name = name.to_string();
            name.len() <= 2 && name.bytes().all(|letter| letter.is_ascii_uppercase())
        }),
        _ => false,
    }
}

/// A transaction that is passed by value is ended by the function, and is no concern here.
fn is_named_like_one(ty: &Type) -> bool {
    let is_option = type_argument(ty, "Option").is_some();
    let is_like_one = |word: &String| {
        ["Transaction", "Executor", "Tx", "Txn"].iter().any(|end| word.ends_with(end))
            || (is_option && word.contains("Conn"))
    };
    let is_shared = is_option
        || matches!(ty, Type::Reference(_))
        || ["Arc", "Rc"].iter().any(|pointer| type_argument(ty, pointer).is_some());
    let ty = ty.to_token_stream();
    (is_shared || mentions(&ty, "DatabaseExecutor")) && words_of(&ty).iter().any(is_like_one)
}

fn pointers_to_dyn(ty: &Type) -> Option<usize> {
    let pointee = match ty {
        Type::TraitObject(_) => return Some(0),
        Type::Paren(paren) => return pointers_to_dyn(&paren.elem),
        Type::Reference(reference) => &reference.elem,
        _ => ["Arc", "Rc", "Box"].into_iter().find_map(|pointer| type_argument(ty, pointer))?,
    };
    Some(pointers_to_dyn(pointee)? + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_may_be_a_transaction_is_asked() {
        for (function, expected) in [
            ("fn f(db: &impl ConnectionTrait)", Some((true, None))),
            ("fn f<Db>(db: &Db) where Db: sea_orm::ConnectionTrait", Some((true, None))),
            ("fn f(db: &(dyn ConnectionTrait + Send))", Some((true, Some(1)))),
            ("fn f(db: &Arc<dyn ConnectionTrait>)", Some((true, Some(2)))),
            ("fn f<'e>(db: impl PgExecutor<'e>)", Some((true, None))),
            ("fn f<E>(db: &E) where for<'e> &'e E: Executor<'e>", Some((true, None))),
            ("fn f(tasks: &impl Executor)", Some((false, None))),
            ("fn f(db: &rusqlite::Connection)", Some((false, None))),
            ("fn f(&self, db: &C)", Some((false, None))),
            ("fn f(db: Option<&DatabaseTransaction>)", Some((false, None))),
            ("fn f(db: &AppTx)", Some((false, None))),
            ("fn f(tx: Arc<Mutex<Transaction<Sqlite>>>)", Some((false, None))),
            ("fn f((db, id): (impl PgExecutor<'_> + Into<A>, u8))", Some((true, None))),
            ("fn f(db: Extension<RestrictedConnection>)", Some((false, None))),
            ("fn f(tx: AppTx)", None),
            ("fn f(db: &DatabaseConnection, pool: &PgPool, repository: &dyn Repository)", None),
            ("fn f<F: Fn(u64)>(name: impl Into<String>, then: F, id: u64)", None),
            ("fn f(conn: &mut impl Connection)", None),
        ] {
            let signature = Signature::new(syn::parse_str(&format!("{function} {{}}")).unwrap(), None);
            let found =
                signature.shared_connections(true).next().map(|it| (it.is_declared, it.pointers_to_dyn));
            assert_eq!(found, expected, "{function}");
        }
    }
}
