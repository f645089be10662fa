//! The `impl` block around a method, and how its code is rewritten for use outside of it.

use proc_macro2::{Group, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote, quote_spanned};
use syn::{Generics, Ident, ImplItem, ItemImpl, Path, Type};

use crate::diagnostics::{generated, spelled};
use crate::parsing::types::borrowed;

/// What `#[cached_impl]` knows about the `impl` block, for the methods in it.
#[derive(Debug)]
pub(crate) struct Owner {
    pub(crate) ty: Type,
    pub(crate) generics: Generics,
    pub(crate) of_trait: Option<Path>,
    /// The associated types that the block defines for its trait.
    associated: Vec<Ident>,
}

impl Owner {
    pub(crate) fn new(item: &ItemImpl) -> Self {
        let associated = item.items.iter().filter_map(|item| match item {
            ImplItem::Type(ty) => Some(ty.ident.clone()),
            _ => None,
        });
        Self {
            ty: (*item.self_ty).clone(),
            generics: item.generics.clone(),
            of_trait: item.trait_.as_ref().map(|(path, _)| path.clone()),
            associated: associated.collect(),
        }
    }

    /// The type in the registry, followed by the trait if the block implements one.
    pub(crate) fn name(&self) -> String {
        let mut name = spelled(&self.ty);
        if let Some(of_trait) = &self.of_trait {
            name.push_str("::");
            name.push_str(&spelled(of_trait));
        }
        name
    }

    /// A part of generated names. It keeps methods of the same name in several traits apart.
    pub(crate) fn trait_prefix(&self) -> String {
        let Some(of_trait) = &self.of_trait else { return String::new() };
        spelled(of_trait).replace(|c: char| !c.is_alphanumeric(), "_").to_lowercase() + "_"
    }

    /// Whether the type is not generic and has no lifetime.
    pub(crate) fn borrows_nothing(&self) -> bool {
        self.generics.params.is_empty() && borrowed(&self.ty).is_none()
    }

    /// Rewrites tokens for an `impl` block without the trait, where `Self::Error` is
    /// `<Self as Trait>::Error`.
    pub(crate) fn beside(&self, tokens: TokenStream) -> TokenStream {
        rewritten(tokens, &|word: &str, span, next: Option<&Ident>| {
            let of_trait = self.of_trait.as_ref()?;
            let is_of_trait = word == "Self" && next.is_some_and(|next| self.associated.contains(next));
            is_of_trait.then(|| quote_spanned!(span=> <Self as #of_trait>))
        })
    }

    /// Rewrites tokens for code outside of the type's `impl` blocks: `Self` becomes the type, and `self` an
    /// argument.
    pub(crate) fn outside(&self, tokens: TokenStream) -> TokenStream {
        let ty = &self.ty;
        rewritten(tokens, &|word: &str, span, next: Option<&Ident>| match (word, next) {
            ("self", _) => Some(this(span).to_token_stream()),
            ("Self", Some(next)) => Some(match &self.of_trait {
                Some(of_trait) if self.associated.contains(next) => quote!(<#ty as #of_trait>),
                _ => quote!(<#ty>),
            }),
            ("Self", None) => Some(quote!(#ty)),
            _ => None,
        })
    }
}

/// The argument that replaces `self` outside of the `impl` block.
pub(crate) fn this(span: Span) -> Ident {
    Ident::new("__this", generated(span))
}

/// Replaces identifiers. `replace` gets the identifier, its span, and the identifier that follows it after a
/// `::`.
fn rewritten(
    tokens: TokenStream,
    replace: &impl Fn(&str, Span, Option<&Ident>) -> Option<TokenStream>,
) -> TokenStream {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    let mut all = TokenStream::new();
    for (at, token) in tokens.iter().enumerate() {
        match token {
            TokenTree::Group(group) => {
                let mut inside = Group::new(group.delimiter(), rewritten(group.stream(), replace));
                inside.set_span(group.span());
                all.extend([TokenTree::from(inside)]);
            }
            TokenTree::Ident(ident) => {
                let replaced = replace(&ident.to_string(), ident.span(), following(&tokens[at + 1..]));
                all.extend(replaced.unwrap_or_else(|| token.to_token_stream()));
            }
            other => all.extend([other.clone()]),
        }
    }
    all
}

/// The identifier after a `::`.
fn following(tokens: &[TokenTree]) -> Option<&Ident> {
    match tokens {
        [TokenTree::Punct(first), TokenTree::Punct(second), TokenTree::Ident(next), ..]
            if first.as_char() == ':' && second.as_char() == ':' =>
        {
            Some(next)
        }
        _ => None,
    }
}
