//! Parameters with `#[cfg]`. An attribute cannot evaluate the condition, so the function is expanded with and
//! without them.

use proc_macro2::TokenStream;
use syn::{Attribute, FnArg, Ident, ItemFn, Pat, parse_quote};

/// One form of a function, under a `#[cfg]` of its own.
#[derive(Clone)]
pub(super) struct Variant {
    pub(super) function: ItemFn,
    /// The parameters that it does not have.
    pub(super) absent: Vec<Ident>,
}

/// All forms of a function. The first one has all parameters.
pub(super) fn variants(function: ItemFn) -> Vec<Variant> {
    Variant { function, absent: Vec::new() }.split()
}

impl Variant {
    fn split(mut self) -> Vec<Self> {
        let mut inputs = self.function.sig.inputs.iter_mut().enumerate();
        let found = inputs.find_map(|(at, input)| match input {
            FnArg::Typed(typed) => Some((at, take_condition(&mut typed.attrs)?, typed.pat.clone())),
            FnArg::Receiver(_) => None,
        });
        drop(inputs);
        let Some((at, condition, pattern)) = found else { return vec![self] };
        let mut without = self.clone();
        let others = self.function.sig.inputs.iter().enumerate().filter(|(other, _)| *other != at);
        without.function.sig.inputs = others.map(|(_, input)| input.clone()).collect();
        if let Pat::Ident(name) = *pattern {
            without.absent.push(name.ident);
        }
        self.function.attrs.push(parse_quote!(#[cfg(#condition)]));
        without.function.attrs.push(parse_quote!(#[cfg(not(#condition))]));
        [self, without].into_iter().flat_map(Self::split).collect()
    }
}

fn take_condition(attributes: &mut Vec<Attribute>) -> Option<TokenStream> {
    let at = attributes.iter().position(|attribute| attribute.path().is_ident("cfg"))?;
    attributes.remove(at).parse_args().ok()
}
