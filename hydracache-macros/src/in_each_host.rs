//! What an editor and coverage need from an expansion, and that they change nothing else in it.
//!
//! These tests guard the causes. `cargo xtask soak editor` tries the real tools.

use proc_macro2::{Delimiter, Group, TokenStream, TokenTree};
use quote::{ToTokens, quote};

use crate::golden::errors_in;
use crate::host::Host;
use crate::host::tests::under;
use crate::{cached, cached_impl, write};

/// Gets further options, and the statements of a body.
type Form = fn(&TokenStream, &TokenStream) -> TokenStream;

/// Each place to which a body moves.
const FORMS: [Form; 8] = [
    |options, body| cached::expand(quote!(skip(db), tags = ["user:{id}"], #options), function(body)),
    |options, body| cached::expand(quote!(handle = none, #options), function(body)),
    |options, body| cached::expand(options.clone(), quote!(pub fn get(id: u64) -> u64 { #body })),
    |options, body| cached::expand(quote!(name = "get", receiver = skip, #options), method(body)),
    |options, body| {
        let method = method(body);
        cached_impl::expand(quote!(receiver = skip), quote!(impl Repo { #[cached(#options)] #method }))
    },
    |options, body| write::invalidates(quote!(get(id), #options), function(body)),
    |options, body| write::invalidates(quote!(get(id), #options), quote!(fn set(id: u64) { #body })),
    |options, body| write::cache_put(quote!(get(id), #options), function(body)),
];

fn function(body: &TokenStream) -> TokenStream {
    quote!(pub async fn get(db: &Db, id: u64) -> Result<User, Error> { #body })
}

fn method(body: &TokenStream) -> TokenStream {
    quote!(pub async fn get(&self, id: u64) -> Result<User, Error> { #body })
}

#[track_caller]
fn offset_in_editor(form: Form, options: &TokenStream, body: &TokenStream, word: &str) -> usize {
    let expanded = under(Host::Editor, || form(options, body)).to_string();
    expanded.find(word).unwrap_or_else(|| panic!("`{word}` is missing in {expanded}"))
}

#[test]
fn bodies_of_equal_length_stand_at_the_same_offset() {
    for form in FORMS {
        let offset =
            |number: u8| offset_in_editor(form, &quote!(), &quote!(let _ = #number; cursor()), "cursor");
        assert!((11..100).map(offset).all(|other| other == offset(10)));
    }
}

#[test]
fn a_body_does_not_move_while_it_does_not_parse() {
    for form in FORMS {
        let offset = |body| offset_in_editor(form, &quote!(), &body, "cursor");
        assert_eq!(offset(quote!(cursor.;)), offset(quote!(cursor.email;)));
    }
}

#[test]
fn an_option_does_not_move_while_it_is_typed() {
    for form in FORMS {
        let offset = |options| offset_in_editor(form, &options, &quote!(load()), "cursor");
        assert_eq!(offset(quote!(cursor)), offset(quote!(cursor_and_more)));
    }
    for form in &FORMS[..5] {
        let offset = |options| offset_in_editor(*form, &options, &quote!(load()), "cursor");
        assert_eq!(offset(quote!(ttl = cursor::a)), offset(quote!(ttl = cursor::and_more)));
    }
}

/// Removes the hints, the braces for coverage, and the lint attribute of a handle.
fn without_additions(tokens: TokenStream) -> TokenStream {
    let tokens = Vec::from_iter(tokens);
    let mut kept = TokenStream::new();
    let mut rest = &tokens[..];
    loop {
        rest = match rest {
            [_, label, _, _, after @ ..] if label.to_string() == "__hints" => after,
            [_, lint, after @ ..] if lint.to_string() == "[allow (non_camel_case_types)]" => after,
            [_, label, _, TokenTree::Group(block)] if label.to_string() == "__covered" => {
                return without_additions(block.stream());
            }
            [TokenTree::Group(group), after @ ..] => {
                Group::new(group.delimiter(), without_additions(group.stream())).to_tokens(&mut kept);
                after
            }
            [token, after @ ..] => {
                token.to_tokens(&mut kept);
                after
            }
            [] => return kept,
        };
    }
}

#[test]
fn each_host_gets_the_same_keys_digests_and_calls() {
    for form in FORMS {
        let expand = |host| under(host, || form(&quote!(), &quote!(let user = load(id); user)));
        let usual = expand(Host::Compiler);
        assert!(!usual.to_string().contains("compile_error"), "{usual}");
        for (host, label) in [(Host::Editor, "__hints"), (Host::Coverage, "__covered")] {
            assert!(expand(host).to_string().contains(label) && !usual.to_string().contains(label));
            // The hints of a block are an item of their own.
            let rest = without_additions(expand(host)).to_string().replace("const _ : () = ; ", "");
            assert_eq!(rest, without_additions(usual.clone()).to_string(), "{host:?}");
        }
    }
}

/// `#[cached]` below another attribute gets the body that this attribute has generated.
#[test]
fn a_body_below_a_write_has_the_same_digest_in_each_host() {
    let opaque: Form =
        |_, body| write::invalidates(quote!(get(id)), quote!(fn set(id: u64) -> impl Copy { #body }));
    for form in FORMS[5..].iter().chain([&opaque]) {
        let digest = |host| {
            let generated: syn::ItemFn =
                syn::parse2(under(host, || form(&quote!(), &quote!(load(id))))).unwrap();
            cached::digest::of_body(&generated.block)
        };
        assert_eq!([Host::Editor, Host::Coverage].map(digest), [digest(Host::Compiler); 2]);
    }
}

#[test]
fn hints_follow_the_inner_attributes_of_a_body() {
    let function = function(&quote!(#![allow(unused)] load()));
    let expanded = under(Host::Editor, || write::invalidates(quote!(unknown = 1), function));
    syn::parse2::<syn::File>(expanded).unwrap();
}

/// An editor gets an expansion despite a wrong option, so the generator meets options that are half read.
#[test]
fn an_editor_gets_the_errors_of_the_compiler_for_each_unfinished_option() {
    let errors = |host, form: Form, options: &TokenStream| {
        errors_in(&under(host, || form(options, &quote!(load()))).to_string())
    };
    for (_, example) in cached::ACCEPTED.options {
        let example = Vec::from_iter(example.parse::<TokenStream>().unwrap());
        let empty = Group::new(Delimiter::Bracket, TokenStream::new());
        for typed in (1..=example.len().min(3)).map(|length| &example[..length]) {
            for options in [quote!(#(#typed)*), quote!(#(#typed)* #empty)] {
                for form in [FORMS[2], FORMS[4]] {
                    let expected = errors(Host::Compiler, form, &options);
                    assert_eq!(errors(Host::Editor, form, &options), expected, "{options}");
                }
            }
        }
    }
}

#[test]
fn code_that_no_rule_has_checked_does_not_build() {
    // The compiler reads this type in edition 2018.
    let unread = quote!(&Fn(u8));
    for host in [Host::Compiler, Host::Coverage] {
        for form in FORMS {
            let expanded = under(host, || form(&quote!(), &quote!(let _: #unread; load()))).to_string();
            assert!(expanded.contains("cannot read") && !expanded.contains("compile_error"), "{expanded}");
        }
    }
    let block = quote!(impl Repo { #[cached] fn get(&self, _: #unread) {} });
    assert_eq!(cached_impl::expand(quote!(), block).to_string().matches("compile_error").count(), 1);
}

#[test]
fn a_body_that_coverage_must_ignore_keeps_that_attribute() {
    for attribute in [quote!(#[coverage(off)]), quote!(#[cfg_attr(nightly, coverage(off))])] {
        let block = quote!(impl Repo { #[cached] #attribute fn get(&self) -> u8 { 1 } });
        let expanded = cached_impl::expand(quote!(receiver = skip), block).to_string();
        assert_eq!(expanded.matches(&attribute.to_string()).count(), 2, "{expanded}");
    }
}

#[test]
fn a_constant_with_else_gets_no_error_beside_an_unfinished_body() {
    let block = quote!(impl Repo {
        const LIMIT: u8 = if QUICK { 1 } else { 60 } as u8;
        #[cached] fn get(&self) -> u8 { let one = 1 one }
    });
    assert!(!cached_impl::expand(quote!(receiver = skip), block).to_string().contains("compile_error"));
}
