//! A loop in `#[cached]`, for a tag of each row: `for post in result.iter() { tags = ["post:{post.id}"] }`.

use syn::parse::ParseStream;
use syn::{Expr, ExprLit, Lit, LitStr, Pat, Token};

use super::loops::{Loop, NESTED_LOOP};
use crate::diagnostics::Errors;
use crate::parsing::options::{Accepted, Given, OptionName, read_list};
use crate::parsing::shared_options::NO_TAGS;
use crate::parsing::values::read_expression;

const EXAMPLE: &str = "`for post in result.iter() { tags = [\"post:{post.id}\"] }`";

const ACCEPTED: Accepted =
    Accepted { attribute: "for .. in", options: &[("tags", "tags = [\"post:{post.id}\"]")], repeatable: &[] };

#[derive(Debug)]
pub(crate) struct TagLoop {
    pub(crate) pattern: Pat,
    pub(crate) list: Expr,
    pub(crate) templates: Vec<LitStr>,
}

impl TagLoop {
    /// Reads the loop. Its `for` comes next.
    pub(super) fn read(input: ParseStream<'_>, errors: &mut Errors) -> syn::Result<Self> {
        let start = input.span();
        let Loop { pattern, list, body } = Loop::read(input, EXAMPLE, errors)?;
        if body.is_empty() {
            errors.at(start, format!("this loop has no tags: add them, as in {EXAMPLE}"));
        }
        let mut templates = Vec::new();
        let mut given = Given::default();
        read_list(body, &ACCEPTED, errors, |input, errors| {
            if input.peek(Token![for]) {
                return Err(input.error(NESTED_LOOP));
            }
            let option = given.read_name(&ACCEPTED, input, errors)?;
            option.read_equals(input)?;
            templates.extend(read_templates(&option, input)?);
            Ok(())
        });
        Ok(Self { pattern, list, templates })
    }
}

fn read_templates(option: &OptionName, input: ParseStream<'_>) -> syn::Result<Vec<LitStr>> {
    let takes = option.takes("a list of templates in a loop");
    match read_expression(input, &takes)? {
        Expr::Array(list) if list.elems.is_empty() => Err(syn::Error::new_spanned(list, NO_TAGS)),
        Expr::Array(list) => list.elems.into_iter().map(as_template).collect(),
        other => Err(syn::Error::new_spanned(other, takes)),
    }
}

fn as_template(tag: Expr) -> syn::Result<LitStr> {
    match tag {
        Expr::Lit(ExprLit { lit: Lit::Str(template), .. }) => Ok(template),
        other => Err(syn::Error::new_spanned(
            other,
            "a tag in this loop must be a template, such as `\"post:{post.id}\"`: compute other values in the \
             loop's list, with `map`",
        )),
    }
}
