//! `cargo xtask check-layers`: modules import only from the layers below them, and never in a cycle.

mod circles;
mod imports;
mod model;
mod order;
mod resolve;
mod rules;
mod source;
mod test_code;
#[cfg(test)]
mod tests;

use anyhow::bail;

use crate::workspace;

/// Checks the published crates and reports all violations together.
pub(crate) fn check() -> anyhow::Result<()> {
    let mut violations = Vec::new();
    for layers in order::CRATES {
        let folder = workspace::root().join(layers.folder);
        let read = |file: &str| std::fs::read_to_string(folder.join(file)).ok();
        violations.extend(rules::violations(layers, &source::read(layers.folder, &read)?));
    }
    if !violations.is_empty() {
        let texts: Vec<String> = violations.iter().map(ToString::to_string).collect();
        bail!("broken layer rules: {}\n\n{}", texts.len(), texts.join("\n\n"));
    }
    println!("check-layers: the modules of {} crates import in layers", order::CRATES.len());
    Ok(())
}
