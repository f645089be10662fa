//! Arguments that may be pools of sqlx, whose database an entry records.

use proc_macro2::{Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::Ident;

use super::connection::for_each_sqlx;
use super::uses::Uses;
use super::{Expansion, runtime_at};
use crate::cached::signature::{Argument, Signature};
use crate::crate_path::dependencies;
use crate::diagnostics::generated;
use crate::parsing::types::is_number_or_text;

impl Expansion<'_> {
    /// The skipped names that may be pools.
    fn skipped_pools(&self) -> Vec<&Ident> {
        let mut names = possible_pools(self.signature);
        names.retain(|name| self.args.skips(name) && !self.args.one_database);
        names
    }

    pub(super) fn may_take_pool(&self) -> bool {
        !self.skipped_pools().is_empty()
    }

    /// The statement that finds the pools of a call, if it may have any.
    pub(super) fn let_pools(&self) -> Option<TokenStream> {
        let (span, names) = (self.output_span(), self.skipped_pools());
        let pools = pools_among(&names, span)?;
        let mut uses = Uses::nothing(self.signature);
        uses.record(quote!(#(#names)*), self.signature);
        let patterns = self.borrowed_patterns(&uses);
        Some(quote_spanned!(span=> let __pools = { #patterns #pools };))
    }

    /// The call that narrows a look-up to the database of those pools.
    pub(super) fn on_pools(&self) -> Option<TokenStream> {
        self.may_take_pool().then(|| quote_spanned!(self.output_span()=> .on_pools(__pools)))
    }

    /// The options of a load with those pools.
    pub(super) fn options_of_load(&self) -> TokenStream {
        let (span, options) = (self.output_span(), self.options());
        if !self.may_take_pool() {
            return options;
        }
        let runtime = runtime_at(span);
        quote_spanned!(span=> #runtime::pools::with_pools(#options, __pools))
    }
}

/// The call that tells the guard of a `#[cache_put]` about the pools of the write.
pub(crate) fn on_pools_of_write(signature: &Signature) -> Option<TokenStream> {
    let span = generated(signature.span());
    let mut names = possible_pools(signature);
    // The write does not use such an argument, and lints would complain if generated code did.
    names.retain(|name| !name.to_string().starts_with('_'));
    let pools = pools_among(&names, span)?;
    Some(quote_spanned!(span=> .on_pools(#pools)))
}

/// The names that the arguments bind, unless they cannot be pools.
fn possible_pools(signature: &Signature) -> Vec<&Ident> {
    // The expansions in the tests of this crate must not depend on the features of the workspace.
    let knows_sqlx = cfg!(all(feature = "sqlx", not(test))) || !dependencies("sqlx").is_empty();
    let may_be_pool = |argument: &&Argument| knows_sqlx && !is_number_or_text(&argument.ty);
    signature.unconditional_arguments().filter(may_be_pool).flat_map(Argument::names).collect()
}

/// An expression of the runtime's `Pools`. `None` without names.
fn pools_among(names: &[&Ident], span: Span) -> Option<TokenStream> {
    let runtime = runtime_at(span);
    // Autoref specialization, see `codegen/pools/probe.rs` of the runtime.
    let each = names.iter().map(
        |name| quote_spanned!(span=> (&&&(&&&&&#runtime::pools::Argument(&#name)).__innermost()).__pool()),
    );
    let all = each.reduce(|earlier, next| quote_spanned!(span=> (#earlier, #next)))?;
    let user_sqlx = for_each_sqlx("recognise_pool_of_sqlx", span, |sqlx| quote!(#sqlx));
    Some(quote_spanned! {span=> {
        #user_sqlx
        use #runtime::{connection::FindKnownPool as _, pools::{FindInnermost as _, FindPool as _}};
        #all
    }})
}
