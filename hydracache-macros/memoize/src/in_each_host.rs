//! What an editor and coverage need from an expansion, and that they change nothing else in it.
//!
//! These tests guard the causes. `cargo xtask soak editor` tries the real tools.

use proc_macro2::TokenStream;
use quote::quote;

use crate::host::Host;
use crate::host::tests::under;
use crate::library::Library;
use crate::{impl_block, single};

/// The expansions of a function with a handle, of one without, and of a method.
fn expansions(host: Host, body: &TokenStream) -> [String; 3] {
    let function = quote!(fn double(number: u8) -> u8 { #body });
    let block = quote!(impl Numbers { const ZERO: Zero<{ 0 }> = Zero {}; #[memoize] #function });
    let expanded = under(host, || {
        [
            single::expand(quote!(crate = memo), function.clone(), Library::Facade),
            single::expand(quote!(crate = memo, handle = none), function, Library::Facade),
            impl_block::expand(quote!(crate = memo), block, Library::Facade),
        ]
    });
    expanded.map(|tokens| tokens.unwrap().to_string())
}

#[test]
fn each_host_gets_the_same_keys_and_calls() {
    let usual = expansions(Host::Compiler, &quote!(number * 2));
    let in_editor = expansions(Host::Editor, &quote!(number * 2));
    assert_eq!(in_editor.map(|text| text.replace("# [allow (non_camel_case_types)] ", "")), usual);

    let covered = expansions(Host::Coverage, &quote!(number * 2));
    assert!(covered.iter().all(|text| text.contains("{ '__covered : {")));
    assert_eq!(covered.map(|text| text.replace("{ '__covered : {", "{").replace("* 2 } }", "* 2 }")), usual);
}

#[test]
fn a_body_does_not_move_while_it_does_not_parse() {
    let offsets = |body| expansions(Host::Editor, &body).map(|text| text.find("cursor").unwrap());
    assert_eq!(offsets(quote!(cursor.;)), offsets(quote!(cursor.email;)));
}

#[test]
fn code_that_no_rule_has_checked_does_not_build() {
    for host in [Host::Compiler, Host::Coverage] {
        // The compiler reads this type in edition 2018.
        for expanded in expansions(host, &quote!(let _: &Fn(u8); number)) {
            assert!(expanded.contains("cannot read"), "{expanded}");
        }
    }
}

#[test]
fn a_body_that_coverage_must_ignore_keeps_that_attribute() {
    for attribute in [quote!(#[coverage(off)]), quote!(#[cfg_attr(nightly, coverage(off))])] {
        let block = quote!(impl Numbers { #[memoize] #attribute fn double(number: u8) -> u8 { number * 2 } });
        let expanded = impl_block::expand(quote!(crate = memo), block, Library::Facade).unwrap().to_string();
        assert_eq!(expanded.matches(&attribute.to_string()).count(), 2, "{expanded}");
    }
}
