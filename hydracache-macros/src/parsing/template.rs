//! Templates for cache keys and tags: text with placeholders, `"user:{id}"`.

use proc_macro2::{Ident, Span, TokenStream, TokenTree};
use quote::ToTokens;
use syn::{Expr, ExprLit, Lit, LitStr, Member};

use super::fragments::is_punct;
use super::values::mentions;
use crate::diagnostics::respanned;

/// A part of a template.
#[derive(Debug)]
pub(crate) enum Piece {
    /// Literal text, separators included.
    Text(String),
    /// The expression in a placeholder. Its value becomes one escaped segment.
    Value(Expr),
}

impl Piece {
    /// The expression of a placeholder.
    pub(crate) fn into_value(self) -> Option<Expr> {
        if let Self::Value(expr) = self { Some(expr) } else { None }
    }
}

/// Splits a template into its pieces. Errors point to the placeholder where the compiler supports that.
pub(crate) fn parse(literal: &LitStr) -> syn::Result<Vec<Piece>> {
    pieces(literal, Casts::Refused)
}

/// Parses a tag in a list, whose placeholders may be casts such as `{id as i64}`.
pub(crate) fn parse_tag(literal: &LitStr) -> syn::Result<Vec<Piece>> {
    pieces(literal, Casts::Allowed)
}

/// Whether `expr` is a template with a placeholder on `self`, or a tuple that has such a template. The word
/// in plain text, as in `"self-service:{id}"`, does not count.
pub(crate) fn has_self_placeholder(expr: &Expr) -> bool {
    let is_on_self =
        |piece: &Piece| matches!(piece, Piece::Value(value) if mentions(&value.to_token_stream(), "self"));
    match expr {
        Expr::Lit(ExprLit { lit: Lit::Str(literal), .. }) => {
            parse(literal).is_ok_and(|pieces| pieces.iter().any(is_on_self))
        }
        Expr::Tuple(tuple) => {
            tuple.elems.iter().any(|part| !matches!(part, Expr::Tuple(_)) && has_self_placeholder(part))
        }
        _ => false,
    }
}

/// A key has no casts, because two arguments could then share an entry.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Casts {
    Allowed,
    Refused,
}

const INTEGERS: [&str; 12] =
    ["u8", "u16", "u32", "u64", "u128", "usize", "i8", "i16", "i32", "i64", "i128", "isize"];

fn pieces(literal: &LitStr, casts: Casts) -> syn::Result<Vec<Piece>> {
    let text = literal.value();
    let mut pieces = Vec::new();
    let mut plain = String::new();
    let mut rest = text.char_indices().peekable();
    while let Some((at, c)) = rest.next() {
        match c {
            '{' | '}' if rest.peek().is_some_and(|&(_, next)| next == c) => {
                rest.next();
                plain.push(c);
            }
            '{' => {
                let Some(length) = text[at + 1..].find('}') else {
                    return Err(syn::Error::new(
                        literal.span(),
                        "this `{` has no closing `}`: add it, or write `{{` for a literal brace",
                    ));
                };
                let inside = &text[at + 1..at + 1 + length];
                if !plain.is_empty() {
                    pieces.push(Piece::Text(std::mem::take(&mut plain)));
                }
                pieces.push(Piece::Value(placeholder(inside, span_inside(literal, at, length), casts)?));
                while rest.next_if(|&(next, _)| next <= at + 1 + length).is_some() {}
            }
            '}' => {
                return Err(syn::Error::new(
                    literal.span(),
                    "this `}` has no opening `{`: add it, or write `}}` for a literal brace",
                ));
            }
            _ => plain.push(c),
        }
    }
    if !plain.is_empty() {
        pieces.push(Piece::Text(plain));
    }
    Ok(pieces)
}

/// The span of a placeholder. A stable compiler cannot point into a literal, so there it is the whole
/// literal.
fn span_inside(literal: &LitStr, at: usize, length: usize) -> Span {
    // The opening quote is one byte. Escapes in the literal shift the rest, and then the whole literal is
    // better.
    let token = literal.token();
    let has_no_escapes = token.to_string().len() == literal.value().len() + 2;
    let inside = at + 2..at + 2 + length;
    has_no_escapes.then(|| token.subspan(inside)).flatten().unwrap_or_else(|| literal.span())
}

fn placeholder(inside: &str, span: Span, casts: Casts) -> syn::Result<Expr> {
    if inside.trim().is_empty() {
        return Err(syn::Error::new(span, "this placeholder is empty: name an argument, as in `{id}`"));
    }
    let parse = |tokens: TokenStream| {
        let tokens = respanned(tokens, &|_| span);
        syn::parse2::<Expr>(tokens.clone()).or_else(|_| syn::parse2(with_raw_keywords(tokens))).ok()
    };
    let fix = match inside.parse().ok().and_then(parse) {
        Some(expr) if is_simple(&expr) => return Ok(expr),
        Some(Expr::Cast(cast)) if casts == Casts::Allowed && is_simple(&cast.expr) => {
            if INTEGERS.contains(&cast.ty.to_token_stream().to_string().as_str()) {
                return Ok(Expr::Cast(cast));
            }
            "remove the cast, or cast to a primitive integer type, as in `{id as i64}`"
        }
        Some(Expr::Tuple(_)) => "give each part its own placeholder, as in `{tenant}:{id}`",
        _ => {
            "use an argument, a field, or a method without arguments, as in `{id}`, `{user.id}` or `{name.len()}`"
        }
    };
    Err(syn::Error::new(span, format!("`{{{inside}}}` is not a valid placeholder: {fix}")))
}

/// Lets keywords name arguments: `{type}` means `r#type`, as in `format!`.
fn with_raw_keywords(tokens: TokenStream) -> TokenStream {
    let mut all: Vec<TokenTree> = Vec::new();
    for token in tokens {
        // A name comes first or after a dot. Elsewhere, `as` begins a cast.
        let is_name = all.last().is_none_or(|before| is_punct(before, '.'));
        all.push(match token {
            TokenTree::Ident(ident) if is_name && is_keyword(&ident) => {
                TokenTree::Ident(Ident::new_raw(&ident.to_string(), ident.span()))
            }
            other => other,
        });
    }
    all.into_iter().collect()
}

/// Whether an identifier is a keyword that can be written as `r#keyword`.
fn is_keyword(ident: &Ident) -> bool {
    let is_never_raw = ["self", "Self", "super", "crate"].iter().any(|word| ident == word);
    !is_never_raw && syn::parse2::<Ident>(ident.to_token_stream()).is_err()
}

fn is_simple(expr: &Expr) -> bool {
    match expr {
        Expr::Path(path) => path.qself.is_none() && path.path.get_ident().is_some(),
        Expr::Field(field) => {
            is_simple(&field.base) && matches!(field.member, Member::Named(_) | Member::Unnamed(_))
        }
        Expr::MethodCall(call) => {
            call.args.is_empty() && call.turbofish.is_none() && is_simple(&call.receiver)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(template: &str) -> Result<String, String> {
        let pieces = parse(&LitStr::new(template, Span::call_site())).map_err(|error| error.to_string())?;
        let shown = pieces.iter().map(|piece| match piece {
            Piece::Text(text) => text.clone(),
            Piece::Value(expr) => format!("<{}>", expr.to_token_stream()),
        });
        Ok(shown.collect())
    }

    #[test]
    fn placeholders_become_values() {
        assert_eq!(shown("user:{id}").unwrap(), "user:<id>");
        assert_eq!(shown("{a}{b.c}").unwrap(), "<a><b . c>");
        assert_eq!(shown("{pair.0}:{name.len()}").unwrap(), "<pair . 0>:<name . len ()>");
        assert_eq!(shown("ключ:{id}:конец").unwrap(), "ключ:<id>:конец");
        assert_eq!(shown("{type}:{match.len()}").unwrap(), "<r#type>:<r#match . len ()>");
        assert_eq!(shown("").unwrap(), "");
    }

    #[test]
    fn only_a_tag_has_casts_and_only_to_integers() {
        let literal = |template| LitStr::new(template, Span::call_site());
        for cast in ["{id as i64}", "{form.id.0 as u8}", "{type as i32}", "{row.as as i32}"] {
            assert!(parse_tag(&literal(cast)).is_ok() && parse(&literal(cast)).is_err(), "{cast}");
        }
        for wrong in ["{id as f64}", "{id as Id}", "{id as u8 as i64}", "{(id + 1) as i64}"] {
            assert!(parse_tag(&literal(wrong)).is_err(), "`{wrong}` was accepted");
        }
    }

    #[test]
    fn doubled_braces_are_literal() {
        assert_eq!(shown("{{id}}:{id}").unwrap(), "{id}:<id>");
    }

    #[test]
    fn invalid_templates_are_refused() {
        for wrong in ["{", "a}", "{}", "{ }", "{1 + 1}", "{f(x)}", "{a.b(c)}", "{id:?}", "{a::b}", "{\"x\"}"]
        {
            assert!(shown(wrong).is_err(), "`{wrong}` was accepted");
        }
    }
}
