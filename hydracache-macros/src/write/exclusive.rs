//! Targets that use a `&mut` argument, which the body may change. They are evaluated before and after it.
//!
//! The body may also panic or be cancelled. So a guard borrows these arguments, lends them to the body, and
//! evaluates the targets when it is dropped. If that cannot compile, the write invalidates all that the
//! targets could name.

use proc_macro2::{TokenStream, TokenTree};
use quote::{ToTokens, quote_spanned};
use syn::ext::IdentExt;
use syn::{FnArg, Ident, Lifetime, Pat, ReceiverKind, Type};

use super::other_self::with_other_self;
use super::returned_future::lifetimes_of;
use crate::cached::signature::{Signature, bound_names};
use crate::cached::tokens::runtime_at;
use crate::diagnostics::generated;
use crate::parsing::types::opaque;
use crate::parsing::values::mentions;

/// A `&mut` argument that the body uses.
struct Exclusive {
    name: Ident,
    can_be_lent: bool,
}

/// The `&mut` arguments of a write.
pub(super) struct Exclusives(Vec<Exclusive>);

impl Exclusives {
    pub(super) fn of(signature: &Signature) -> Self {
        let body = signature.item.block.to_token_stream();
        let all = signature.item.sig.inputs.iter().flat_map(|input| Exclusive::all_in(input, signature));
        Self(all.filter(|one| one.is_in(&body)).collect())
    }

    pub(super) fn are_in(&self, code: &TokenStream) -> bool {
        self.0.iter().any(|one| one.is_in(code))
    }

    /// `again` evaluates the targets that use them, and `widest` all that those could name. Both give a
    /// `Vec`.
    pub(super) fn in_targets(
        self,
        again: TokenStream,
        widest: TokenStream,
        signature: &Signature,
    ) -> Changing {
        let used: Vec<_> = self.0.into_iter().filter(|one| one.is_in(&again)).collect();
        let body = signature.item.block.to_token_stream();
        let has_self = used.iter().any(|one| one.name == "self");
        let hides_self = captures_self(&again) || has_self && captures_self(&body);
        let can_be_lent =
            used.iter().all(|one| one.can_be_lent) && !leaves_closure(again.clone()) && !hides_self;
        let lent = can_be_lent.then(|| used.into_iter().map(|one| one.name).collect());
        Changing { lent, again, widest }
    }
}

/// Whether the argument with this name is or contains a `&mut`.
pub(super) fn is_exclusive(name: &str, signature: &Signature) -> bool {
    let mut all = signature.item.sig.inputs.iter().flat_map(|input| Exclusive::all_in(input, signature));
    all.any(|one| one.name.unraw() == name)
}

impl Exclusive {
    fn all_in(input: &FnArg, signature: &Signature) -> Vec<Self> {
        match input {
            FnArg::Typed(typed) if !matches!(*typed.pat, Pat::Ident(_)) => {
                Self::in_pattern(&typed.pat, &typed.ty)
            }
            _ => Self::of(input, signature).into_iter().collect(),
        }
    }

    /// The names of a pattern that may be bound to a `&mut`. Only a tuple shows the type of each name.
    fn in_pattern(pattern: &Pat, ty: &Type) -> Vec<Self> {
        match (pattern, ty) {
            (Pat::Tuple(names), Type::Tuple(types)) if names.elems.len() == types.elems.len() => names
                .elems
                .iter()
                .zip(&types.elems)
                .flat_map(|(name, ty)| Self::in_pattern(name, ty))
                .collect(),
            // It binds copies, unless a name has `ref`.
            (Pat::Reference(_), _) if !mentions(&pattern.to_token_stream(), "ref") => Vec::new(),
            _ if exclusive_reference(ty).is_none() => Vec::new(),
            _ => bound_names(pattern).into_iter().map(|name| Self { name, can_be_lent: false }).collect(),
        }
    }

    fn of(input: &FnArg, signature: &Signature) -> Option<Self> {
        let (name, (lifetime, is_bare), is_plain) = match input {
            FnArg::Receiver(receiver) => match &receiver.kind {
                ReceiverKind::Reference(_, lifetime, Some(_)) => {
                    (receiver.self_token.into(), (lifetime.as_ref(), true), true)
                }
                ReceiverKind::Typed(_, ty) => (receiver.self_token.into(), exclusive_reference(ty)?, true),
                _ => return None,
            },
            FnArg::Typed(typed) => {
                let Pat::Ident(pattern) = &*typed.pat else { return None };
                // The body may assign another reference to a `mut` binding.
                let is_plain = pattern.mutability.is_none() && typed.attrs.is_empty();
                (pattern.ident.clone(), exclusive_reference(&typed.ty)?, is_plain)
            }
        };
        Some(Self { name, can_be_lent: is_bare && is_plain && !may_be_kept(input, lifetime, signature) })
    }

    fn is_in(&self, code: &TokenStream) -> bool {
        mentions(code, &self.name.to_string())
    }
}

/// The lifetime of a `&mut T`, which may be elided, and whether that is the whole type, unlike in
/// `Option<&mut T>`. `None` for other types.
fn exclusive_reference(ty: &Type) -> Option<(Option<&Lifetime>, bool)> {
    match ty {
        Type::Reference(reference) => reference.mutability.map(|_| (reference.lifetime.as_ref(), true)),
        _ => mentions(&ty.to_token_stream(), "mut").then_some((None, false)),
    }
}

/// Whether the result, or another argument, may borrow this argument after the body.
fn may_be_kept(input: &FnArg, lifetime: Option<&Lifetime>, signature: &Signature) -> bool {
    let output = signature.output_type.as_ref();
    let in_output = output.map_or_default(lifetimes_of);
    // An elided lifetime of the result is that of `&self`, if there is one.
    let has_borrowed_self =
        signature.item.sig.receiver().is_some_and(|it| matches!(it.kind, ReceiverKind::Reference(..)));
    let gives_elided = matches!(input, FnArg::Receiver(_)) || !has_borrowed_self;
    if output.and_then(opaque).is_some() || (gives_elided && in_output.iter().any(|name| name == "_")) {
        return true;
    }
    let Some(name) = lifetime.map(|it| it.ident.to_string()).filter(|name| name != "_") else { return false };
    let mut others = signature.item.sig.inputs.iter().filter(|other| !std::ptr::eq(*other, input));
    name == "static"
        || in_output.contains(&name)
        || others.any(|other| mentions(&other.to_token_stream(), &name))
}

/// Whether the code has `await`, `return` or `?`, which would act differently in a closure.
fn leaves_closure(code: TokenStream) -> bool {
    code.into_iter().any(|token| match token {
        TokenTree::Ident(word) => word == "await" || word == "return",
        TokenTree::Punct(sign) => sign.as_char() == '?',
        TokenTree::Group(group) => leaves_closure(group.stream()),
        TokenTree::Literal(_) => false,
    })
}

/// Whether a format string has `{self}`, which cannot be renamed.
fn captures_self(code: &TokenStream) -> bool {
    code.clone().into_iter().any(|token| match token {
        TokenTree::Literal(text) => {
            ["{self}", "{self:"].iter().any(|capture| text.to_string().contains(capture))
        }
        TokenTree::Group(group) => captures_self(&group.stream()),
        TokenTree::Ident(_) | TokenTree::Punct(_) => false,
    })
}

/// The targets of one attribute that the body may change.
pub(super) struct Changing {
    /// The arguments that they use. `None` if those cannot be used after the body.
    lent: Option<Vec<Ident>>,
    again: TokenStream,
    pub(super) widest: TokenStream,
}

impl Changing {
    /// The statements of the body, which gets `self` under another name.
    pub(super) fn in_body(&self, statements: TokenStream) -> TokenStream {
        let lends_self = self.lent.iter().flatten().any(|name| name == "self");
        if lends_self { with_other_self(statements) } else { statements }
    }

    /// A block that runs the body by `run`, and then adds the targets to `guard`.
    pub(super) fn around(&self, run: &TokenStream, guard: &Ident, signature: &Signature) -> TokenStream {
        let span = generated(signature.span());
        let (runtime, widest) = (runtime_at(span), &self.widest);
        let Some(lent) = &self.lent else {
            return quote_spanned!(span=> { #guard.changed_targets().extend(#widest); #run });
        };
        let names: Vec<_> = lent.iter().map(|name| with_other_self(name.to_token_stream())).collect();
        // The body may consume the other arguments.
        let receiver = signature.item.sig.receiver().map(|receiver| Ident::from(receiver.self_token));
        let all = signature.arguments.iter().flat_map(|argument| argument.names()).chain(&receiver);
        let is_lent = |name: &Ident| lent.iter().any(|other| other.unraw() == name.unraw());
        let others: Vec<_> =
            all.filter(|name| !is_lent(name) && mentions(&self.again, &name.to_string())).collect();
        let copies: Vec<_> = others.iter().map(|name| with_other_self(name.to_token_stream())).collect();
        let again = with_other_self(self.again.clone());
        quote_spanned! {span=> {
            let __widest = #widest;
            let __copies = {
                #[allow(unused_imports)]
                use #runtime::probes::*;
                ((), #(#runtime::copy_probe(&#others).__copy_for_targets(),)*)
            };
            let mut __changing = #runtime::Changing::new(
                #guard.changed_targets(),
                (#(&mut *#lent,)*),
                __widest,
                #[allow(unused_variables)]
                move |(#(#names,)*)| {
                    let ((), #(#copies,)*) = __copies;
                    #(let #copies = #copies?;)*
                    #runtime::Some(#again)
                },
            );
            let (#(#names,)*) = __changing.arguments();
            #(#[allow(unused_variables)] let #names = &mut **#names;)*
            let __ran = #run;
            __ran
        } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_argument_is_lent_only_if_nothing_can_keep_it() {
        for (function, expected) in [
            ("fn f(user: &mut User) -> Result<u64, &'static str>", true),
            ("fn f(&self, user: &mut User) -> &str", true),
            ("fn f<'a>(user: &'a mut User)", true),
            ("fn f(user: &mut User) -> &str", false),
            ("fn f(user: &mut User) -> Guard<'_>", false),
            ("fn f(user: &mut User) -> impl Sized", false),
            ("fn f<'a>(user: &'a mut User, all: &mut Vec<&'a User>)", false),
            ("fn f(mut user: &mut User)", false),
            ("fn f(user: Option<&mut User>)", false),
        ] {
            let signature = Signature::new(syn::parse_str(&format!("{function} {{ user }}")).unwrap(), None);
            assert_eq!(Exclusives::of(&signature).0[0].can_be_lent, expected, "{function}");
        }
    }
}
