//! Code generation for a write that is not `async`, but may return a future.

use proc_macro2::{Span, TokenStream};
use quote::{ToTokens, quote, quote_spanned};
use syn::visit::{self, Visit};
use syn::visit_mut::{self, VisitMut};
use syn::{GenericArgument, Lifetime, PathArguments, Type, TypeImplTrait, TypeReference};

use super::cache_put::Put;
use super::invalidates::Invalidates;
use super::stack::Stack;
use super::timing::At;
use crate::cached::boxed::output_of_bound;
use crate::cached::signature::Signature;
use crate::cached::tokens::return_type::is_plain;
use crate::cached::tokens::runtime_at;
use crate::diagnostics::{call_over, generated};
use crate::parsing::shared_options::Returns;
use crate::parsing::types::{has_opaque_future, opaque, trait_name};
use crate::parsing::values::words_of;

/// The traits that the wrapper has if the future has them.
const KEPT_TRAITS: [&str; 6] = ["Send", "Sync", "Unpin", "UnwindSafe", "RefUnwindSafe", "Sized"];

/// What the attribute says.
#[derive(Clone, Copy)]
pub(super) struct Write {
    /// A target uses `result`, which is the future and not its output.
    needs_result: bool,
    has_explicit_at: bool,
    only_after_ok: bool,
    returns: Option<Returns>,
    stack: Stack,
}

impl Write {
    pub(super) fn of_invalidates(args: &Invalidates, stack: Stack) -> Self {
        Self {
            needs_result: args.has_late_targets(),
            has_explicit_at: args.has_explicit_at(),
            only_after_ok: args.at == At::AfterOk,
            returns: args.returns,
            stack,
        }
    }

    pub(super) fn of_put(args: &Put, stack: Stack) -> Self {
        Self {
            needs_result: false,
            has_explicit_at: false,
            only_after_ok: false,
            returns: args.returns,
            stack,
        }
    }
}

/// The code that invalidates again after the future, or does not compile if it cannot.
#[derive(Default)]
pub(super) struct ReturnedFuture {
    /// Statements directly after the body.
    pub(super) begin: TokenStream,
    /// The call on the guard that copies its targets.
    pub(super) repeat: TokenStream,
    /// The statement that wraps `__output`.
    pub(super) wrap: TokenStream,
}

impl ReturnedFuture {
    pub(super) fn new(write: Write, signature: &Signature) -> Self {
        let Some(returned) = &signature.output_type else { return Self::default() };
        if signature.is_async() {
            return Self::default();
        }
        let span = generated(signature.span());
        let runtime = runtime_at(span);
        if opaque(returned).is_some() {
            return match output_of_plain_future(returned) {
                Some(output) if !write.needs_result => Self::of_opaque(write, output, span),
                _ if has_opaque_future(returned) => {
                    Self::refused(write, &quote_spanned!(span=> #runtime::ReturnsFuture), signature)
                }
                _ => Self::default(),
            };
        }
        // An alias may hide a future, so only the compiler can tell. The type is named, because after another
        // error it is not inferred, and would count as a future.
        let output = &signature.output;
        let is_future =
            probed(quote_spanned!(span=> #runtime::future_probe::<#output>(&__output).__is_future()), span);
        if !write.needs_result && can_be_boxed_again(returned, signature) {
            Self::of_boxed(write, &is_future, signature)
        } else {
            Self::refused(write, &is_future, signature)
        }
    }

    /// For `impl Future<Output = ..>`.
    fn of_opaque(write: Write, output: &Type, span: Span) -> Self {
        let runtime = runtime_at(span);
        let handling = if opaque(output).is_none() {
            probed_output_handling(write, &quote_spanned!(span=> #runtime::output_probe::<#output>()), span)
        } else {
            // The compiler cannot yet tell whether an `impl Trait` is `Send`, but it sees a `Result` around
            // one.
            let outline = as_opaque(output).is_none().then(|| with_inferred_opaques(output));
            let has_failed = outline.map(|outline| {
                probed(quote_spanned!(span=> #runtime::output_probe::<#outline>().__has_failed()), span)
            });
            output_handling(write, &quote_spanned!(span=> #runtime::HoldNothing), has_failed, span)
        };
        let names_output = quote_spanned!(span=> || #runtime::output_probe());
        Self {
            begin: after_future(write, &quote!(true), span),
            repeat: quote_spanned!(span=> .repeated(&mut __after)),
            wrap: quote_spanned!(span=> let __output = __after.around(__output, #names_output, #handling);),
        }
    }

    /// For a type that may be a boxed future.
    fn of_boxed(write: Write, is_future: &TokenStream, signature: &Signature) -> Self {
        let span = generated(signature.span());
        let runtime = runtime_at(span);
        let wrapper = probed(quote_spanned!(span=> #runtime::future_probe(&__output).__wrapper()), span);
        let after = after_future(write, &quote_spanned!(span=> __wrapper.wraps()), span);
        let check =
            Self::refused(write, &quote_spanned!(span=> __wrapper.after_wrapping(#is_future)), signature)
                .begin;
        let handling = probed_output_handling(write, &quote_spanned!(span=> __wrapper.output()), span);
        Self {
            begin: quote_spanned!(span=> let __wrapper = #wrapper; #after #check),
            repeat: quote_spanned!(span=> .repeated(&mut __after)),
            wrap: quote_spanned!(span=> let __output = __wrapper.around(__after, __output, #handling);),
        }
    }

    /// With an explicit `at`, the author has chosen the time of the invalidation.
    fn refused(write: Write, is_future: &TokenStream, signature: &Signature) -> Self {
        if write.has_explicit_at {
            return Self::default();
        }
        let (span, returned) = (generated(signature.span()), &signature.output);
        let runtime = runtime_at(signature.output_span());
        let check = call_over(
            quote!(#runtime::ends_with_its_body),
            quote_spanned!(generated(signature.output_span())=> __is_future),
            returned,
        );
        Self { begin: quote_spanned!(span=> let __is_future = #is_future; #check;), ..Self::default() }
    }
}

/// The statement that creates `__after`.
fn after_future(write: Write, wraps: &TokenStream, span: Span) -> TokenStream {
    let runtime = runtime_at(span);
    let only_after_ok = write.only_after_ok.then(|| quote_spanned!(span=> .only_after_ok()));
    let stacked = write.stack.on_guard(span);
    quote_spanned!(span=> let mut __after = #runtime::AfterFuture::new(#wraps) #only_after_ok #stacked;)
}

/// [`output_handling`] from the answers of a probe for the output.
fn probed_output_handling(write: Write, probe: &TokenStream, span: Span) -> TokenStream {
    let hold = probed(quote_spanned!(span=> #probe.__hold()), span);
    let has_failed = probed(quote_spanned!(span=> #probe.__has_failed()), span);
    output_handling(write, &hold, Some(has_failed), span)
}

/// The last two arguments of `around`: how the output is kept during a wait, and the test for an error.
fn output_handling(
    write: Write,
    hold: &TokenStream,
    has_failed: Option<TokenStream>,
    span: Span,
) -> TokenStream {
    match has_failed {
        Some(has_failed) if write.returns != Some(Returns::Plain) => quote!(#hold, #has_failed),
        _ => quote_spanned!(span=> #hold, |_| false),
    }
}

fn probed(question: TokenStream, span: Span) -> TokenStream {
    let runtime = runtime_at(span);
    quote_spanned!(span=> { use #runtime::probes::*; #question })
}

/// The `R` of `impl Future<Output = R>`, if the type promises no trait that the wrapper would lose.
fn output_of_plain_future(returned: &Type) -> Option<&Type> {
    let bounds = &as_opaque(returned)?.bounds;
    let is_kept = |name: String| name == "Future" || KEPT_TRAITS.contains(&name.as_str());
    if bounds.iter().filter_map(trait_name).all(is_kept) {
        bounds.iter().find_map(output_of_bound)
    } else {
        None
    }
}

fn as_opaque(ty: &Type) -> Option<&TypeImplTrait> {
    match ty {
        Type::Group(group) => as_opaque(&group.elem),
        Type::Paren(paren) => as_opaque(&paren.elem),
        Type::ImplTrait(opaque) => Some(opaque),
        _ => None,
    }
}

/// The type with `_` for each `impl Trait`.
fn with_inferred_opaques(ty: &Type) -> Type {
    struct Inferring;
    impl VisitMut for Inferring {
        fn visit_type_mut(&mut self, ty: &mut Type) {
            if as_opaque(ty).is_some() {
                *ty = syn::parse_quote!(_);
            } else {
                visit_mut::visit_type_mut(self, ty);
            }
        }
    }
    let mut ty = ty.clone();
    Inferring.visit_type_mut(&mut ty);
    ty
}

/// Whether the type may be a boxed future whose output outlives the box. A new box compiles only then:
/// `BoxFuture<'a, T>` does not imply `T: 'a`.
fn can_be_boxed_again(returned: &Type, signature: &Signature) -> bool {
    let Type::Path(path) = returned else { return false };
    let Some(last) = path.path.segments.last() else { return false };
    if path.qself.is_some() || is_plain(returned) || last.ident == "Result" {
        return false;
    }
    let is_generic = words_of(&returned.to_token_stream()).iter().any(|word| may_be_generic(word, signature));
    let of_box = match &last.arguments {
        PathArguments::AngleBracketed(arguments) => arguments.args.first(),
        _ => None,
    };
    let outlives_box = |lifetime: &String| match of_box {
        Some(GenericArgument::Lifetime(of_box)) => of_box.ident == lifetime || lifetime == "static",
        _ => lifetime == "static",
    };
    !is_generic && lifetimes_of(returned).iter().all(outlives_box)
}

/// The attribute cannot see the parameters of an `impl` block, so a name such as `T` or `E2` counts too.
fn may_be_generic(word: &str, signature: &Signature) -> bool {
    let letters = word.trim_end_matches(|last: char| last.is_ascii_digit());
    let is_one_capital = letters.len() == 1 && letters.bytes().all(|letter| letter.is_ascii_uppercase());
    is_one_capital || word == "Self" || signature.type_parameters().any(|parameter| parameter == word)
}

/// The names of all lifetimes in a type. An elided one is `_`.
pub(super) fn lifetimes_of(ty: &Type) -> Vec<String> {
    struct Found(Vec<String>);
    impl<'ast> Visit<'ast> for Found {
        fn visit_lifetime(&mut self, lifetime: &'ast Lifetime) {
            self.0.push(lifetime.ident.to_string());
        }
        fn visit_type_reference(&mut self, reference: &'ast TypeReference) {
            if reference.lifetime.is_none() {
                self.0.push("_".to_owned());
            }
            visit::visit_type_reference(self, reference);
        }
    }
    let mut found = Found(Vec::new());
    found.visit_type(ty);
    found.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_box_is_wrapped_only_if_its_output_outlives_it() {
        for (returned, expected) in [
            ("BoxFuture<'static, Result<User, sqlx::Error>>", true),
            ("BoxFuture<'_, &str>", true),
            ("BoxFuture<'a, (&'a str, Cow<'static, str>)>", true),
            ("Pending<u64>", true),
            ("BoxFuture<'a, &'b str>", false),
            ("BoxFuture<'static, &str>", false),
            ("Pending<&'a str>", false),
            ("BoxFuture<'static, Rc<Row>>", false),
            ("BoxFuture<'static, Result<u64, E>>", false),
            ("Self::Future", false),
            ("<Store as Service>::Future", false),
            ("Result<u64, Error>", false),
            ("Vec<u64>", false),
        ] {
            let function = syn::parse_str(&format!("fn f<'a, 'b, Row>() -> {returned} {{}}")).unwrap();
            let signature = Signature::new(function, None);
            let output = signature.output_type.as_ref().unwrap();
            assert_eq!(can_be_boxed_again(output, &signature), expected, "{returned}");
        }
    }
}
