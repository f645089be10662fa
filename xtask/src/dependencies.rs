//! `cargo xtask check-dependencies`: checks which crate depends on which, by the rules of ARCHITECTURE.md.

mod choices;
mod model;
mod read;
mod rules;
#[cfg(test)]
mod tests;

use anyhow::bail;

use crate::workspace;

/// Checks the workspace and reports all violations together.
pub(crate) fn check() -> anyhow::Result<()> {
    let metadata = workspace::metadata()?;
    let workspace = read::workspace(&metadata)?;
    let mut lines: Vec<String> = rules::violations(&workspace).iter().map(ToString::to_string).collect();
    lines.extend(choices::violations(&metadata)?);
    if !lines.is_empty() {
        bail!("broken dependency rules: {}\n{}", lines.len(), lines.join("\n"));
    }
    println!("check-dependencies: {} crates keep the rules", workspace.members.len());
    Ok(())
}
