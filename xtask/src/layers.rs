//! `cargo xtask check-layers`: modules import only from the layers below them, and never in a cycle.

mod circles;
mod imports;
mod model;
mod order;
mod platform;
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
    let mut texts: Vec<String> = violations.iter().map(ToString::to_string).collect();
    texts.extend(methods_outside_the_engine()?);
    texts.extend(platform::violations()?);
    if !texts.is_empty() {
        bail!("broken layer rules: {}\n\n{}", texts.len(), texts.join("\n\n"));
    }
    println!("check-layers: the modules of {} crates import in layers", order::CRATES.len());
    Ok(())
}

/// A method needs no import. So the core could call one that a layer above it has added to `Engine`.
fn methods_outside_the_engine() -> anyhow::Result<Vec<String>> {
    let source = workspace::root().join("hydracache-runtime/src");
    let mut found = Vec::new();
    for file in
        workspace::files(&source, "rs")?.iter().filter(|file| !file.starts_with(source.join("engine")))
    {
        if std::fs::read_to_string(file)?.lines().any(|line| line.starts_with("impl Engine ")) {
            let fix = "make them functions that take the engine";
            found.push(format!("{}: `Engine` gets methods outside `engine/`\n  fix: {fix}", file.display()));
        }
    }
    Ok(found)
}
