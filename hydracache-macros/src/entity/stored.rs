//! What the derive tells a second tier about the values of an entity.

use proc_macro2::{TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::{DeriveInput, Field, Member};

use super::args::Args;
use super::fields::{MarkedFields, fields};
use crate::cached::digest::of_tokens;
use crate::parsing::values::mentions;

/// A digest for each source of tags, as in `cached/terms.rs`.
pub(super) fn terms(args: &Args, marked: &MarkedFields<'_>) -> Vec<u64> {
    let of_fields = [&marked.id, &marked.tenant].into_iter().flatten().map(|field| {
        let (mark, member) = (&field.mark, &field.member);
        quote!(#mark #member)
    });
    let tags = args.collection.iter().chain(&args.tags).map(ToTokens::to_token_stream);
    of_fields.chain(tags).chain(args.ignore_case.then(|| quote!(ignore_case))).map(of_tokens).collect()
}

/// The first field with data that serde does not write.
pub(super) fn skipped_field(input: &DeriveInput) -> Option<Member> {
    let has_data = |field: &Field| !mentions(&field.ty.to_token_stream(), "PhantomData");
    fields(input)
        .into_iter()
        .find(|(_, field)| is_skipped(field) && has_data(field))
        .map(|(member, _)| member)
}

fn is_skipped(field: &Field) -> bool {
    let of_serde = field.attrs.iter().filter(|attribute| attribute.path().is_ident("serde"));
    let options = of_serde.filter_map(|attribute| attribute.meta.require_list().ok());
    let mut words = options.flat_map(|list| TokenStream::clone(&list.tokens));
    words.any(|word| matches!(word, TokenTree::Ident(word) if word == "skip" || word == "skip_serializing"))
}
