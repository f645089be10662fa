//! The option `within` of `#[invalidates]`: how long its targets may lag.

use proc_macro2::{Span, TokenStream};
use quote::{ToTokens, quote_spanned};
use syn::parse::ParseStream;
use syn::{Expr, ExprLit};

use crate::cached::tokens::settings::checked_duration;
use crate::parsing::duration;
use crate::parsing::options::OptionName;
use crate::parsing::target::mentions_result;
use crate::parsing::values::read_expression;

/// The option, with its example.
pub(super) const OPTION: (&str, &str) = ("within", "within = \"10s\"");

/// An expression of type `Duration`.
#[derive(Debug)]
pub(crate) struct Within(TokenStream);

impl Within {
    pub(super) fn read(option: &OptionName, input: ParseStream<'_>) -> syn::Result<Self> {
        match read_expression(input, &option.takes("a duration"))? {
            Expr::Lit(ExprLit { lit, .. }) => Ok(Self(duration::tokens(duration::read_or_zero(&lit)?))),
            expr if matches!(expr, Expr::Closure(_)) || mentions_result(&expr) => {
                let message = "`within` is evaluated before the function runs, so it cannot use the result: write a \
                               duration such as `\"10s\"`, or an expression of the arguments";
                Err(syn::Error::new_spanned(expr, message))
            }
            expr => Ok(Self(checked_duration(&expr.to_token_stream(), &expr))),
        }
    }

    /// The statement that evaluates it, once for all targets.
    pub(super) fn evaluate(&self, span: Span) -> TokenStream {
        let limit = &self.0;
        quote_spanned!(span=> let __within = #limit;)
    }
}
