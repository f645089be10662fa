//! Suggestions for misspelled names in error messages.

/// `; did you mean ..?` with the closest known name, or nothing if none is close.
pub(super) fn did_you_mean<'a>(name: &str, mut known: impl Iterator<Item = &'a str>) -> String {
    suggest(name, &mut known)
}

/// Not generic, so that a program has it only once.
#[inline(never)]
fn suggest(name: &str, known: &mut dyn Iterator<Item = &str>) -> String {
    let closest = known.map(|known| (strsim::levenshtein(name, known), known)).min();
    match closest {
        // With only the name corrected, the setting would do the opposite.
        Some((_, "enabled")) if name == "disabled" => {
            "; to switch caching off, set `enabled` to `false`".to_owned()
        }
        Some((distance, known)) if distance <= 1 + name.len() / 4 => format!("; did you mean `{known}`?"),
        _ => String::new(),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_advice_for_disabled_names_the_opposite_value() {
        let advice = super::did_you_mean("disabled", ["ttl", "enabled"].into_iter());
        assert!(advice.ends_with("set `enabled` to `false`"), "{advice}");
    }
}
