//! Deletes a function or its `#[cached]`, whichever tags it has.

use std::ops::RangeInclusive;

use anyhow::{Context as _, bail};
use syn::spanned::Spanned;
use syn::{Attribute, ImplItem, Item};

use crate::service::Files;

/// Line numbers, from 1.
type Lines = RangeInclusive<usize>;

struct Function {
    lines: Lines,
    attributes: Vec<Attribute>,
}

pub(super) fn uncache(files: &mut Files, name: &str) -> anyhow::Result<()> {
    let (text, function) = find(files, name)?;
    let cached = function.attributes.iter().find(|attribute| attribute.path().is_ident("cached"));
    let cached = cached.with_context(|| format!("`{name}` is not cached"))?;
    remove(text, lines_of(cached));
    Ok(())
}

/// Also deletes each line that calls the function, or declares it in a trait.
pub(super) fn delete(files: &mut Files, name: &str) -> anyhow::Result<()> {
    let (text, function) = find(files, name)?;
    remove(text, function.lines);

    let mentions = ["::", ".", "fn "].map(|before| format!("{before}{name}("));
    for text in files.values_mut() {
        let stays = |line: &&str| !mentions.iter().any(|mention| line.contains(mention));
        *text = text.split_inclusive('\n').filter(stays).collect();
    }
    Ok(())
}

/// The function, and the text of its file.
fn find<'a>(files: &'a mut Files, name: &str) -> anyhow::Result<(&'a mut String, Function)> {
    for text in files.values_mut().filter(|text| text.contains(&format!("fn {name}("))) {
        let items = syn::parse_file(text)?.items;
        if let Some(function) = items.iter().find_map(|item| function_in(item, name)) {
            return Ok((text, function));
        }
    }
    bail!("the service has no function `{name}`")
}

fn function_in(item: &Item, name: &str) -> Option<Function> {
    match item {
        Item::Fn(function) if function.sig.ident == name => {
            Some(Function { lines: lines_of(function), attributes: function.attrs.clone() })
        }
        Item::Impl(block) => block.items.iter().find_map(|item| match item {
            ImplItem::Fn(method) if method.sig.ident == name => {
                Some(Function { lines: lines_of(method), attributes: method.attrs.clone() })
            }
            _ => None,
        }),
        _ => None,
    }
}

fn lines_of(code: &impl Spanned) -> Lines {
    code.span().start().line..=code.span().end().line
}

fn remove(text: &mut String, lines: Lines) {
    let numbered = text.split_inclusive('\n').zip(1..);
    *text = numbered.filter(|(_, number)| !lines.contains(number)).map(|(line, _)| line).collect();
}

#[cfg(test)]
mod tests {
    use super::*;

    const TAGGED: &str = "#[cached(tags = [\n\"x\",\n])]\nfn a() {\n}\nfn b() {\nself::a();\n}\n";

    fn file(text: &str) -> Files {
        Files::from([("a.rs".into(), text.to_owned())])
    }

    #[test]
    fn a_read_loses_all_lines_of_its_attribute() {
        let mut files = file(TAGGED);
        uncache(&mut files, "a").unwrap();
        assert_eq!(files, file("fn a() {\n}\nfn b() {\nself::a();\n}\n"));
        uncache(&mut files, "a").unwrap_err();
    }

    #[test]
    fn a_function_goes_with_its_attributes_and_calls() {
        let mut files = file(TAGGED);
        delete(&mut files, "a").unwrap();
        assert_eq!(files, file("fn b() {\n}\n"));
        delete(&mut files, "a").unwrap_err();
    }
}
