//! `max_capacity` and `max_bytes`: the size of a function.

use proc_macro2::{TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::parse::ParseStream;
use syn::{Expr, ExprLit, Lit};

use crate::parsing::options::OptionName;
use crate::parsing::values::{read_expression, ungrouped};

#[derive(Debug)]
pub(crate) struct Size {
    pub(super) is_in_bytes: bool,
    amount: Amount,
}

#[derive(Debug)]
enum Amount {
    Literal(u64),
    Expr(Box<Expr>),
}

impl Size {
    pub(super) fn read(option: &OptionName, input: ParseStream<'_>) -> syn::Result<Self> {
        let is_in_bytes = option.name == "max_bytes";
        let takes = option.takes(if is_in_bytes {
            "a size above zero in KiB, MiB, GiB or TiB, or an expression of the bytes"
        } else {
            "a number above zero, `\"unlimited\"` or an expression"
        });
        let value = ungrouped(read_expression(input, &takes)?);
        let number = match &value {
            Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) if is_in_bytes => bytes(&text.value()),
            Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) => {
                (text.value() == "unlimited").then_some(u64::MAX)
            }
            // In `256MiB`, the unit would be a suffix.
            Expr::Lit(ExprLit { lit: Lit::Int(number), .. })
                if matches!(number.suffix(), "" | "u32" | "u64" | "usize") =>
            {
                number.base10_parse().ok()
            }
            Expr::Lit(_) | Expr::Closure(_) | Expr::Unary(syn::ExprUnary { op: syn::UnOp::Neg(_), .. }) => {
                None
            }
            _ => return Ok(Self { is_in_bytes, amount: Amount::Expr(Box::new(value)) }),
        };
        let number =
            number.filter(|number| *number > 0).ok_or_else(|| syn::Error::new_spanned(value, takes))?;
        Ok(Self { is_in_bytes, amount: Amount::Literal(number) })
    }

    /// A closure that returns it.
    pub(super) fn tokens(&self, runtime: &impl ToTokens) -> TokenStream {
        let unit = if self.is_in_bytes { quote!(Bytes) } else { quote!(Entries) };
        let amount = match &self.amount {
            Amount::Literal(number) => quote!(#number),
            // As a generic argument, `4 << 30` would be an `i32`.
            Amount::Expr(expr) if !has_names(expr.to_token_stream()) => quote!(#expr),
            Amount::Expr(expr) => quote!(#runtime::amount(#expr)),
        };
        quote!(|| #runtime::Size::#unit(#amount))
    }
}

fn has_names(tokens: TokenStream) -> bool {
    tokens.into_iter().any(|token| match token {
        TokenTree::Group(group) => has_names(group.stream()),
        other => matches!(other, TokenTree::Ident(_)),
    })
}

/// As in the configuration, `K`, `KB`, `Ki` and `KiB` all mean 1024.
fn bytes(text: &str) -> Option<u64> {
    parse_size::Config::new().with_binary().parse_size(text).ok()
}

#[cfg(test)]
mod tests {
    use super::bytes;

    #[test]
    fn sizes_are_read_or_refused() {
        assert_eq!(
            ["256MiB", "1.5 GB", "1_000", "2k"].map(bytes),
            [256 << 20, 3 << 29, 1_000, 2_048].map(Some)
        );
        assert_eq!(["", "MiB", "1,5GB", "-1K", "1Gbit", "1.2.3K", "99999999TiB"].map(bytes), [None; 7]);
    }
}
