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
use toml_edit::{DocumentMut, Item, value};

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
    let crates: Vec<String> = published.iter().map(|package| package.name.to_string()).collect();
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
        edit(&copy.join("Cargo.toml"), |text| renamed_manifest(text, &crates, &name, repository))?;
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

fn renamed_manifest(text: &str, crates: &[String], name: &Name, repository: &str) -> anyhow::Result<String> {
    let mut manifest: DocumentMut = text.parse()?;
    let own = manifest["package"]["name"].as_str().context("the package has no name")?.to_owned();
    let library = manifest.get("lib").and_then(|library| library.get("name")?.as_str());
    ensure!(library == Some(&own.replace('-', "_")), "the manifest does not name its library");
    manifest["package"]["name"] = value(name.of(&own));
    manifest["package"]["repository"] = value(repository);
    rename_dependencies(manifest.as_item_mut(), crates, name);
    Ok(manifest.to_string())
}

/// Also looks into nested tables, such as `target.'cfg(unix)'`. The keys stay, because features name them.
fn rename_dependencies(item: &mut Item, crates: &[String], name: &Name) {
    let Some(table) = item.as_table_mut() else { return };
    for (key, inner) in table.iter_mut() {
        if !key.ends_with("dependencies") {
            rename_dependencies(inner, crates, name);
            continue;
        }
        for own in crates {
            if inner.get(own).is_some() {
                inner[own]["package"] = value(name.of(own));
                inner[own]["path"] = value(format!("../{}", name.of(own)));
            }
        }
    }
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
    fn a_manifest_gets_the_new_names_and_the_repository() {
        let crates = ["hydracache", "hydracache-db", "hydracache-macros"].map(str::to_owned);
        let name = Name::new("memo", &crates, "").unwrap();
        let original = "[package]\nname = 'hydracache-db'\nrepository = 'old'\n[lib]\nname = 'hydracache_db'\n\
                        [dependencies.serde]\nversion = '1'\n\
                        [target.'cfg(unix)'.dev-dependencies.hydracache]\nversion = '1'\n";
        let renamed = "[package]\nname = \"memo-db\"\nrepository = \"new\"\n[lib]\nname = 'hydracache_db'\n\
                       [dependencies.serde]\nversion = '1'\n\
                       [target.'cfg(unix)'.dev-dependencies.hydracache]\nversion = '1'\n\
                       package = \"memo\"\npath = \"../memo\"\n";
        assert_eq!(renamed_manifest(original, &crates, &name, "new").unwrap(), renamed);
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
