//! `cargo xtask fix-mode`: each service loses its tags, the fix mode of `hydracache-check` writes new ones,
//! and no value goes stale. `tests/services/README.md` has the method and the figures.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use xtask_lib::workspace;

use crate::SERVICES;
use crate::program::{Mode, Outcome, Program};
use crate::service::{self, Files, Service};
use crate::sources::{self, Fault};

const RACE: &str = "workload::no_value_is_stale";
const LOADS: &str = "workload::count_loads";

/// Each service, with the faults that its workload must notice.
const FAULTS: &[(&str, &[Fault])] = &[
    ("forum", &[Fault::MissingTag("open_topic"), Fault::TooEarly("retitle")]),
    ("garden", &[Fault::MissingTag("plough"), Fault::TooEarly("resize")]),
    ("lending", &[Fault::MissingTag("remove_author"), Fault::TooEarly("lend")]),
    ("shop", &[Fault::MissingTag("close_account"), Fault::TooEarly("receive")]),
];

/// Tries the services that have `only` in their name. A failure does not stop the others.
pub(crate) fn run(only: &str) -> anyhow::Result<()> {
    let chosen: Vec<_> = FAULTS.iter().filter(|(name, _)| name.contains(only)).collect();
    ensure!(!chosen.is_empty(), "no service in {SERVICES} has `{only}` in its name");

    let metadata = workspace::metadata()?;
    let mut failed = 0;
    for (name, faults) in &chosen {
        let directory = workspace::root().join(SERVICES).join(name);
        let service = Service::prepare(&directory, &metadata)?;
        if let Err(error) = prove(&service, name, &service::edited(&directory, [])?, faults) {
            println!("{name} FAILED: {error:#}");
            failed += 1;
        }
    }
    ensure!(failed == 0, "{failed} of {} services failed", chosen.len());
    Ok(())
}

fn prove(service: &Service, name: &str, original: &Files, faults: &[Fault]) -> anyhow::Result<()> {
    let workload = workload(&requests_of(name));
    service.write_copy(original.clone(), &workload)?;
    let by_hand = loads_if_fresh(&service.build_copy()?).context("with the tags by hand")?;

    let marked = sources::without_tags(original)?;
    let with_entities = loads_after_fix(service, marked.clone(), &workload)?;
    let plain = sources::without_entities(&marked);
    let without_entities = if plain == marked {
        with_entities
    } else {
        loads_after_fix(service, plain, &workload).context("without the derived entities")?
    };
    println!("{name}: the written tags pass the check, and no value is stale");

    let written = service.read_copy()?;
    for fault in faults {
        service.replace_copy(&fault.plant(&written)?)?;
        let stale = service.build_copy()?.stale_value_in(RACE)?;
        ensure!(stale.is_some(), "the workload does not notice {fault:?}");
        println!("{name}: stale with {fault:?}");
    }
    service.replace_copy(&written)?;

    let loads = [by_hand, with_entities, without_entities];
    println!("{name}: {loads:?} loads, by hand, written, and written without entities");
    ensure_recorded(&fs::read_to_string(workspace::root().join(SERVICES).join("README.md"))?, name, loads)
}

/// The loads must be within a tenth of the numbers in the service's row.
fn ensure_recorded(readme: &str, name: &str, loads: [u32; 3]) -> anyhow::Result<()> {
    let row = readme.lines().find(|line| line.starts_with(&format!("| `{name}`"))).unwrap_or_default();
    let recorded: Vec<u32> = row.split('|').filter_map(|cell| cell.trim().parse().ok()).collect();
    let is_close = recorded.len() == loads.len()
        && recorded.iter().zip(loads).all(|(&recorded, now)| recorded.abs_diff(now) <= recorded / 10);
    ensure!(is_close, "{SERVICES}/README.md has the loads {recorded:?}; explain the change, and record it");
    Ok(())
}

/// The file with the requests of a service.
pub(super) fn requests_of(name: &str) -> PathBuf {
    workspace::root().join(format!("{SERVICES}/fix_mode/{name}.rs"))
}

/// The modules that a service's test program needs for its workload.
pub(super) fn workload(requests: &Path) -> String {
    let root = workspace::root();
    let modules = [
        ("random", root.join("tests/tools/src/random.rs")),
        ("service", requests.to_owned()),
        ("workload", root.join(SERVICES).join("fix_mode/workload.rs")),
    ];
    let modules = modules
        .map(|(module, file)| format!("\n#[cfg(test)]\n#[path = r\"{}\"]\nmod {module};\n", file.display()));
    modules.concat()
}

/// Leaves the written attributes in the copy.
fn loads_after_fix(service: &Service, marked: Files, workload: &str) -> anyhow::Result<u32> {
    service.write_copy(marked, workload)?;
    loads_if_fresh(&tagged(service, &service.build_copy()?)?)
}

/// Lets the fix mode tag the copy, and builds it. The check must then pass, and have nothing to add.
pub(super) fn tagged(service: &Service, untagged: &Program) -> anyhow::Result<Program> {
    let before = service.read_copy()?;
    let Outcome::Panicked(message) = untagged.run_check(Mode::Fix)? else {
        bail!("the check passes without tags");
    };
    let written = service.read_copy()?;
    ensure!(written != before, "the fix mode has written nothing:\n{message}");

    let program = service.build_copy().context("the written attributes do not compile")?;
    if let Some(report) = program.report()? {
        bail!("the check still fails:\n{report}");
    }
    if let Outcome::Panicked(message) = program.run_check(Mode::Fix)? {
        bail!("the second run of the fix mode fails:\n{message}");
    }
    ensure!(service.read_copy()? == written, "the second run of the fix mode has changed a file");
    Ok(program)
}

fn loads_if_fresh(program: &Program) -> anyhow::Result<u32> {
    if let Some(message) = program.stale_value_in(RACE)? {
        bail!("{message}");
    }
    match program.run(LOADS, &[])? {
        Outcome::Panicked(message) => bail!("{message}"),
        Outcome::Passed(output) => {
            let loads = output.lines().find_map(|line| line.strip_prefix("loads: "));
            Ok(loads.context("the workload has printed no loads")?.parse()?)
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_loads_must_be_close_to_the_recorded_ones() {
        let readme = "| `shop` | sqlx | 100 | 200 | 200 | 2.0 |";
        ensure_recorded(readme, "shop", [110, 200, 190]).unwrap();
        ensure_recorded(readme, "shop", [100, 221, 200]).unwrap_err();
        ensure_recorded(readme, "forum", [100, 200, 200]).unwrap_err();
    }

    /// Without a build, so that a new or changed service cannot escape the soak unnoticed.
    #[test]
    fn each_service_has_a_workload_and_can_lose_its_tags() {
        let mistakes = crate::mistakes::files().unwrap();
        let directories: BTreeSet<_> =
            mistakes.iter().map(|file| crate::mistakes::service_of(file)).collect();
        assert_eq!(directories.len(), FAULTS.len());
        for (directory, (name, _)) in directories.into_iter().zip(FAULTS) {
            assert!(directory.ends_with(name));
            assert!(requests_of(name).exists());
            let original = service::edited(directory, []).unwrap();
            assert_ne!(sources::without_tags(&original).unwrap(), original);
        }
    }
}
