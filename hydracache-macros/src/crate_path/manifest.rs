//! The names that the user's `Cargo.toml` gives to its dependencies.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::{env, fs, mem};

use toml_parser::Source;
use toml_parser::parser::{Event, EventKind, parse_document};

/// The name of one of our packages in the crate that is compiled, if it is that crate or one of its
/// dependencies.
pub(super) fn name_of(ours: &str) -> Option<String> {
    // `cargo xtask package` gives all packages another prefix, but their libraries keep their names.
    let prefix = option_env!("CARGO_PKG_NAME")?.strip_suffix("-macros")?;
    find(&ours.replacen("hydracache", prefix, 1), ours, |_, _| true)
}

/// The name under which the user's crate depends on `package`. Dev-dependencies do not count.
pub(super) fn name_in_every_build(package: &str) -> Option<String> {
    find(package, package, |manifest, name| manifest.outside_tests.contains(name))
}

/// An entry of `[dependencies]`.
#[derive(Debug)]
pub(crate) struct Dependency {
    /// The name of the crate in code.
    pub(crate) name: String,
    /// For an optional dependency, the features of which one must be enabled.
    pub(crate) enabled_by: Option<Vec<String>>,
}

/// Each version of a package that generated code can refer to, even if the annotated function does not.
///
/// A missing crate would break the build. So this leaves out dev-dependencies and those of a target.
pub(crate) fn dependencies(package: &str) -> Vec<Dependency> {
    let is_build_script = env::var("CARGO_CRATE_NAME").is_ok_and(|name| name.starts_with("build_script_"));
    match manifests() {
        Some((manifest, workspace)) if !is_build_script => manifest.versions_of(package, &workspace),
        _ => Vec::new(),
    }
}

/// The manifest of the crate that is compiled, and that of its workspace.
fn manifests() -> Option<(Arc<Manifest>, Arc<Manifest>)> {
    let folder = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR")?);
    let manifest = Manifest::in_folder(&folder)?;
    let workspace = match &manifest.path_of_workspace {
        Some(path) => Manifest::in_folder(&folder.join(path)),
        None => folder.ancestors().filter_map(Manifest::in_folder).find(|found| found.is_workspace),
    };
    Some((manifest, workspace.unwrap_or_default()))
}

fn find(package: &str, library: &str, accepts: fn(&Manifest, &String) -> bool) -> Option<String> {
    let (manifest, workspace) = manifests()?;
    let name = manifest.name_of(package, &workspace)?;
    // Cargo uses the key of a dependency only if that has `package`.
    let in_code = if manifest.stated_package(name, &workspace).is_some() { name } else { library };
    accepts(&manifest, name).then(|| in_code.replace('-', "_"))
}

#[derive(Debug, Default)]
struct Manifest {
    text: String,
    name: String,
    path_of_workspace: Option<String>,
    is_workspace: bool,
    dependencies: Vec<String>,
    /// The dependencies that are not only dev-dependencies.
    outside_tests: Vec<String>,
    /// The entries of `[dependencies]` itself.
    on_every_target: BTreeSet<String>,
    /// Those of them with `optional = true`.
    optional: BTreeSet<String>,
    /// What each feature enables.
    features: BTreeMap<String, Vec<String>>,
    /// The dependencies with `workspace = true`.
    inherited: Vec<String>,
    /// The package of each renamed dependency.
    packages: BTreeMap<String, String>,
    /// The package of each name in `[workspace.dependencies]`.
    packages_of_workspace: BTreeMap<String, String>,
}

impl Manifest {
    /// Parses a file only if it has changed: each attribute asks, and an editor keeps the macros loaded.
    fn in_folder(folder: &Path) -> Option<Arc<Self>> {
        static KNOWN: Mutex<BTreeMap<PathBuf, Arc<Manifest>>> = Mutex::new(BTreeMap::new());
        let text = fs::read_to_string(folder.join("Cargo.toml")).ok()?;
        let mut known = KNOWN.lock().ok()?;
        let manifest = known.entry(folder.to_owned()).or_default();
        if manifest.text != text {
            *manifest = Arc::new(Self::parse(&text));
        }
        Some(Arc::clone(manifest))
    }

    fn parse(text: &str) -> Self {
        let mut manifest = Self { text: text.to_owned(), ..Self::default() };
        for_each_value(text, |key, value| manifest.add(key, value));
        manifest
    }

    fn add(&mut self, key: &[&str], value: String) {
        self.is_workspace |= key.first() == Some(&"workspace");
        match *key {
            ["package", "name"] => self.name = value,
            ["package", "workspace"] => self.path_of_workspace = Some(value),
            ["workspace", "dependencies", name, "package"] => {
                self.packages_of_workspace.insert(name.to_owned(), value);
            }
            ["features", name] => self.features.entry(name.to_owned()).or_default().push(value),
            ["dependencies", name, ref field @ ..] => {
                self.on_every_target.insert(name.to_owned());
                if field == ["optional"] && value == "true" {
                    self.optional.insert(name.to_owned());
                }
                self.add_dependency(key, value);
            }
            ["target", _, ref key @ ..] => self.add_dependency(key, value),
            _ => self.add_dependency(key, value),
        }
    }

    fn add_dependency(&mut self, key: &[&str], value: String) {
        let [table @ ("dependencies" | "dev-dependencies"), name, ref field @ ..] = *key else { return };
        self.dependencies.push(name.to_owned());
        self.outside_tests.extend((table == "dependencies").then(|| name.to_owned()));
        match field {
            ["package"] => _ = self.packages.insert(name.to_owned(), value),
            ["workspace"] => self.inherited.push(name.to_owned()),
            _ => {}
        }
    }

    fn versions_of(&self, package: &str, workspace: &Self) -> Vec<Dependency> {
        let mut found = Vec::new();
        for name in &self.on_every_target {
            if self.stated_package(name, workspace).unwrap_or(name) == package {
                let enabled_by = self.optional.contains(name).then(|| self.features_that_enable(name));
                found.push(Dependency { name: name.replace('-', "_"), enabled_by });
            }
        }
        found
    }

    fn features_that_enable(&self, dependency: &str) -> Vec<String> {
        let explicit = format!("dep:{dependency}");
        // Without any `dep:`, Cargo defines a feature with the name of the dependency.
        if !self.features.values().any(|effects| effects.contains(&explicit)) {
            return vec![dependency.to_owned()];
        }
        let prefix = format!("{dependency}/");
        let mut found = Vec::new();
        for (feature, effects) in &self.features {
            if effects.iter().any(|effect| *effect == explicit || effect.starts_with(&prefix)) {
                found.push(feature.clone());
            }
        }
        found
    }

    /// If several dependencies are this package, the last one counts.
    fn name_of(&self, package: &str, workspace: &Self) -> Option<&String> {
        if self.name == package {
            return Some(&self.name);
        }
        self.dependencies
            .iter()
            .rfind(|&name| self.stated_package(name, workspace).unwrap_or(name) == package)
    }

    /// The field `package` of a dependency.
    fn stated_package<'a>(&'a self, name: &String, workspace: &'a Self) -> Option<&'a String> {
        let inherited = workspace.packages_of_workspace.get(name).filter(|_| self.inherited.contains(name));
        inherited.or(self.packages.get(name))
    }
}

/// Passes each value of a document with its whole key. Cargo has checked the syntax.
fn for_each_value(text: &str, mut take: impl FnMut(&[&str], String)) {
    let source = Source::new(text);
    let mut events: Vec<Event> = Vec::new();
    parse_document(&source.lex().into_vec(), &mut events, &mut ());
    // The keys of the open tables and arrays, and the key that is being read.
    let (mut open, mut key) = (Vec::<Vec<String>>::new(), Vec::new());
    for (kind, raw) in events.iter().filter_map(|event| Some((event.kind(), source.get(event)?))) {
        let mut decoded = String::new();
        match kind {
            EventKind::SimpleKey => {
                raw.decode_key(&mut decoded, &mut ());
                key.push(decoded);
            }
            EventKind::StdTableClose | EventKind::ArrayTableClose => open = vec![mem::take(&mut key)],
            EventKind::InlineTableOpen | EventKind::ArrayOpen => open.push(mem::take(&mut key)),
            EventKind::InlineTableClose | EventKind::ArrayClose => _ = open.pop(),
            EventKind::Scalar => {
                let _ = raw.decode_scalar(&mut decoded, &mut ());
                take(&open.iter().flatten().chain(&key).map(String::as_str).collect::<Vec<_>>(), decoded);
                key.clear();
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Manifest;

    #[test]
    fn every_spelling_of_a_dependency_is_found() {
        let workspace = Manifest::parse("[workspace.dependencies]\nshared = { package = 'hydracache' }");
        for (text, expected) in [
            ("[package]\nname = 'hydracache'", Some("hydracache")),
            ("\u{feff}[dependencies]\r\nhydracache = '1'\r\n", Some("hydracache")),
            ("[dependencies]\nc = { features = ['a', 'b'], package = \"hydracache\" }", Some("c")),
            ("[[bin]]\nname = 'x'\n[dev-dependencies.\"c\"]\npackage = 'hydracache'", Some("c")),
            ("[target.'cfg(unix)'.dependencies]\nc.package = 'hydracache'", Some("c")),
            ("[dependencies]\nshared.workspace = true", Some("shared")),
            ("[dependencies]\nshared = '1' # package = 'hydracache'", None),
            ("[dependencies]\nhydracache = { package = 'other' }", None),
        ] {
            let manifest = Manifest::parse(text);
            assert_eq!(manifest.name_of("hydracache", &workspace).map(String::as_str), expected, "{text}");
        }
    }

    #[test]
    fn each_version_is_found_unless_a_build_may_lack_it() {
        let workspace = Manifest::parse("[workspace.dependencies]\nshared = { package = 'sqlx' }");
        for (text, expected) in [
            ("[dependencies]\nsqlx = '0.8'\nsqlx-09 = { package = 'sqlx', version = '0.9' }", "sqlx sqlx_09"),
            ("[dependencies]\nshared = { workspace = true, optional = false }", "shared"),
            ("[dependencies]\nsqlx = '0.8'\n[target.'cfg(unix)'.dependencies]\nsqlx.optional = true", "sqlx"),
            ("[target.'cfg(unix)'.dependencies]\nsqlx = '0.8'", ""),
            ("[dev-dependencies]\nsqlx = '0.8'\n[build-dependencies]\nsqlx = '0.8'", ""),
            ("[dependencies]\nsqlx.package = 'other'", ""),
        ] {
            let found = Manifest::parse(text).versions_of("sqlx", &workspace);
            assert!(found.iter().all(|sqlx| sqlx.enabled_by.is_none()), "{text}");
            let names: Vec<_> = found.into_iter().map(|sqlx| sqlx.name).collect();
            assert_eq!(names.join(" "), expected, "{text}");
        }
    }

    #[test]
    fn an_optional_dependency_has_the_features_that_enable_it() {
        for (features, expected) in [
            ("", "sqlx"),
            ("server = ['sqlx/postgres']", "sqlx"),
            ("server = ['log', 'dep:sqlx']\npg = ['sqlx/postgres']", "pg server"),
            ("server = ['dep:sqlx']\nsqlx = ['sqlx?/json', 'dep:sqlx-core', 'sqlx-core/any']", "server"),
        ] {
            let manifest =
                Manifest::parse(&format!("dependencies.sqlx.optional = true\n[features]\n{features}"));
            let sqlx = manifest.versions_of("sqlx", &Manifest::default()).remove(0);
            assert_eq!(sqlx.enabled_by.map(|all| all.join(" ")).as_deref(), Some(expected), "{features}");
        }
    }
}
