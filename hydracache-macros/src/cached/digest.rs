//! The digest of the body of a function. A second tier uses a stored value only for the same body.
//!
//! It must not depend on comments, on rustfmt, or on the version of this crate: a changed digest costs users
//! all their stored values.

use std::hash::Hasher as _;

use fnv::FnvHasher;
use proc_macro2::{Delimiter, Literal, Span, TokenStream, TokenTree};
use quote::ToTokens;
use syn::visit_mut::{self, VisitMut};
use syn::{Arm, Block, Expr, ExprClosure, Lit, LitInt, ReturnType, Stmt};

/// Never 0, which stands for a function with a `version`.
pub(crate) fn of_body(body: &Block) -> u64 {
    let mut body = body.clone();
    Unformat.visit_block_mut(&mut body);
    of_tokens(body.into_token_stream()).max(1)
}

pub(crate) fn of_tokens(tokens: TokenStream) -> u64 {
    let mut digest = Digest::default();
    digest.add_tokens(tokens);
    digest.0.finish()
}

/// Always equally long, because rust-analyzer finds the cursor in an expansion by its offset.
pub(super) fn as_number(digest: u64) -> LitInt {
    LitInt::new(&format!("{digest:#018x}"), Span::call_site())
}

/// A byte string with the digests, little-endian. What a function costs the compiler grows with its tokens.
pub(crate) fn as_one_token(digests: &[u64]) -> Literal {
    Literal::byte_string(&digests.iter().flat_map(|digest| digest.to_le_bytes()).collect::<Vec<_>>())
}

/// The tokens of an expression, whatever its layout by rustfmt.
pub(super) fn unformatted(mut expr: Expr) -> TokenStream {
    Unformat.visit_expr_mut(&mut expr);
    expr.into_token_stream()
}

/// Removes the braces and semicolons that rustfmt adds or removes, depending on the length of a line.
struct Unformat;

impl VisitMut for Unformat {
    fn visit_arm_mut(&mut self, arm: &mut Arm) {
        visit_mut::visit_arm_mut(self, arm);
        remove_braces(&mut arm.body);
        arm.comma = Some(syn::token::Comma::default());
    }

    /// Also removes what an attribute above `#[cached]` has added for an editor or for coverage.
    fn visit_block_mut(&mut self, block: &mut Block) {
        block.stmts.retain(|statement| labelled(statement, "__hints").is_none());
        if let Some(inner) = block.stmts.first().and_then(|only| labelled(only, "__covered")) {
            *block = inner.clone();
        }
        visit_mut::visit_block_mut(self, block);
    }

    fn visit_expr_closure_mut(&mut self, closure: &mut ExprClosure) {
        visit_mut::visit_expr_closure_mut(self, closure);
        if matches!(closure.output, ReturnType::Default) {
            remove_braces(&mut closure.body);
        }
    }

    fn visit_stmt_mut(&mut self, statement: &mut Stmt) {
        visit_mut::visit_stmt_mut(self, statement);
        if let Stmt::Expr(Expr::Return(_) | Expr::Break(_) | Expr::Continue(_), semicolon) = statement {
            *semicolon = None;
        }
    }
}

fn labelled<'a>(statement: &'a Stmt, label: &str) -> Option<&'a Block> {
    let Stmt::Expr(Expr::Block(block), _) = statement else { return None };
    (block.label.as_ref()?.name.ident == label).then_some(&block.block)
}

fn remove_braces(body: &mut Expr) {
    if let Expr::Block(block) = body
        && block.label.is_none()
        && let [Stmt::Expr(only, None)] = &block.block.stmts[..]
    {
        *body = only.clone();
    }
}

/// FNV-1a with 64 bits.
#[derive(Default)]
struct Digest(FnvHasher);

impl Digest {
    fn add_tokens(&mut self, tokens: TokenStream) {
        let mut rest = &*tokens.into_iter().collect::<Vec<_>>();
        while let [first, after @ ..] = rest {
            rest = match (first, after) {
                (TokenTree::Punct(hash), [TokenTree::Group(attribute), after @ ..])
                    if hash.as_char() == '#' && is_doc_comment(attribute.stream()) =>
                {
                    after
                }
                _ if is_punct(first, ',') && after.first().is_none_or(|next| is_punct(next, '>')) => after,
                _ => {
                    self.add_token(first);
                    after
                }
            };
        }
    }

    fn add_token(&mut self, token: &TokenTree) {
        match token {
            TokenTree::Group(group) => {
                let (open, close) = match group.delimiter() {
                    Delimiter::Parenthesis => ("(", ")"),
                    Delimiter::Brace => ("{", "}"),
                    Delimiter::Bracket => ("[", "]"),
                    Delimiter::None => return self.add_tokens(group.stream()),
                };
                self.add(open);
                self.add_tokens(group.stream());
                self.add(close);
            }
            // By its value, because a long string may be continued on the next line.
            TokenTree::Literal(literal) => match Lit::new(literal.clone()) {
                Lit::Str(text) => self.add(&format!("\"{}", text.value())),
                _ => self.add(&literal.to_string()),
            },
            TokenTree::Ident(_) | TokenTree::Punct(_) => self.add(&token.to_string()),
        }
    }

    /// No text has the byte that ends it.
    fn add(&mut self, text: &str) {
        self.0.write(text.as_bytes());
        self.0.write_u8(0xff);
    }
}

fn is_punct(token: &TokenTree, character: char) -> bool {
    matches!(token, TokenTree::Punct(punct) if punct.as_char() == character)
}

fn is_doc_comment(attribute: TokenStream) -> bool {
    matches!(attribute.into_iter().next(), Some(TokenTree::Ident(name)) if name == "doc")
}

#[cfg(test)]
mod tests {
    fn digest(body: &str) -> u64 {
        super::of_body(&syn::parse_str(&format!("{{ {body} }}")).unwrap())
    }

    #[test]
    fn it_stays_the_same_in_all_releases() {
        assert_eq!(digest("rate(\"de\", [1.5]) + 1"), 0xcb2f_d49f_3355_1207);
    }

    #[test]
    fn comments_and_formatting_do_not_count() {
        for (one, other) in [
            ("let a=1;a", "/// One.\nlet a = 1; // Only one.\n a /* itself */"),
            ("f::<A, B>(a, vec![b])", "f::<A, B,>(a, vec![b,],)"),
            ("match a { 1 => b, _ => c() }", "match a { 1 => { b } _ => { c() }, }"),
            ("match a { _ => return b }", "match a { _ => { return b; } }"),
            ("all.map(|one| one + 1)", "all.map(|one| { one + 1 })"),
            ("\"a b\"", "\"a \\\n      b\""),
        ] {
            assert_eq!(digest(one), digest(other), "{other}");
        }
    }

    #[test]
    fn each_other_change_counts() {
        let bodies = [
            "f(a, -b)",
            "f(a - b)",
            "f(ab)",
            "f(a)(b)",
            "f([a, b])",
            "f(\"a\")",
            "f(a)",
            "f(a);",
            "19",
            "16",
        ];
        let digests: std::collections::HashSet<_> = bodies.map(digest).into();
        assert_eq!(digests.len(), bodies.len());
    }
}
