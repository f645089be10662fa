//! The name that replaces `hydracache` in the names of the packages.

use anyhow::ensure;

/// The limit of crates.io.
const MAX_LENGTH: usize = 64;

/// Crates of Rust itself, and devices of Windows.
const RESERVED: [&str; 9] = ["alloc", "core", "proc-macro", "std", "test", "aux", "con", "nul", "prn"];

#[derive(Debug)]
pub(super) struct Name(String);

impl Name {
    /// Refuses what crates.io would refuse for one of the `crates`, as far as that is known without asking
    /// it.
    pub(super) fn new(text: &str, crates: &[String], lock_file: &str) -> anyhow::Result<Self> {
        ensure!(
            text.starts_with(|first: char| first.is_ascii_alphabetic())
                && text.chars().all(|one| one.is_ascii_alphanumeric() || "-_".contains(one)),
            "`{text}` is not the name of a crate; begin with an ASCII letter, and go on with letters, digits, `-` or `_`"
        );
        ensure!(!is_reserved(&canonical(text)), "`{text}` is reserved; choose another name");
        let (name, known) = (Self(text.to_owned()), canonical(lock_file));
        for package in crates.iter().map(|own| name.of(own)) {
            ensure!(
                package.len() <= MAX_LENGTH,
                "`{package}` has more than {MAX_LENGTH} characters; choose a shorter name"
            );
            let is_taken = known.contains(&format!("name = \"{}\"", canonical(&package)));
            ensure!(!is_taken, "`{package}` is the name of another crate; choose another name");
        }
        Ok(name)
    }

    /// The new name of one of our packages.
    pub(super) fn of(&self, package: &str) -> String {
        package.replacen("hydracache", &self.0, 1)
    }
}

/// crates.io compares names in this form.
fn canonical(name: &str) -> String {
    name.to_ascii_lowercase().replace('_', "-")
}

fn is_reserved(name: &str) -> bool {
    let port = name.strip_suffix(|last: char| last.is_ascii_digit());
    RESERVED.contains(&name) || matches!(port, Some("com" | "lpt"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bad_name_is_refused_with_its_reason() {
        let crates = ["hydracache", "hydracache-db"].map(str::to_owned);
        let name = |text: &str| Name::new(text, &crates, "name = \"hydracache\"\nname = \"rocks_db\"");
        assert_eq!(name("hydracache-rs").unwrap().of("hydracache-db"), "hydracache-rs-db");
        for (text, reason) in [
            ("", "ASCII letter"),
            ("1st", "ASCII letter"),
            ("a/../b", "ASCII letter"),
            ("proc_macro", "reserved"),
            ("COM1", "reserved"),
            ("HydraCache", "another crate"),
            ("rocks", "`rocks-db`"),
            (&"a".repeat(62), "shorter"),
        ] {
            assert!(name(text).unwrap_err().to_string().contains(reason), "{text}");
        }
    }
}
