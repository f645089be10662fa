//! Decides which items with `#[doc(hidden)]` are promised to users.
//!
//! A hidden re-export or deprecated item is an old name, which programs still use. All other hidden items are
//! for generated code and for our own crates, and may change.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

/// Hidden re-exports that are no old names: they serve generated code, or our own crates and tests.
const INTERNAL_EXPORTS: [&str; 4] = ["__memoize", "entry", "key", "ownership"];

/// The items of rustdoc's JSON by their ids.
type Index = Map<String, Value>;

/// Removes the internal items from rustdoc's JSON, and the implementations that name one.
pub(super) fn remove_internals(json: &mut Value) {
    let root = json["root"].to_string();
    let Some(index) = json["index"].as_object_mut() else { return };
    let own: BTreeSet<String> =
        index.iter().filter(|(_, item)| item["crate_id"] == 0).map(|(id, _)| id.clone()).collect();
    let implementing: BTreeSet<String> =
        index.values().flat_map(|item| internal_members(index, item)).collect();
    index.retain(|id, item| !is_internal(item) && !implementing.contains(id));
    let unreachable = &own - &reachable(index, root);
    index.retain(|_, item| {
        let header = &item["inner"]["impl"];
        !names_any(&header["trait"], &unreachable) && !names_any(&header["for"], &unreachable)
    });
    index.values_mut().for_each(detach_if_renamed);
}

fn is_internal(item: &Value) -> bool {
    let is_old_name = match item["inner"]["use"]["name"].as_str() {
        Some(name) => !INTERNAL_EXPORTS.contains(&name),
        None => !item["deprecation"].is_null(),
    };
    is_hidden(item) && !is_old_name
}

/// The ids of those members of an implementation that are internal in its trait.
fn internal_members(index: &Index, item: &Value) -> Vec<String> {
    let members = |of: &Value| -> Vec<(&String, &Value)> {
        let ids = of["items"].as_array().into_iter().flatten();
        ids.filter_map(|id| index.get_key_value(&id.to_string())).collect()
    };
    let implementation = &item["inner"]["impl"];
    let Some(implemented) = index.get(&implementation["trait"]["id"].to_string()) else { return Vec::new() };
    let mut internal = members(&implemented["inner"]["trait"]);
    internal.retain(|(_, member)| is_internal(member));
    let is_among = |member: &Value| internal.iter().any(|(_, declared)| declared["name"] == member["name"]);
    members(implementation)
        .into_iter()
        .filter(|(_, member)| is_among(member))
        .map(|(id, _)| id.clone())
        .collect()
}

fn is_hidden(item: &Value) -> bool {
    item["attrs"].as_array().into_iter().flatten().any(|attribute| attribute["other"] == "#[doc(hidden)]")
}

/// Lists a hidden `use New as Old` by its name alone. Otherwise other signatures could show the old name.
fn detach_if_renamed(item: &mut Value) {
    let export = &item["inner"]["use"];
    let original = export["source"].as_str().and_then(|path| path.rsplit("::").next());
    if is_hidden(item) && original.is_some_and(|original| export["name"] != original) {
        item["inner"]["use"]["id"] = Value::Null;
    }
}

/// The ids of the items that have a path from the root.
fn reachable(index: &Index, root: String) -> BTreeSet<String> {
    let (mut found, mut pending) = (BTreeSet::new(), vec![root]);
    while let Some(id) = pending.pop() {
        let Some(item) = index.get(&id) else { continue };
        if found.insert(id) {
            let members = item["inner"]["module"]["items"].as_array().into_iter().flatten();
            pending.extend(members.chain([&item["inner"]["use"]["id"]]).map(Value::to_string));
        }
    }
    found
}

/// Whether a type, or one of its arguments, is among the `ids`.
fn names_any(part: &Value, ids: &BTreeSet<String>) -> bool {
    match part {
        Value::Object(fields) => {
            fields.get("id").is_some_and(|id| ids.contains(&id.to_string()))
                || fields.values().any(|field| names_any(field, ids))
        }
        Value::Array(parts) => parts.iter().any(|part| names_any(part, ids)),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn old_names_stay_and_internals_go() {
        let hidden = json!([{ "other": "#[doc(hidden)]" }]);
        let from = |id: u32| json!({ "impl": { "trait": { "id": 99, "args": [{ "id": id }] }, "for": { "id": 1 } } });
        let mut json = json!({ "root": 0, "index": {
            "0": { "crate_id": 0, "inner": { "module": { "items": [1, 2, 3, 4, 5] } } },
            "1": { "crate_id": 0, "name": "Visible" },
            "2": { "crate_id": 0, "attrs": hidden, "inner": { "use": { "name": "OldPath", "id": 98 } } },
            "3": { "crate_id": 0, "attrs": hidden, "name": "OldName", "deprecation": {} },
            "4": { "crate_id": 0, "attrs": hidden, "inner": { "use": { "name": "ownership", "id": 97 } } },
            "5": { "crate_id": 0, "attrs": hidden, "inner": { "module": { "items": [6] } } },
            "6": { "crate_id": 0, "name": "InHiddenModule" },
            "7": { "crate_id": 0, "inner": from(6) },
            "8": { "crate_id": 0, "inner": from(3) },
        } });
        remove_internals(&mut json);
        let removed: Vec<_> = (0..=8).filter(|id| json["index"][id.to_string()].is_null()).collect();
        assert_eq!(removed, [4, 5, 7]);
    }

    #[test]
    fn a_hidden_member_of_a_trait_is_internal_in_its_implementations_too() {
        let mut json = json!({ "root": 0, "index": {
            "0": { "inner": { "trait": { "items": [1, 2] } } },
            "1": { "name": "Visible" },
            "2": { "name": "Hidden", "attrs": [{ "other": "#[doc(hidden)]" }] },
            "3": { "inner": { "impl": { "trait": { "id": 0 }, "items": [4, 5] } } },
            "4": { "name": "Visible" },
            "5": { "name": "Hidden" },
        } });
        remove_internals(&mut json);
        let kept: Vec<_> = json["index"].as_object().unwrap().keys().collect();
        assert_eq!(kept, ["0", "1", "3", "4"]);
    }

    #[test]
    fn only_a_renaming_export_loses_its_target() {
        for (name, target) in [("New", json!(1)), ("Old", Value::Null)] {
            let export = json!({ "source": "query::New", "name": name, "id": 1 });
            let mut item = json!({ "attrs": [{ "other": "#[doc(hidden)]" }], "inner": { "use": export } });
            detach_if_renamed(&mut item);
            assert_eq!(item["inner"]["use"]["id"], target);
        }
    }
}
