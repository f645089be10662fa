//! The return type: whether it is a `Result`, and which part of it is the cached value.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote_spanned};
use syn::{GenericArgument, Ident, PathArguments, Type};

use super::runtime_at;
use crate::cached::args::Returns;
use crate::cached::signature::Signature;
use crate::diagnostics::generated;
use crate::parsing::types::borrowed;
use crate::parsing::values::mentions;

/// The return type of the function as a type of the runtime that can divide it into value and error. Its
/// shape comes from `returns`, from how the type is written, or from a probe if the type is concrete.
pub(crate) fn returned(said: Option<Returns>, signature: &Signature) -> TokenStream {
    returned_as(said, signature, &signature.output)
}

/// Like [`returned`], with `output` instead of the written type, such as `_` for `impl Trait`.
pub(crate) fn returned_as(said: Option<Returns>, signature: &Signature, output: &TokenStream) -> TokenStream {
    let span = generated(signature.output_span());
    let runtime = runtime_at(span);
    let shape = match shape(said, signature) {
        Some(shape) => Ident::new(shape, span),
        None => {
            return quote_spanned! {span=> #runtime::Returns<#output, {
                use #runtime::probes::*;
                #runtime::ShapeProbe::<#output>::SHAPE
            }>};
        }
    };
    quote_spanned!(span=> #runtime::#shape<#output>)
}

/// The name of the wrapper type in the runtime. `None` if only a probe can tell whether this is a `Result`.
fn shape(said: Option<Returns>, signature: &Signature) -> Option<&'static str> {
    match said {
        Some(Returns::Result) => return Some("Fallible"),
        Some(Returns::Plain) => return Some("Plain"),
        None => {}
    }
    let Some(output) = signature.output_type.as_ref().filter(|output| !is_plain(output)) else {
        return Some("Plain");
    };
    if shows_source(said, signature) {
        return Some(if is_cached(output) { "PlainWithSource" } else { "FallibleWithSource" });
    }
    let name = last_segment(output).map_or_default(ToString::to_string);
    let is_open = is_open(signature);
    if name == "Result" || (is_open && name.ends_with("Result")) {
        Some("Fallible")
    } else {
        is_open.then_some("Plain")
    }
}

/// Whether the return type is taken for a value only because no probe can tell.
pub(super) fn may_hide_result(said: Option<Returns>, signature: &Signature) -> bool {
    said.is_none()
        && shape(said, signature) == Some("Plain")
        && signature.output_type.as_ref().is_some_and(|output| !is_plain(output))
}

/// Whether the return type may be a `Result` of the value alone, without its source and age.
pub(crate) fn may_be_result(said: Option<Returns>, signature: &Signature) -> bool {
    matches!(shape(said, signature), Some("Fallible") | None)
}

/// Whether the return type uses generics, lifetimes or `Self`. Then it cannot be probed, because a probe is a
/// constant.
pub(crate) fn is_open(signature: &Signature) -> bool {
    signature.is_generic()
        || signature
            .output_type
            .as_ref()
            .is_some_and(|output| borrowed(output).is_some() || mentions(&output.to_token_stream(), "Self"))
}

/// The value and the error of a return type that is spelled `Result<Value, Error>`.
pub(crate) fn spelled_result(said: Option<Returns>, signature: &Signature) -> Option<(&Type, &Type)> {
    let output = signature.output_type.as_ref()?;
    if said == Some(Returns::Plain) || shows_source(said, signature) || last_segment(output)? != "Result" {
        return None;
    }
    let Type::Path(path) = output else { return None };
    let PathArguments::AngleBracketed(arguments) = &path.path.segments.last()?.arguments else { return None };
    let mut types = arguments.args.iter().map(|argument| match argument {
        GenericArgument::Type(ty) => Some(ty),
        _ => None,
    });
    let result = (types.next()??, types.next()??);
    types.next().is_none().then_some(result)
}

/// The value in a written return type: `T` in `Result<T, E>`, otherwise the whole type.
pub(crate) fn value_part(said: Option<Returns>, output: &Type) -> &Type {
    if said == Some(Returns::Plain) || last_segment(output).is_none_or(|name| name != "Result") {
        return output;
    }
    let Type::Path(path) = output else { return output };
    match path.path.segments.last().map(|segment| &segment.arguments) {
        Some(PathArguments::AngleBracketed(arguments)) => match arguments.args.first() {
            Some(GenericArgument::Type(value)) => value,
            _ => output,
        },
        _ => output,
    }
}

/// Whether the return type is written as `Cached<T>` or `Result<Cached<T>, E>`, which include source and age.
pub(crate) fn shows_source(said: Option<Returns>, signature: &Signature) -> bool {
    let value = signature.output_type.as_ref().map(|output| value_part(said, output));
    said.is_none() && value.is_some_and(is_cached)
}

fn is_cached(ty: &Type) -> bool {
    last_segment(ty).is_some_and(|name| name == "Cached")
}

/// Whether a type is certainly not a `Result`, nor an alias of one. Such a type needs no probe. That helps
/// methods: their `impl` block may be generic, where probes do not compile, and the attribute cannot see it.
pub(crate) fn is_plain(output: &Type) -> bool {
    const PLAIN: [&str; 24] = [
        "Option", "Vec", "String", "Arc", "Box", "HashMap", "BTreeMap", "HashSet", "BTreeSet", "bool",
        "char", "u8", "u16", "u32", "u64", "u128", "usize", "i8", "i16", "i32", "i64", "i128", "f32", "f64",
    ];
    match output {
        Type::Path(path) if path.qself.is_some() => false,
        Type::Macro(_) | Type::Verbatim(_) => false,
        _ => last_segment(output).is_none_or(|name| PLAIN.contains(&name.to_string().as_str())),
    }
}

/// Whether a type is spelled as an `Option`.
pub(crate) fn is_option(ty: &Type) -> bool {
    last_segment(ty).is_some_and(|name| name == "Option")
}

pub(crate) fn last_segment(ty: &Type) -> Option<&Ident> {
    match ty {
        Type::Path(path) if path.qself.is_none() => path.path.segments.last().map(|segment| &segment.ident),
        Type::Group(group) => last_segment(&group.elem),
        Type::Paren(paren) => last_segment(&paren.elem),
        _ => None,
    }
}
