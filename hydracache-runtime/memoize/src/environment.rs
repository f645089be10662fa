//! The two environment variables. They accept the same values as for `#[cached]`.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use crate::warning::warn;

/// Whether `HYDRACACHE_ENABLED` leaves memoization on. A misspelled value disables it, which is the safe
/// side.
pub(crate) fn is_enabled() -> bool {
    static WAS_REPORTED: AtomicBool = AtomicBool::new(false);
    match word_of("HYDRACACHE_ENABLED").as_slice() {
        b"" | b"true" | b"1" | b"on" | b"yes" | b"y" | b"enabled" => true,
        b"false" | b"0" | b"off" | b"no" | b"n" | b"disabled" => false,
        _ => {
            let problem =
                "`HYDRACACHE_ENABLED` has an unknown value, so `#[memoize]` is off: use `true` or `false`";
            warn_once(&WAS_REPORTED, problem);
            false
        }
    }
}

/// Whether `HYDRACACHE_AUDIT` asks to check every hit.
pub(crate) fn is_audited() -> bool {
    static WAS_REPORTED: AtomicBool = AtomicBool::new(false);
    let mut word = word_of("HYDRACACHE_AUDIT");
    word.retain(|letter| !matches!(letter, b'-' | b'_' | b' '));
    match word.as_slice() {
        b"test" | b"testhits" => true,
        // Only `#[cached]` has the last two modes.
        b"" | b"off" | b"false" | b"no" | b"0" | b"dryrun" | [.., b'%'] => false,
        _ => {
            let problem = "`HYDRACACHE_AUDIT` has an unknown value, so `#[memoize]` is not audited: use `test` or `off`";
            warn_once(&WAS_REPORTED, problem);
            false
        }
    }
}

/// The value in lower case. A variable that is not set counts as empty. In a browser, none is set.
fn word_of(variable: &str) -> Vec<u8> {
    let value = std::env::var_os(variable).unwrap_or_default();
    let word = match value.as_encoded_bytes().trim_ascii() {
        // Some tools pass on the quotes of an env file.
        [b'"', inside @ .., b'"'] | [b'\'', inside @ .., b'\''] => inside.trim_ascii(),
        bare => bare,
    };
    word.to_ascii_lowercase()
}

fn warn_once(was_reported: &AtomicBool, problem: &str) {
    if !was_reported.swap(true, Relaxed) {
        warn(&problem);
    }
}
