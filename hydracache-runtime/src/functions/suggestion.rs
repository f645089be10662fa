//! Suggestions for misspelled names in error messages.

/// The fix for an unknown name: "did you mean ..?" with the closest known name. `None` if none is close.
pub(super) fn did_you_mean<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> Option<String> {
    let (distance, closest) = known.map(|known| (strsim::levenshtein(name, known), known)).min()?;
    if name == "disabled" && closest == "enabled" {
        // With only the name corrected, the setting would do the opposite.
        return Some("to switch caching off, set `enabled` to `false`".to_owned());
    }
    let is_close = distance <= 1 + name.len() / 4;
    if is_close { Some(format!("did you mean `{closest}`?")) } else { None }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_advice_for_disabled_names_the_opposite_value() {
        let advice = super::did_you_mean("disabled", ["ttl", "enabled"].into_iter()).unwrap();
        assert!(advice.ends_with("set `enabled` to `false`"), "{advice}");
    }
}
