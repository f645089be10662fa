//! Turns rustdoc's JSON into lines. A change that can break a program removes or changes a line.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::Context as _;
use public_api::PublicItem;
use serde_json::Value;

use super::Items;

/// Traits that programs cannot name, and the switches for this project's own tests.
const LEFT_OUT: [&str; 4] = ["Freeze for", "UnsafeUnpin for", "StructuralPartialEq for", "Planted"];

/// The public items of the crate that a file describes.
pub(super) fn items(file: &Path) -> anyhow::Result<Items> {
    let json: Value = serde_json::from_slice(&fs::read(file)?)?;
    let builder = public_api::Builder::from_rustdoc_json(file).omit_blanket_impls(true);
    let api = builder.build().with_context(|| {
        format!("cannot read {}; a new toolchain may need a new version of `public-api`", file.display())
    })?;
    let index = Index(&json["index"]);
    let own = index.item(&json["root"])["name"].as_str().context("the crate has no name")?;
    let lines = api.items().filter(|item| index.is_listed(item)).map(|item| {
        // The form of private fields concerns no program.
        let line = with_short_paths(&item.to_string(), own);
        let line = match line.split_once("(_") {
            Some((name, rest)) if rest.trim_start_matches(", _").starts_with(')') => {
                [name, &rest.trim_start_matches(", _")[1..]].concat()
            }
            _ => line,
        };
        match index.closed_list(item) {
            Some(names) => format!("{line} {{ {} }}", Vec::from_iter(names).join(", ")),
            None => line,
        }
    });
    let lines = lines.chain(api.items().filter_map(|item| foreign_export(&json, item, own)));
    Ok(lines.filter(|line| !LEFT_OUT.iter().any(|name| line.contains(name))).collect())
}

/// A second line for a re-export from a crate of others, because the first one does not name that crate.
fn foreign_export(json: &Value, item: &PublicItem, own: &str) -> Option<String> {
    let target = &json["index"][item.id().0.to_string()]["inner"]["use"]["id"];
    let origin = json["paths"][target.to_string()]["path"][0].as_str()?;
    (!origin.starts_with("hydracache"))
        .then(|| format!("{} from {origin}", with_short_paths(&item.to_string(), own)))
}

/// The items of rustdoc's JSON by their ids.
struct Index<'a>(&'a Value);

impl Index<'_> {
    fn item(&self, id: &impl ToString) -> &Value {
        &self.0[id.to_string()]
    }

    /// Leaves out that a trait is *not* implemented, and the methods of an implementation, which its trait
    /// decides.
    fn is_listed(&self, item: &PublicItem) -> bool {
        let inner = &self.item(&item.id().0)["inner"];
        let is_in_trait_impl =
            item.parent_id().is_some_and(|parent| self.item(&parent.0)["inner"]["impl"]["trait"].is_object());
        inner["impl"]["is_negative"] != true && !(is_in_trait_impl && inner["function"].is_object())
    }

    /// The parts that a program must name completely: variants in a `match`, fields in a literal, required
    /// items of a trait. One more of them breaks it.
    fn closed_list(&self, item: &PublicItem) -> Option<BTreeSet<&str>> {
        if item.to_string().contains("#[non_exhaustive]") {
            return None;
        }
        let (kind, inner) = self.item(&item.id().0)["inner"].as_object()?.iter().next()?;
        let ids = match kind.as_str() {
            "enum" => &inner["variants"],
            "variant" => &inner["kind"]["struct"]["fields"],
            "struct" if inner["kind"]["plain"]["has_stripped_fields"] == false => {
                &inner["kind"]["plain"]["fields"]
            }
            "trait" => &inner["items"],
            _ => return None,
        };
        let parts =
            ids.as_array()?.iter().map(|id| self.item(id)).filter(|part| !has_default(&part["inner"]));
        let as_object = (inner["is_dyn_compatible"] == true).then_some("dyn");
        Some(parts.filter_map(|part| part["name"].as_str()).chain(as_object).collect())
    }
}

fn has_default(part: &Value) -> bool {
    part["function"]["has_body"] == true || !part["assoc_const"]["value"].is_null()
}

/// Removes the crate's own name, and the modules of other crates: these are private, and may change.
fn with_short_paths(line: &str, own: &str) -> String {
    let is_in_path = |c: char| c.is_alphanumeric() || c == '_' || c == ':';
    let shortened = line.split_inclusive(|c| !is_in_path(c)).map(|path| match path.split_once("::") {
        Some((first, rest)) if first == own => rest.to_owned(),
        Some((first, rest)) if first.starts_with(char::is_lowercase) => {
            let name = rest.rsplit("::").next().unwrap_or(rest);
            if ["alloc", "core", "std"].contains(&first) {
                name.to_owned()
            } else {
                format!("{first}::{name}")
            }
        }
        _ => path.to_owned(),
    });
    shortened.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_modules_of_the_own_crate_count() {
        let line =
            "pub fn db::outbox::Relay<DB>::new(runtime::cache::Cache, T::Id) -> core::option::Option<Self>";
        assert_eq!(
            with_short_paths(line, "db"),
            "pub fn outbox::Relay<DB>::new(runtime::Cache, T::Id) -> Option<Self>"
        );
    }
}
