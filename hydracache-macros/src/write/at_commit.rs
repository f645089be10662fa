//! Code generation for `#[invalidates(.., at = commit(tx))]`.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{Expr, ReceiverKind, Type};

use super::invalidates::Invalidates;
use super::pending::{Pending, if_wanted, outline_of_late};
use crate::cached::signature::Signature;
use crate::cached::tokens::runtime_at;
use crate::diagnostics::{call_over, generated};
use crate::parsing::types::{is_transaction, opaque};
use crate::parsing::values::mentions;

/// The statements around the body.
pub(super) struct AtCommit {
    pub(super) before: TokenStream,
    pub(super) after_ok: TokenStream,
    pub(super) after_err: TokenStream,
    /// Whether `after_ok` awaits. `after_err` never does, because the error need not be `Send`.
    pub(super) awaits: bool,
}

impl AtCommit {
    pub(super) fn new(args: &Invalidates, transaction: &Expr, signature: &Signature) -> Self {
        let span = generated(signature.span());
        let runtime = runtime_at(span);
        let list = commit_list(transaction);
        let early = Pending::early(args, span);
        let defuse = quote_spanned!(span=> __guard.defuse(););
        let (begin, fail) = match args.when {
            // `when` needs the result, so nothing is added before the body has run.
            Some(_) => (quote_spanned!(span=> holding), quote!(fail_if_committed)),
            None => (quote_spanned!(span=> adding), quote!(fail)),
        };
        let guard = quote_spanned!(span=> #runtime::CommitGuard::#begin(#list, #early));
        if args.when.is_none() && !args.has_late_targets() {
            let before = quote_spanned!(span=> let __guard = #guard;);
            return Self { before, after_ok: defuse.clone(), after_err: defuse, awaits: false };
        }
        let of_any_result = Pending::of_any_result(args, span).unwrap_or(quote!(#runtime::Vec::new()));
        let outline = outline_of_late(args, span);
        let before = quote_spanned! {span=>
            let __of_any_result = #of_any_result;
            let __guard = #guard.until_result(__of_any_result, #outline);
        };
        let awaits = awaits_after_commit(transaction, signature);
        let wait = if awaits { quote!(wait().await) } else { quote!(wait_blocking()) };
        let late = Pending::late(args, span);
        // The temporaries of the targets end before the wait, because they need not be `Send`.
        let add = quote_spanned!(span=> let __added = __guard.succeed(#late); __added.#wait;);
        // Like a commit that has failed, an async write does not wait after an error.
        let end = if signature.is_async() { quote!(fire) } else { quote!(wait_blocking) };
        let after_err = quote_spanned!(span=> __guard.#fail().#end(););
        Self { before, after_ok: if_wanted(args, add, &defuse, span), after_err, awaits }
    }
}

/// A write waits for other processes only if its body has committed. An `await` would hold the value, and
/// could cost the future its `Send`. So a function that is unlikely to commit blocks in that
/// case. So does one that returns `impl Trait`, which cannot be split from its error.
fn awaits_after_commit(transaction: &Expr, signature: &Signature) -> bool {
    let is_opaque = signature.output_type.as_ref().is_some_and(|output| opaque(output).is_some());
    signature.is_async() && !is_opaque && looks_committed(transaction, signature)
}

/// Whether the function owns its transaction, and either names `commit` or has that of a driver.
fn looks_committed(transaction: &Expr, signature: &Signature) -> bool {
    let names_commit = mentions(&signature.item.block.to_token_stream(), "commit");
    let transaction = transaction.to_token_stream();
    if let Some(receiver) = signature.item.sig.receiver()
        && mentions(&transaction, "self")
    {
        return names_commit && !matches!(receiver.kind, ReceiverKind::Reference(..));
    }
    let mut owned = signature.arguments.iter().filter(|argument| !matches!(argument.ty, Type::Reference(_)));
    let argument = owned.find(|argument| mentions(&transaction, &argument.name.to_string()));
    argument.is_some_and(|argument| names_commit || is_transaction(&argument.ty))
}

/// The list of a transaction.
fn commit_list(transaction: &Expr) -> TokenStream {
    let runtime = runtime_at(transaction.span());
    let given = quote_spanned!(generated(transaction.span())=> &(#transaction));
    call_over(quote!(#runtime::commit_list), given, transaction)
}
