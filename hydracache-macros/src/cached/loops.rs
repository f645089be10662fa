//! The syntax of a loop in an attribute: `for user in users { .. }`.

use proc_macro2::{TokenStream, TokenTree};
use quote::quote_spanned;
use syn::parse::ParseStream;
use syn::{Expr, Pat, Token, braced};

use super::signature::bound_names;
use crate::diagnostics::Errors;
use crate::parsing::target::result_name;

/// A loop whose body has not been read yet.
pub(crate) struct Loop {
    pub(crate) pattern: Pat,
    pub(crate) list: Expr,
    /// Its parts are separated by commas.
    pub(crate) body: TokenStream,
}

impl Loop {
    /// Reads the loop. Its `for` comes next. `example` is shown if it is not complete.
    pub(crate) fn read(input: ParseStream<'_>, example: &str, errors: &mut Errors) -> syn::Result<Self> {
        let start = input.span();
        let read = Self::read_parts(input).map_err(|_| {
            syn::Error::new(start, format!("this loop is not complete: write it as in {example}"))
        })?;
        if let Some(name) = bound_names(&read.pattern).iter().find(|name| **name == result_name()) {
            errors.on(name, "`result` is the returned value: give this variable another name");
        }
        Ok(read)
    }

    fn read_parts(input: ParseStream<'_>) -> syn::Result<Self> {
        input.parse::<Token![for]>()?;
        let pattern = Pat::parse_multi(input)?;
        input.parse::<Token![in]>()?;
        let list = Expr::parse_without_eager_brace(input)?;
        let body;
        braced!(body in input);
        Ok(Self { pattern, list, body: with_commas(body.parse()?) })
    }
}

pub(crate) const NESTED_LOOP: &str = "loops cannot be nested: make one list of the rows with `flat_map`";

/// The body looks like a block, so a `;` separates its parts too.
fn with_commas(body: TokenStream) -> TokenStream {
    let one = |token| match token {
        TokenTree::Punct(punct) if punct.as_char() == ';' => quote_spanned!(punct.span()=> ,),
        other => other.into(),
    };
    body.into_iter().map(one).collect()
}
