//! What `HYDRACACHE_CHECK` asks for.

use std::env;

const VARIABLE: &str = "HYDRACACHE_CHECK";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    Report,
    Explain,
    Fix,
    Prune,
}

impl Mode {
    pub(crate) fn of_environment() -> Result<Self, String> {
        match &*env::var_os(VARIABLE).unwrap_or_default().to_string_lossy() {
            "" => Ok(Self::Report),
            "explain" => Ok(Self::Explain),
            "fix" => Ok(Self::Fix),
            "prune" => Ok(Self::Prune),
            other => Err(format!(
                "`{VARIABLE}` is `{other}`\n  fix: set it to `fix`, `prune` or `explain`, or remove it"
            )),
        }
    }

    pub(crate) fn changes_files(self) -> bool {
        matches!(self, Self::Fix | Self::Prune)
    }
}
