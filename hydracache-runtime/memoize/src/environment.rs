//! The two environment variables. They accept the same values as for `#[cached]`.

/// Whether `HYDRACACHE_ENABLED` leaves memoization on. A misspelled value disables it, which is the safe
/// side.
pub(crate) fn is_enabled() -> bool {
    is_one_of("HYDRACACHE_ENABLED", &["", "true", "1", "on", "yes", "y", "enabled"])
}

/// Whether `HYDRACACHE_AUDIT` asks to check every hit.
pub(crate) fn is_audited() -> bool {
    is_one_of("HYDRACACHE_AUDIT", &["test", "test-hits", "test_hits", "testhits"])
}

/// A variable that is not set counts as empty. In a browser, none is set.
fn is_one_of(variable: &str, words: &[&str]) -> bool {
    let value = std::env::var_os(variable).unwrap_or_default();
    let word = match value.as_encoded_bytes().trim_ascii() {
        // Some tools pass on the quotes of an env file.
        [b'"', inside @ .., b'"'] | [b'\'', inside @ .., b'\''] => inside.trim_ascii(),
        bare => bare,
    };
    words.iter().any(|known| word.eq_ignore_ascii_case(known.as_bytes()))
}
