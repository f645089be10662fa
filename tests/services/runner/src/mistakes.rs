//! `cargo xtask mistakes`: each mistake that is planted in a service makes a value stale, `hydracache-check`
//! reports it, and each printed fix makes the value fresh. `tests/services/README.md` has the format.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use xtask_lib::workspace;

use crate::SERVICES;
use crate::mistake::{self, Fix, Mistake};
use crate::service::Service;

/// The page that lists what the check cannot find.
const LIMITS: &str = "docs/reference/check.md";

/// Tries the mistakes that have `only` in `<service>/<mistake>`. A failure does not stop the others.
pub(crate) fn run(only: &str, record: bool) -> anyhow::Result<()> {
    let mut files = files()?;
    files.retain(|file| label(file).contains(only));
    ensure!(!files.is_empty(), "no mistake in {SERVICES} has `{only}` in its name");

    let metadata = workspace::metadata()?;
    let mut failed = 0;
    for files in files.chunk_by(|one, other| service_of(one) == service_of(other)) {
        let service = Service::prepare(service_of(&files[0]), &metadata)?;
        for file in files {
            let outcome = if record { record_report(&service, file) } else { verify(&service, file) };
            match outcome {
                Ok(what) => println!("{}: {what}", label(file)),
                Err(error) => {
                    println!("{} FAILED: {error:#}", label(file));
                    failed += 1;
                }
            }
        }
    }
    ensure!(failed == 0, "{failed} of {} mistakes failed", files.len());
    Ok(())
}

pub(crate) fn files() -> anyhow::Result<Vec<PathBuf>> {
    let mut files = workspace::files(&workspace::root().join(SERVICES), "txt")?;
    files.retain(|file| file.parent().is_some_and(|directory| directory.ends_with("mistakes")));
    Ok(files)
}

pub(crate) fn service_of(file: &Path) -> &Path {
    file.ancestors().nth(2).expect("a mistake is in `<service>/mistakes`")
}

fn label(file: &Path) -> String {
    let service = service_of(file).file_name().unwrap_or_default();
    format!("{}/{}", service.display(), file.file_stem().unwrap_or_default().display())
}

fn record_report(service: &Service, file: &Path) -> anyhow::Result<String> {
    let text = fs::read_to_string(file)?;
    let mistake = Mistake::parse(&text)?;
    if mistake.limit.is_some() {
        return verify(service, file);
    }
    let report = plant(service, &mistake)?.context("the check is quiet")?;
    fs::write(file, mistake::with_report(&text, &report))?;
    Ok(format!("recorded\n{report}"))
}

fn verify(service: &Service, file: &Path) -> anyhow::Result<String> {
    let mistake = Mistake::parse(&fs::read_to_string(file)?)?;
    mistake.ensure_complete(&fs::read_to_string(workspace::root().join(LIMITS))?)?;
    let report = plant(service, &mistake)?;
    ensure!(report == mistake.report, "the report differs:\n{}", report.as_deref().unwrap_or("(none)"));
    for fix in &mistake.fixes {
        verify_fix(service, &mistake, fix).with_context(|| format!("after \"{}\"", fix.advice))?;
    }
    match mistake.limit {
        Some(_) => Ok("stale, and a listed limit".to_owned()),
        None => Ok(format!("stale, reported, and fresh after each fix ({})", mistake.fixes.len())),
    }
}

/// Proves that a value goes stale, and returns the report.
fn plant(service: &Service, mistake: &Mistake) -> anyhow::Result<Option<String>> {
    let program = service.build(&mistake.edits, &mistake.test)?;
    ensure!(program.is_stale()?, "no value goes stale");
    program.report()
}

fn verify_fix(service: &Service, mistake: &Mistake, fix: &Fix) -> anyhow::Result<()> {
    let program = service.build(mistake.edits.iter().chain(&fix.edits), &mistake.test)?;
    ensure!(fix.allows_stale_value() || !program.is_stale()?, "the value is still stale");
    if let Some(report) = program.report()? {
        bail!("the check still fails:\n{report}");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::service;

    /// Without a build, so that a change of a service or of the manual cannot break the soak unnoticed.
    #[test]
    fn each_mistake_is_complete_and_applies_to_its_service() {
        let limits = fs::read_to_string(workspace::root().join(LIMITS)).unwrap();
        let files = files().unwrap();
        assert!(files.len() >= 25);
        for file in files {
            println!("{}", label(&file));
            let mistake = Mistake::parse(&fs::read_to_string(&file).unwrap()).unwrap();
            mistake.ensure_complete(&limits).unwrap();
            service::edited(service_of(&file), &mistake.edits).unwrap();
            for fix in &mistake.fixes {
                service::edited(service_of(&file), mistake.edits.iter().chain(&fix.edits)).unwrap();
            }
        }
    }
}
