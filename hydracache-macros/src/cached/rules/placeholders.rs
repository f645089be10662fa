//! A placeholder inside an expression for a tag is plain text, so no write would invalidate that tag.

use syn::Expr;
use syn::ext::IdentExt;

use crate::cached::args::{Args, Tags};
use crate::cached::signature::{Signature, bound_names};
use crate::diagnostics::Errors;
use crate::parsing::literal_placeholders::refuse_in_tag;
use crate::parsing::template;
use crate::parsing::values::ungrouped;

pub(crate) fn check(args: &Args, signature: &Signature, errors: &mut Errors) {
    let mut variables = signature.names();
    let mut tags: Vec<&Expr> = args.inherited_tags.iter().chain(args.only.iter().flatten()).collect();
    match &args.tags {
        None => {}
        Some(Tags::List(list)) => tags.extend(list),
        Some(Tags::OfValue(closure)) => {
            variables.extend(bound_names(&closure.inputs[0]).iter().map(|name| name.unraw().to_string()));
            let list = match &*closure.body {
                Expr::Array(list) => list.elems.iter().collect(),
                body => vec![body],
            };
            for tag in &list {
                refuse_cast(tag, errors);
            }
            tags.extend(list);
        }
    }
    for tag in tags {
        refuse_in_tag(tag, &variables, errors);
    }
}

/// Only the templates of a list can have a cast.
fn refuse_cast(tag: &Expr, errors: &mut Errors) {
    if let Expr::Lit(syn::ExprLit { lit: syn::Lit::Str(text), .. }) = ungrouped(tag.clone())
        && template::parse_tag(&text).is_ok()
        && template::parse(&text).is_err()
    {
        let message = "a template in a closure cannot have a cast: write the tags as a list, in which `result` is \
                       the value, as in `tags = [\"post:{result.id as i64}\"]`";
        errors.on(text, message);
    }
}
