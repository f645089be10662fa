//! `cargo xtask package --as NAME`: the published crates under another name. It uploads nothing.
//!
//! It starts from what `cargo package` writes: all files of a crate, and a manifest that states the name of
//! the library and inherits nothing. No code changes, because the macros know the name of their own
//! package.

mod name;

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};

use self::name::Name;
use crate::workspace;

const VERSION: &str = env!("CARGO_PKG_VERSION");

pub(crate) fn write(name: &str, repository: Option<&str>) -> anyhow::Result<()> {
    let (root, target) = (workspace::root(), workspace::target()?);
    let mut published = workspace::members(&root)?;
    published.retain(|package| package.publish.is_none());
    let repository = repository.or(published.iter().find_map(|package| package.repository.as_deref())).context(
        "the packages have no repository, so crates.io would drop the links and pictures of the README: add \
         `--repository URL`",
    )?;
    let crates: Vec<String> = published.iter().map(|package| package.name.clone()).collect();
    let name = Name::new(name, &crates, &fs::read_to_string(root.join("Cargo.lock"))?)?;

    let mut originals = cargo_package();
    originals.arg("--exclude-lockfile").args(crates.iter().map(|own| format!("--package={own}")));
    workspace::run(originals)?;

    let folder = target.join("publish");
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    for own in &crates {
        let copy = folder.join(name.of(own));
        unpack(&target.join(format!("package/{own}-{VERSION}.crate")), &copy)?;
        edit(&copy.join("Cargo.toml"), |text| renamed_manifest(text, own, &crates, &name))?;
        edit(&copy.join("Cargo.toml"), |text| with_repository(text, repository))?;
        edit(&copy.join("README.md"), without_advice_to_clone)?;
        for page in workspace::files(&copy, "md")?.into_iter().chain([copy.join("src/lib.rs")]) {
            edit(&page, |text| Ok(with_published_dependencies(text, &crates, &name)))?;
        }
    }
    let members: Vec<_> = crates.iter().map(|own| name.of(own)).collect();
    fs::write(folder.join("Cargo.toml"), format!("[workspace]\nresolver = \"3\"\nmembers = {members:?}\n"))?;
    fs::copy(root.join("Cargo.lock"), folder.join("Cargo.lock"))?;

    let mut renamed = cargo_package();
    renamed.current_dir(&folder).args(["--workspace", "--target-dir=target"]);
    workspace::run(renamed)?;
    let folder = folder.display();
    println!("package: {} are in {folder}/target/package", members.join(", "));
    println!("Nothing was uploaded. To publish them, run `cargo publish --workspace` in {folder}");
    Ok(())
}

fn cargo_package() -> Command {
    workspace::cargo(&["package", "--quiet", "--no-verify", "--allow-dirty"])
}

fn unpack(archive: &Path, folder: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(folder)?;
    let mut tar = Command::new("tar");
    // Cargo adds these two files, and refuses a package that already has them.
    tar.args([
        "--exclude=Cargo.toml.orig",
        "--exclude=.cargo_vcs_info.json",
        "--strip-components=1",
        "-xmzf",
    ]);
    tar.arg(archive).current_dir(folder);
    workspace::run(tar)
}

fn edit(file: &Path, change: impl FnOnce(&str) -> anyhow::Result<String>) -> anyhow::Result<()> {
    let changed = change(&fs::read_to_string(file)?).with_context(|| file.display().to_string())?;
    Ok(fs::write(file, changed)?)
}

/// Cargo writes each dependency as a table of its own. Their keys stay, because features name them.
fn renamed_manifest(text: &str, own: &str, crates: &[String], name: &Name) -> anyhow::Result<String> {
    let library = format!("[lib]\nname = \"{}\"\n", own.replace('-', "_"));
    let mut text =
        text.replacen(&format!("\nname = \"{own}\"\n"), &format!("\nname = \"{}\"\n", name.of(own)), 1);
    ensure!(text.contains(&library), "the manifest does not name its library");
    for dependency in crates {
        let (header, package) = (format!("dependencies.{dependency}]\n"), name.of(dependency));
        text = text.replace(&header, &format!("{header}package = \"{package}\"\npath = \"../{package}\"\n"));
    }
    Ok(text)
}

fn with_repository(manifest: &str, repository: &str) -> anyhow::Result<String> {
    let manifest: String =
        manifest.split_inclusive('\n').filter(|line| !line.starts_with("repository = ")).collect();
    let (before, after) = manifest.split_once("\n[package]\n").context("it has no table `package`")?;
    Ok(format!("{before}\n[package]\nrepository = {repository:?}\n{after}"))
}

/// Removes the text between the heading and the manifest, which says that the crate is not on crates.io.
fn without_advice_to_clone(readme: &str) -> anyhow::Result<String> {
    let (before, rest) = readme.split_once("\n## Install\n").context("it has no section `Install`")?;
    let (_, after) = rest.split_once("```toml").context("its section `Install` has no manifest")?;
    Ok(format!("{before}\n## Install\n\n```toml{after}"))
}

fn with_published_dependencies(page: &str, crates: &[String], name: &Name) -> String {
    let kept =
        page.split_inclusive('\n').filter(|line| !line.starts_with("The name `hydracache` on crates.io"));
    crates.iter().fold(kept.collect(), |page: String, own| {
        let published = format!("package = \"{}\", version = \"{VERSION}\"", name.of(own));
        let directory = if own == "hydracache-memoize" { "hydracache-runtime/memoize" } else { own };
        page.replace(&format!("path = \"../hydracache/{directory}\""), &published)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packages_without_a_repository_are_refused() {
        let members = workspace::members(&workspace::root()).unwrap();
        if members.iter().any(|package| package.repository.is_some()) {
            return;
        }
        let error = write("memo", None).unwrap_err().to_string();
        assert!(error.contains("links and pictures") && error.contains("--repository"), "{error}");
    }

    #[test]
    fn the_readme_of_a_package_installs_that_package() {
        let crates = ["hydracache", "hydracache-memoize"].map(str::to_owned);
        let name = Name::new("memo", &crates, "").unwrap();
        for (file, dependency) in [
            ("README.md", "\nhydracache = { package = \"memo\", version = "),
            (
                "hydracache-runtime/memoize/README.md",
                "\nhydracache-memoize = { package = \"memo-memoize\", version = ",
            ),
        ] {
            let readme = fs::read_to_string(workspace::root().join(file)).unwrap();
            let readme =
                with_published_dependencies(&without_advice_to_clone(&readme).unwrap(), &crates, &name);
            assert!(readme.contains(dependency), "{file}");
            assert!(!readme.contains("cargo add"), "{file}");
        }
    }
}
