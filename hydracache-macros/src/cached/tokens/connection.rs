//! Arguments that are passed as `&mut`, and may be connections to a database.

use proc_macro2::TokenStream;
use quote::quote_spanned;
use syn::spanned::Spanned;

use super::runtime_at;
use crate::cached::signature::Argument;
use crate::diagnostics::generated;

/// The `TransactionState` of an argument of any type.
pub(crate) fn state_of(argument: &Argument) -> TokenStream {
    ask(argument, "state_of")
}

/// Whether a connection is outside a transaction. For other types, the compiler reports an error.
pub(super) fn is_outside_transaction(argument: &Argument) -> TokenStream {
    ask(argument, "is_outside_transaction")
}

fn ask(argument: &Argument, question: &str) -> TokenStream {
    let span = generated(argument.ty.span());
    let (runtime, name, question) = (runtime_at(span), &argument.name, syn::Ident::new(question, span));
    quote_spanned! {span=>
        ({
            use #runtime::connection::Recognise as _;
            // Autoref specialization: each `&` is one kind of connection.
            #runtime::connection::#question((&&&&&&&#runtime::connection::probe(&*#name)).recognise(), &mut *#name)
        })
    }
}
