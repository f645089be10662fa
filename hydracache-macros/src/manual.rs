//! `manual_page!`: a page of the manual as text for rustdoc.
//!
//! The pages link to each other's files, as a git host needs it. rustdoc knows only items, so this macro
//! replaces each file by the item that shows it.

use std::path::{Path, PathBuf};

use proc_macro2::TokenStream;
use quote::ToTokens;

/// The input is the path of the page in the repository, without quotes and extension: `docs/guide/disk`.
pub(crate) fn expand(input: TokenStream) -> TokenStream {
    let page = input.to_string().replace(char::is_whitespace, "") + ".md";
    let package = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    match read(&package, &page) {
        Ok(text) => text.into_token_stream(),
        Err(error) => {
            syn::Error::new_spanned(input, format!("cannot read {page}: {error}")).into_compile_error()
        }
    }
}

fn read(package: &Path, page: &str) -> std::io::Result<String> {
    // The crate's `docs` is a symbolic link, which `cargo package` replaces by the files. A checkout without
    // symbolic links has the manual only beside the crate, and a crate vendored from there has none.
    let Some(root) = package.ancestors().take(2).find(|root| root.join("docs/guarantees.md").is_file())
    else {
        return Ok(format!("See `{page}` in the repository."));
    };
    Ok(with_links_to_items(&std::fs::read_to_string(root.join(page))?, page))
}

fn with_links_to_items(mut rest: &str, page: &str) -> String {
    let (mut output, mut open_brackets) = (String::new(), Vec::new());
    while !rest.is_empty() {
        let piece;
        (piece, rest) = rest.split_at(length_of_first_piece(rest));
        if piece == "[" {
            open_brackets.push(output.len());
        }
        if piece == "]"
            && let Some(start) = open_brackets.pop()
            && let Some((target, after)) = rest.strip_prefix('(').and_then(|rest| rest.split_once(')'))
        {
            let link = link(&output[start + 1..], target, page);
            output.replace_range(start.., &link);
            rest = after;
        } else {
            output.push_str(piece);
        }
    }
    output
}

/// A piece is one character, or a whole span or block of code, in which `calls[0](id)` is no link.
fn length_of_first_piece(text: &str) -> usize {
    let code = text.trim_start_matches('`');
    match text.len() - code.len() {
        0 => text.ceil_char_boundary(1),
        ticks => code.find(&text[..ticks]).map_or(ticks, |end| end + 2 * ticks),
    }
}

fn link(text: &str, target: &str, page: &str) -> String {
    let (relative, anchor) = target.split_at(target.find('#').unwrap_or(target.len()));
    if relative.is_empty() || relative.contains(':') {
        return format!("[{text}]({target})");
    }
    let file = path_in_repository(relative, page);
    match item_that_shows(&file) {
        Some(item) => format!("[{text}]({item}{anchor})"),
        None => format!("{text} (`{file}` in the repository)"),
    }
}

fn path_in_repository(relative: &str, page: &str) -> String {
    let mut path: Vec<&str> = page.split('/').collect();
    path.pop();
    for part in relative.split('/').filter(|part| *part != ".") {
        if part == ".." {
            path.pop();
        } else {
            path.push(part);
        }
    }
    path.join("/")
}

/// The path of an item of the crate `hydracache`.
fn item_that_shows(file: &str) -> Option<String> {
    let path: Vec<&str> = file.strip_suffix(".md")?.split('/').collect();
    Some(match path.as_slice() {
        ["docs", "README"] => "crate::manual".to_owned(),
        ["docs", "guide", page] => format!("crate::guide::{page}"),
        ["docs", page @ ..] => format!("crate::manual::{}", page.join("::")),
        ["hydracache-macros", .., "entity"] => "macro@crate::HydraCacheEntity".to_owned(),
        // Only `hydracache-db` exports the macros for policies.
        ["hydracache-macros", .., name] if !name.ends_with("_policy") => format!("macro@crate::{name}"),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::{read, with_links_to_items};

    const PAGE: &str = "docs/reference/keys.md";

    #[test]
    fn a_link_to_a_file_leads_to_its_item() {
        for (written, shown) in [
            ("✓ [a\nb](loads.md#errors).", "✓ [a\nb](crate::manual::reference::loads#errors)."),
            ("([a](../guide/disk.md), [b](../README.md))", "([a](crate::guide::disk), [b](crate::manual))"),
            ("[`#[a]`](../../hydracache-macros/src/docs/cached.md)", "[`#[a]`](macro@crate::cached)"),
            ("[a [b]](../../benches/README.md#hits)", "a [b] (`benches/README.md` in the repository)"),
        ] {
            assert_eq!(with_links_to_items(written, PAGE), shown);
        }
    }

    #[test]
    fn code_and_other_links_stay() {
        for text in
            ["[a](#b) [c](https://example.org/d.md)", "`a[0](b)`", "```\n` a[0](b)\n```", "](a) [b]( `"]
        {
            assert_eq!(with_links_to_items(text, PAGE), text);
        }
    }

    #[test]
    fn a_checkout_needs_no_symbolic_link() {
        let without_link = Path::new(env!("CARGO_MANIFEST_DIR"));
        assert!(read(without_link, PAGE).unwrap().starts_with("# Keys"));
        assert!(read(without_link, "docs/misspelled.md").is_err());
        let without_manual = without_link.join("src");
        assert_eq!(read(&without_manual, PAGE).unwrap(), "See `docs/reference/keys.md` in the repository.");
    }
}
