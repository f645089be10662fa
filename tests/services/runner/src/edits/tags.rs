//! Compares two sources. The order of tags, their wrapping and their split into attributes do not count.

use std::collections::BTreeSet;
use std::mem;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use proc_macro2::{TokenStream, TokenTree};
use quote::ToTokens as _;
use syn::visit_mut::VisitMut;
use syn::{Attribute, Ident, ImplItemFn, ItemFn, Meta};

use crate::service::Files;
use crate::sources::is_rust;

/// Sorted lines: `+ function: tag` for what only `new` has, `- function: tag` for what only `old` has, and
/// `~ file` if anything else differs in that file.
pub(super) fn difference(old: &Files, new: &Files) -> anyhow::Result<Vec<String>> {
    let changed = |path: &Path| old.get(path) != new.get(path);
    let old = Source::of(old.iter().filter(|(path, _)| changed(path)))?;
    let new = Source::of(new.iter().filter(|(path, _)| changed(path)))?;
    let mut lines = BTreeSet::new();
    lines.extend(new.tags.difference(&old.tags).map(|tag| format!("+ {tag}")));
    lines.extend(old.tags.difference(&new.tags).map(|tag| format!("- {tag}")));
    for path in old.rest.keys().chain(new.rest.keys()) {
        if old.rest.get(path) != new.rest.get(path) {
            lines.insert(format!("~ {}", path.display()));
        }
    }
    Ok(lines.into_iter().collect())
}

/// The difference without the added tags.
pub(super) fn missing(old: &Files, new: &Files) -> anyhow::Result<Vec<String>> {
    let mut lines = difference(old, new)?;
    lines.retain(|line| !line.starts_with('+'));
    Ok(lines)
}

#[derive(Default)]
struct Source {
    /// As `function: tag`, followed by the tag's loop and by the options of its `#[invalidates]`.
    tags: BTreeSet<String>,
    /// Each file without its tags.
    rest: Files,
}

impl Source {
    fn of<'a>(files: impl Iterator<Item = (&'a PathBuf, &'a String)>) -> anyhow::Result<Self> {
        let mut source = Self::default();
        for (path, text) in files {
            let rest = if is_rust(path) {
                let mut file = syn::parse_file(text).with_context(|| path.display().to_string())?;
                source.visit_file_mut(&mut file);
                file.into_token_stream().to_string()
            } else {
                text.clone()
            };
            source.rest.insert(path.clone(), rest);
        }
        Ok(source)
    }

    fn take_tags(&mut self, function: &Ident, attributes: &mut Vec<Attribute>) {
        for attribute in mem::take(attributes) {
            let Options { tags, others } = Options::of(&attribute);
            let name = attribute.path().segments.last().map(|segment| segment.ident.to_string());
            match name.as_deref() {
                Some("cached") if !tags.is_empty() => {
                    self.tags.extend(tags.iter().map(|tag| format!("{function}: {tag}")));
                    attributes.push(with_options(&attribute, &others));
                }
                Some("invalidates") if !tags.is_empty() => {
                    let others: Vec<_> = others.iter().map(|option| format!(", {option}")).collect();
                    self.tags.extend(tags.iter().map(|tag| format!("{function}: {tag}{}", others.concat())));
                }
                // An attribute or a list that was left empty stays, and so counts as a difference.
                _ => attributes.push(attribute),
            }
        }
    }
}

impl VisitMut for Source {
    fn visit_item_fn_mut(&mut self, function: &mut ItemFn) {
        self.take_tags(&function.sig.ident, &mut function.attrs);
    }

    fn visit_impl_item_fn_mut(&mut self, method: &mut ImplItemFn) {
        self.take_tags(&method.sig.ident, &mut method.attrs);
    }
}

#[derive(Default)]
struct Options {
    tags: Vec<String>,
    others: Vec<TokenStream>,
}

impl Options {
    fn of(attribute: &Attribute) -> Self {
        match &attribute.meta {
            Meta::List(list) => Self::parse(list.tokens.clone()),
            _ => Self::default(),
        }
    }

    fn parse(tokens: TokenStream) -> Self {
        let mut options = Self::default();
        for option in split_at_commas(tokens) {
            let tags = tags_in(&option);
            if tags.is_empty() {
                options.others.push(option.into_iter().collect());
            }
            options.tags.extend(tags);
        }
        options
    }
}

fn tags_in(option: &[TokenTree]) -> Vec<String> {
    match option {
        [TokenTree::Ident(word), _, TokenTree::Group(list)] if word == "tags" => {
            let tags = split_at_commas(list.stream());
            tags.iter().map(|tag| text_of(tag).replace('"', "")).collect()
        }
        [TokenTree::Ident(word), head @ .., TokenTree::Group(body)] if word == "for" => {
            let tags = Options::parse(body.stream()).tags;
            tags.iter().map(|tag| format!("{tag} for {}", text_of(head))).collect()
        }
        _ => Vec::new(),
    }
}

fn split_at_commas(tokens: TokenStream) -> Vec<Vec<TokenTree>> {
    let tokens: Vec<_> = tokens.into_iter().collect();
    let parts = tokens.split(|token| matches!(token, TokenTree::Punct(mark) if mark.as_char() == ','));
    parts.filter(|part| !part.is_empty()).map(<[_]>::to_vec).collect()
}

fn text_of(tokens: &[TokenTree]) -> String {
    tokens.iter().cloned().collect::<TokenStream>().to_string()
}

fn with_options(attribute: &Attribute, options: &[TokenStream]) -> Attribute {
    let path = attribute.path();
    if options.is_empty() { syn::parse_quote!(#[#path]) } else { syn::parse_quote!(#[#path(#(#options),*)]) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn between(old: &str, new: &str) -> Vec<String> {
        let [old, new] = [old, new].map(|attributes| [("a.rs".into(), format!("{attributes} fn f() {{}}"))]);
        difference(&old.into(), &new.into()).unwrap()
    }

    #[test]
    fn order_and_wrapping_do_not_count() {
        let split = "#[invalidates(tags = [\n\"b\",\n])] #[invalidates(tags = [\"a\"])]";
        assert_eq!(between(r#"#[invalidates(tags = ["a", "b"])]"#, split), [""; 0]);
    }

    #[test]
    fn a_tag_counts_with_its_loop_and_its_moment() {
        assert_eq!(between("#[cached(skip(db))]", r#"#[cached(skip(db), tags = ["a"])]"#), ["+ f: a"]);
        let plain = r#"#[invalidates(tags = ["a"])]"#;
        let in_loop = r#"#[invalidates(for id in ids { tags = ["a"] })]"#;
        assert_eq!(between(plain, in_loop), ["+ f: a for id in ids", "- f: a"]);
        let early = r#"#[invalidates(tags = ["a"], at = "after_ok")]"#;
        assert_eq!(between(plain, early), [r#"+ f: a, at = "after_ok""#, "- f: a"]);
    }

    #[test]
    fn an_empty_list_or_a_lost_option_counts() {
        assert_eq!(between("", "#[invalidates(tags = [])]"), ["~ a.rs"]);
        assert_eq!(between("#[cached]", "#[cached()]"), ["~ a.rs"]);
        assert_eq!(between(r#"#[cached(skip(db), tags = ["a"])]"#, r#"#[cached(tags = ["a"])]"#), ["~ a.rs"]);
    }
}
