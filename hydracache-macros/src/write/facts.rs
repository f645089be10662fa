//! What the registry learns about a write: its targets and tags, as text for people and resolved for the
//! checks.

use proc_macro2::{Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::Path;
use syn::ext::IdentExt;
use syn::spanned::Spanned;

use super::cache_put::Put;
use super::invalidates::Invalidates;
use super::rows::Rows;
use super::tags::Tag;
use super::timing::At;
use crate::cached::tokens::runtime_at;
use crate::diagnostics::{generated, spelled};
use crate::parsing::computed_tags::computed_tag;
use crate::parsing::target::{Target, is_type};

/// The fields of the descriptor of `#[invalidates]`.
pub(super) fn of_invalidates(args: &Invalidates, span: Span) -> TokenStream {
    let runtime = runtime_at(span);
    let shown = args.targets.iter().map(Target::shown).chain(args.rows.iter().flat_map(Rows::shown_targets));
    let shown = shown.chain(args.all.iter().map(|path| format!("all({})", spelled(path))));
    let entries = args.targets.iter().chain(args.rows.iter().flat_map(|rows| &rows.targets));
    let entries = entries.map(|target| callee(&target.path));
    let all = args.all.iter().map(callee);
    let tags = args.all_tags().map(Tag::shown);
    let computed =
        args.all_tags().enumerate().filter_map(|(at, tag)| Some(computed_tag(at, tag.expression()?)));
    let at = args.at.name();
    quote! {
        puts: false,
        targets: &[#(#shown),*],
        resolved: &[#(#runtime::Target::Entry(#entries),)* #(#runtime::Target::All(#all),)*],
        tags: &[#(#tags),*],
        computed_tags: &[#(#computed),*],
        at: #at,
    }
}

/// The fields of the descriptor of `#[cache_put]`.
pub(super) fn of_put(args: &Put, span: Span) -> TokenStream {
    let runtime = runtime_at(span);
    let shown = args.target.as_ref().map(Target::shown);
    let entry = args.target.as_ref().map(|target| callee(&target.path));
    let at = At::AfterOk.name();
    quote! {
        puts: true,
        targets: &[#shown],
        resolved: &[#runtime::Target::Entry(#entry)],
        tags: &[],
        computed_tags: &[],
        at: #at,
    }
}

/// The function of a target, as an expression for a static.
///
/// A path with a type is passed by name. The attribute cannot see whether `Repo` in `Repo::get` is a
/// parameter of the `impl` block or has inferred type arguments, and neither would compile in a static.
fn callee(path: &Path) -> TokenStream {
    let span = generated(path.span());
    let runtime = runtime_at(span);
    if path.segments.iter().all(|segment| !is_type(&segment.ident) && segment.arguments.is_none()) {
        return quote_spanned! {span=>
            #runtime::Callee::Function(|| { use #runtime::NoSite as _; ::core::convert::Into::into(<#path>::SITE) })
        };
    }
    let mut names: Vec<_> = path.segments.iter().map(|segment| segment.ident.unraw().to_string()).collect();
    let method = names.pop();
    let owner = names.join("::");
    if owner == "Self" {
        // The path of an item inside a method contains the type of the method.
        quote_spanned!(span=> #runtime::Callee::Method({ enum __Here {} ::core::any::type_name::<__Here> }, #method))
    } else {
        quote_spanned!(span=> #runtime::Callee::Method(|| #owner, #method))
    }
}
