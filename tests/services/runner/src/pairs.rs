//! `cargo xtask pairs`: with the tags that the fix mode writes, no shape of write leaves any shape of read
//! stale. `tests/services/README.md` has the method.

mod apart;

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use cargo_metadata::Metadata;
use xtask_lib::servers::Servers;
use xtask_lib::workspace;

use crate::program::{CHECK, Mode, Outcome, Program};
use crate::service::{Files, Service};
use crate::{SERVICES, fix_mode};

const TEST: &str = "compare::each_write_against_each_read";
const SOURCE: &str = "src/program.rs";

struct Subject {
    name: &'static str,
    /// The service whose libraries it uses.
    host: &'static str,
    /// The check reads the database's kind from the manifest.
    driver: (&'static str, &'static str),
    /// The variable with the server's URL.
    server: Option<&'static str>,
}

const SUBJECTS: &[Subject] = &[
    Subject { name: "sqlx", host: "forum", driver: ("sqlx", "sqlite"), server: None },
    Subject { name: "diesel", host: "lending", driver: ("diesel", "sqlite"), server: None },
    Subject { name: "sea_orm", host: "garden", driver: ("sea-orm", "sqlx-sqlite"), server: None },
    Subject {
        name: "postgres",
        host: "forum",
        driver: ("sqlx", "postgres"),
        server: Some("HYDRACACHE_TEST_POSTGRES"),
    },
    Subject {
        name: "mariadb",
        host: "forum",
        driver: ("sqlx", "mysql"),
        server: Some("HYDRACACHE_TEST_MARIADB"),
    },
];

/// Tries the programs that have `only` in their name. A failure does not stop the others.
pub(crate) fn run(only: &str, record: bool) -> anyhow::Result<()> {
    let chosen: Vec<_> = SUBJECTS.iter().filter(|subject| subject.name.contains(only)).collect();
    ensure!(!chosen.is_empty(), "no program in {SERVICES}/pairs has `{only}` in its name");

    let metadata = workspace::metadata()?;
    let mut failed = 0;
    for subject in &chosen {
        if let Err(error) = subject.prove(&metadata, record) {
            println!("{} FAILED: {error:#}", subject.name);
            failed += 1;
        }
    }
    ensure!(failed == 0, "{failed} of {} programs failed", chosen.len());
    Ok(())
}

impl Subject {
    fn prove(&self, metadata: &Metadata, record: bool) -> anyhow::Result<()> {
        let host = workspace::root().join(SERVICES).join(self.host);
        let service = Service::for_guest(&format!("pairs_{}", self.name), &host, metadata)?;
        let servers = self.server.map(Servers::start_only).transpose()?.unwrap_or_default();
        let variables: Vec<_> = servers.variables().collect();

        self.create_database(&service)?;
        service.write_copy(self.files()?, "")?;
        let untagged = service.build_copy()?;
        let tagged_apart = apart::tagged(&service, &untagged)?;
        let program = fix_mode::tagged(&service, &untagged)?;
        let tagged_together = service.read_copy()?;
        if let Outcome::Panicked(message) = program.run_check(Mode::Prune)? {
            bail!("`prune` fails after `fix`:\n{message}");
        }
        ensure!(service.read_copy()? == tagged_together, "`prune` has changed a file");
        let together = self.survivors(&program, &variables).context("with the reads together");

        service.replace_copy(&tagged_apart)?;
        fs::write(service.path_in_copy("together.txt"), &tagged_together[Path::new(SOURCE)])?;
        let apart = self.survivors(&service.build_copy()?, &variables).context("with the reads apart");
        let (together, apart) = match (together, apart) {
            (Err(together), Err(apart)) => bail!("{together:#}\n{apart:#}"),
            (together, apart) => (together?, apart?),
        };

        let mut table = String::from("read together apart\n");
        for ((read, together), apart) in together.iter().zip(apart.values()) {
            writeln!(table, "{read} {together} {apart}")?;
        }
        let file = self.file("survivors.txt");
        if record {
            return Ok(fs::write(file, table)?);
        }
        ensure_recorded(&fs::read_to_string(file)?, &table)
    }

    /// The macros of sqlx need the tables when they are compiled.
    fn create_database(&self, service: &Service) -> anyhow::Result<()> {
        let Ok(test) = fs::read_to_string(self.file("create.rs")) else { return Ok(()) };
        let mut files = self.files()?;
        files.insert("src/main.rs".into(), test);
        service.write_copy(files, "")?;
        if service.database().exists() {
            fs::remove_file(service.database())?;
        }
        match service.build_copy()?.run("create", &[])? {
            Outcome::Passed(_) => Ok(()),
            Outcome::Panicked(message) => bail!("cannot create the database:\n{message}"),
        }
    }

    /// For each read, how many entries were hits after a write. Fails if one was stale.
    fn survivors(
        &self,
        program: &Program,
        variables: &[(&str, &str)],
    ) -> anyhow::Result<BTreeMap<String, u32>> {
        let output = match program.run(TEST, variables)? {
            Outcome::Passed(output) => output,
            Outcome::Panicked(message) => bail!("{message}"),
        };
        let mut survivors = BTreeMap::new();
        for line in output.lines().filter_map(|line| line.strip_prefix("survivors: ")) {
            let (read, count) = line.rsplit_once(' ').context("a read has no number")?;
            survivors.insert(read.to_owned(), count.parse()?);
        }
        let pairs = output.lines().find_map(|line| line.strip_prefix("pairs: ")).context("no pairs")?;
        println!("{}: {pairs} pairs are fresh, {} of them hits", self.name, survivors.values().sum::<u32>());
        Ok(survivors)
    }

    fn file(&self, name: &str) -> PathBuf {
        directory().join(self.name).join(name)
    }

    /// The tests stay outside the copy, so that the check does not read their SQL.
    fn files(&self) -> anyhow::Result<Files> {
        let (host, (driver, feature)) = (self.host, self.driver);
        let manifest = format!(
            r#"[package]
name = "hydracache-service-{host}"
edition.workspace = true

[[bin]]
name = "{host}"
path = "src/main.rs"

[dependencies]
hydracache = {{ workspace = true, features = ["uuid"] }}
{driver} = {{ workspace = true, features = ["{feature}"] }}
uuid.workspace = true
"#
        );
        let mut main = String::from("mod program;\nfn main() {}\n");
        for (module, file) in [("compare", directory().join("compare.rs")), ("calls", self.file("calls.rs"))]
        {
            writeln!(main, "#[cfg(test)]\n#[macro_use]\n#[path = r\"{}\"]\nmod {module};", file.display())?;
        }
        let schema =
            if self.server.is_some() { self.file("schema.sql") } else { directory().join("schema.sql") };
        let mut source = fs::read_to_string(self.file("program.rs"))?;
        if self.server.is_none() {
            write!(source, "\n{}", fs::read_to_string(self.file("writes.rs"))?)?;
        }
        Ok(Files::from([
            ("Cargo.toml".into(), manifest),
            ("src/main.rs".into(), main),
            (SOURCE.into(), source),
            ("migrations/1_schema.sql".into(), fs::read_to_string(schema)?),
        ]))
    }
}

fn directory() -> PathBuf {
    workspace::root().join(SERVICES).join("pairs")
}

fn ensure_recorded(recorded: &str, table: &str) -> anyhow::Result<()> {
    let only_in = |one: &str, other: &str| {
        let lines = one.lines().filter(|line| !other.lines().any(|other| other == *line));
        lines.collect::<Vec<_>>().join("\n")
    };
    ensure!(
        recorded == table,
        "the surviving entries were:\n{}\nand are:\n{}\nexplain the change, and use `--record`",
        only_in(recorded, table),
        only_in(table, recorded)
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_read_that_turns_coarse_is_named() {
        ensure_recorded("list 9 9\npage 5 5\n", "list 9 9\npage 5 5\n").unwrap();
        let error = ensure_recorded("list 9 9\npage 5 5\n", "list 9 9\npage 5 4\n").unwrap_err().to_string();
        assert!(error.contains("were:\npage 5 5\nand are:\npage 5 4\n"), "{error}");
    }

    /// Without a build, so that a new shape cannot be left out unnoticed.
    #[test]
    fn each_public_function_is_called_and_has_no_tags() {
        for subject in SUBJECTS {
            let source = &subject.files().unwrap()[Path::new(SOURCE)];
            assert!(!source.contains("tags =") && !source.contains("invalidates"), "{}", subject.name);
            let calls = fs::read_to_string(subject.file("calls.rs")).unwrap();
            for line in source.lines().filter(|line| line.trim_start().starts_with("pub ")) {
                if let Some((name, _)) = line.split_once("fn ").and_then(|(_, rest)| rest.split_once('(')) {
                    let is_called =
                        [' ', ':'].iter().any(|before| calls.contains(&format!("{before}{name}(")));
                    assert!(is_called, "{}: nothing calls `{name}`", subject.name);
                }
            }
        }
    }
}
