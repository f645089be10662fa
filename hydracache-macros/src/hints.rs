//! Code that only rust-analyzer gets, so that it can complete, explain and rename the words in an attribute.
//!
//! rust-analyzer expands twice, with and without a word at the cursor, and expects the cursor at the same
//! offset in both. So errors, which repeat that word, must come after this code.

use proc_macro2::{Group, Ident, Span, TokenStream, TokenTree};
use quote::quote;
use syn::{FnArg, Pat, Signature};

use crate::host::Host;
use crate::parsing::fragments::is_punct;
use crate::parsing::options::Accepted;

/// A block that mentions the words of the `options`. `None` for the compiler.
pub(crate) fn of(
    accepted: &Accepted,
    options: &TokenStream,
    function: Option<&Signature>,
) -> Option<TokenStream> {
    if Host::current() != Host::Editor {
        return None;
    }
    let tokens = Vec::from_iter(options.clone());
    let options: Vec<_> = tokens.split(|token| is_punct(token, ',')).collect();
    let names = names(accepted, &options);
    let parameters = function.and_then(|function| parameters(function, &options));
    // The label lets a digest ignore the block.
    Some(quote!('__hints: { #names #parameters }))
}

/// Puts the hints at the start of the body of a function. Not beside the function, which may be in a trait.
pub(crate) fn insert(hints: Option<TokenStream>, function: TokenStream) -> TokenStream {
    let Some(hints) = hints else { return function };
    let mut tokens = Vec::from_iter(function);
    if let Some(TokenTree::Group(body)) = tokens.last_mut() {
        let statements = Vec::from_iter(body.stream());
        let attributes = statements
            .as_chunks::<3>()
            .0
            .iter()
            .take_while(|it| is_punct(&it[0], '#') && is_punct(&it[1], '!'));
        let (attributes, statements) = statements.split_at(3 * attributes.count());
        let mut hinted = Group::new(body.delimiter(), quote!(#(#attributes)* #hints #(#statements)*));
        hinted.set_span(body.span());
        *body = hinted;
    }
    tokens.into_iter().collect()
}

/// Imports the first word of each option from a module of all options.
fn names(accepted: &Accepted, options: &[&[TokenTree]]) -> TokenStream {
    let has_targets = matches!(accepted.attribute, "#[invalidates]" | "#[cache_put]");
    let words = options.iter().filter_map(|option| match option {
        [_, TokenTree::Group(_), ..] if has_targets => None,
        // The start of a path, or the second half of `<A, B>`.
        [_, next @ TokenTree::Punct(_), ..] if !is_punct(next, '=') => None,
        // A keyword, such as `for` or `crate`, cannot be imported.
        [word, ..] => syn::parse2::<Ident>(quote!(#word)).ok(),
        [] => None,
    });
    let rows = rows(accepted);
    let known = accepted.options.iter().filter(|(name, _)| *name != "crate").map(|(name, _)| {
        let help = help(&rows, name).unwrap_or_default();
        let name = Ident::new(name, Span::call_site());
        quote!(#[doc = #help] pub struct #name;)
    });
    let targets = has_targets.then(|| quote! { pub use super::*; });
    quote! {
        #[allow(non_camel_case_types)]
        mod options { #targets #(#known)* }
        use options::{#(#words as _,)*};
    }
}

/// The rows of the tables in the manual, each with its first word.
fn rows(accepted: &Accepted) -> Vec<(&'static str, &'static str)> {
    let page = match accepted.attribute {
        "#[cached]" => include_str!("docs/cached.md"),
        "#[cached_impl]" => include_str!("docs/cached_impl.md"),
        _ => include_str!("docs/invalidates.md"),
    };
    page.lines()
        .filter_map(|row| Some((row.strip_prefix("| `")?.split([' ', '(', '`']).next()?, row)))
        .collect()
}

fn help(rows: &[(&str, &str)], option: &str) -> Option<String> {
    let (_, row) = rows.iter().find(|(word, _)| *word == option)?;
    let row = without_links(row.trim_matches(['|', ' ']));
    let mut cells = row.split(" | ");
    let example = cells.next()?;
    let meaning = cells.next()?;
    let default = cells.next().map_or_default(|default| format!("\n\nDefault: {default}."));
    Some(format!("{example}\n\n{meaning}{default}").replace("\\|", "|"))
}

/// Links lead nowhere outside of their page.
fn without_links(text: &str) -> String {
    let Some((before, after)) = text.split_once("][").or_else(|| text.split_once("](")) else {
        return text.to_owned();
    };
    let (start, words) = before.rsplit_once('[').unwrap_or((before, ""));
    let (_, end) = after.split_once([']', ')']).unwrap_or_default();
    without_links(&[start, words, end].concat())
}

/// Uses the parameters in `skip`, `key`, `bulk`, fields and templates. The real expansion has the other
/// expressions, which would mean something else here. `None` if a parameter is a pattern.
fn parameters(function: &Signature, options: &[&[TokenTree]]) -> Option<TokenStream> {
    let mut placeholders = Vec::new();
    for input in &function.inputs {
        let FnArg::Typed(typed) = input else { continue };
        match &*typed.pat {
            Pat::Ident(name) if name.subpat.is_none() => placeholders.push(format!("{{{}}}", name.ident)),
            _ => return None,
        }
    }
    let mut uses = TokenStream::new();
    for option in options {
        let (word, value) = match option {
            [word, equals, value @ ..] if is_punct(equals, '=') => (word.to_string(), value),
            [word, value @ ..] => (word.to_string(), value),
            [] => continue,
        };
        let items = match value {
            [TokenTree::Group(list)] => Vec::from_iter(list.stream()),
            _ => value.to_vec(),
        };
        let lists_names = matches!(&*word, "skip" | "key" | "bulk") && is_words(&items, ',');
        if lists_names || (value.len() > 1 && is_words(value, '.')) {
            uses.extend(quote!(let _ = &(#(#items)*);));
        }
        // rust-analyzer knows the variables in a format string, but no fields.
        for mut template in items.into_iter().filter(|item| matches!(item, TokenTree::Literal(_))) {
            let rest = placeholders.iter().fold(template.to_string(), |text, known| text.replace(known, ""));
            if matches!(&*word, "key" | "tags") && rest.starts_with('"') && !rest.contains(['{', '}']) {
                template.set_span(template.span().resolved_at(function.fn_token.span));
                uses.extend(quote!(::core::format_args!(#template);));
            }
        }
    }
    Some(uses)
}

/// Such as `db, trace`, or `self.config.` while the user types.
fn is_words(tokens: &[TokenTree], separator: char) -> bool {
    let is_word = |token: &TokenTree| matches!(token, TokenTree::Ident(word) if word != "result");
    tokens.chunks(2).all(|pair| is_word(&pair[0]) && pair.get(1).is_none_or(|next| is_punct(next, separator)))
}

#[cfg(test)]
mod tests {
    use super::{help, rows};
    use crate::{cached, defaults, write};

    #[test]
    fn each_option_has_its_row_of_the_manual() {
        for accepted in [cached::ACCEPTED, defaults::OF_IMPL, write::OF_INVALIDATES, write::OF_PUT] {
            for (name, _) in accepted.options.iter().filter(|(name, _)| *name != "crate") {
                let help = help(&rows(&accepted), name);
                let help = help.unwrap_or_else(|| panic!("{}: {name}", accepted.attribute));
                assert!(!help.contains("][") && !help.contains("](") && !help.contains("\\|"), "{help}");
            }
        }
    }

    #[test]
    fn the_help_has_the_example_the_meaning_and_the_default() {
        let row = r#"| `tags = \|v\| ["a"]` | See [rows][rows] and [loops](#loops). | none |"#;
        let expected = "`tags = |v| [\"a\"]`\n\nSee rows and loops.\n\nDefault: none.";
        assert_eq!(help(&[("tags", row)], "tags").unwrap(), expected);
    }
}
