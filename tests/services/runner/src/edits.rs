//! `cargo xtask edits`: the tags that the fix mode has written follow each ordinary edit of a service.
//! `tests/services/README.md` has the method and the format.

mod case;
mod functions;
mod requests;
mod tags;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use xtask_lib::workspace;

use crate::program::{Mode, Outcome, Program};
use crate::service::{self, Files, Service};
use crate::{SERVICES, fix_mode, mistakes, sources};
use case::Case;

const WORKLOAD: &str = "workload::starts_and_stays_fresh";

/// Tries the edits that have `only` in `<service>/<edit>`. A failure does not stop the others.
pub(crate) fn run(only: &str) -> anyhow::Result<()> {
    let metadata = workspace::metadata()?;
    let mut tried = 0;
    let mut failed = 0;
    for directory in directories()? {
        let mut cases = Case::all_of(&directory)?;
        cases.retain(|case| case.label.contains(only));
        if cases.is_empty() {
            continue;
        }
        let service = Service::prepare(&directory, &metadata)?;
        let start = Start::of(&service, &directory).with_context(|| directory.display().to_string())?;
        for case in &cases {
            tried += 1;
            match verify(&service, &start, case) {
                Ok(what) => println!("{}: {what}", case.label),
                Err(error) => {
                    println!("{} FAILED: {error:#}", case.label);
                    failed += 1;
                }
            }
        }
    }
    ensure!(tried > 0, "no edit in {SERVICES} has `{only}` in its name");
    ensure!(failed == 0, "{failed} of {tried} edits failed");
    Ok(())
}

/// The directory of each service.
fn directories() -> anyhow::Result<Vec<PathBuf>> {
    let mut directories: Vec<_> =
        mistakes::files()?.iter().map(|file| mistakes::service_of(file).to_owned()).collect();
    directories.dedup();
    Ok(directories)
}

/// A service before any edit.
struct Start {
    untagged: Files,
    /// After the first run of the fix mode.
    tagged: Files,
}

impl Start {
    fn of(service: &Service, directory: &Path) -> anyhow::Result<Self> {
        let workload = fix_mode::workload(&service.path_in_copy(requests::FILE));
        service.write_copy(untagged(directory)?, &workload)?;
        let untagged = service.read_copy()?;
        let tagged = Build::of(service, &untagged)?.source_after(Mode::Fix)?;
        ensure!(tagged != untagged, "the fix mode has written nothing");
        Ok(Self { untagged, tagged })
    }
}

/// The service without tags, and with the requests of its workload, which an edit may change too.
fn untagged(directory: &Path) -> anyhow::Result<Files> {
    let mut files = sources::without_tags(&service::edited(directory, [])?)?;
    let name = directory.file_name().unwrap_or_default().display().to_string();
    files.insert(requests::FILE.into(), fs::read_to_string(fix_mode::requests_of(&name))?);
    Ok(files)
}

fn verify(service: &Service, start: &Start, case: &Case) -> anyhow::Result<&'static str> {
    let first_run = Build::of(service, &case.apply(&start.untagged)?)?.source_after(Mode::Fix)?;

    let edited = Build::of(service, &case.apply(&start.tagged)?)?;
    let pruned = edited.source_after(Mode::Prune)?;
    let fixed = edited.source_after(Mode::Fix)?;
    let removed = tags::missing(&edited.source, &fixed)?;
    ensure!(removed.is_empty(), "`fix` has removed:\n{}", removed.join("\n"));

    let fixed = if fixed == edited.source { edited } else { Build::of(service, &fixed)? };
    let outcome = match &case.refusal {
        Some(words) => ensure_refused(&fixed.program, words).map(|()| "refused"),
        None => ensure_fresh(&fixed.program).map(|()| "fresh after `fix`"),
    };
    let outcome = outcome.context("after `fix`")?;

    ensure_like_first_run(case, &first_run, &pruned).context("after `prune`")?;
    // With rolling deploys, `prune` runs one release after `fix`.
    let pruned_later = fixed.source_after(Mode::Prune)?;
    ensure_like_first_run(case, &first_run, &pruned_later).context("after `fix` and `prune`")?;
    Ok(outcome)
}

fn ensure_refused(program: &Program, words: &str) -> anyhow::Result<()> {
    let report = program.report()?.context("the check passes")?;
    ensure!(report.contains(words), "the report does not say \"{words}\":\n{report}");
    Ok(())
}

fn ensure_fresh(program: &Program) -> anyhow::Result<()> {
    if let Some(report) = program.report()? {
        bail!("the check still fails:\n{report}");
    }
    match program.run(WORKLOAD, &[])? {
        Outcome::Passed(_) => Ok(()),
        Outcome::Panicked(message) => bail!("{message}"),
    }
}

fn ensure_like_first_run(case: &Case, first_run: &Files, pruned: &Files) -> anyhow::Result<()> {
    let found = tags::difference(first_run, pruned)?;
    ensure!(
        found == case.difference,
        "the difference from a first run is:\n{}\ninstead of:\n{}",
        found.join("\n"),
        case.difference.join("\n")
    );
    Ok(())
}

/// A test program and its source. The next build replaces the program.
struct Build<'a> {
    service: &'a Service<'a>,
    source: Files,
    program: Program,
}

impl<'a> Build<'a> {
    fn of(service: &'a Service, source: &Files) -> anyhow::Result<Self> {
        service.replace_copy(source)?;
        Ok(Self { service, source: source.clone(), program: service.build_copy()? })
    }

    /// Leaves the copy unchanged, so that the program can run again without a build.
    fn source_after(&self, mode: Mode) -> anyhow::Result<Files> {
        let outcome = self.program.run_check(mode)?;
        let written = self.service.read_copy()?;
        if written != self.source {
            let has_failed = matches!(outcome, Outcome::Panicked(_));
            ensure!(has_failed, "{mode:?} has changed a file, but the test passes");
            self.service.replace_copy(&self.source)?;
            self.program.touch()?;
        }
        Ok(written)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Without a build, so that a change of a service cannot break the soak unnoticed.
    #[test]
    fn each_service_has_twenty_edits_that_apply() {
        let directories = directories().unwrap();
        assert!(directories.len() >= 4);
        for directory in directories {
            let before = untagged(&directory).unwrap();
            let cases = Case::all_of(&directory).unwrap();
            assert!(cases.len() >= 20, "{} has only {} edits", directory.display(), cases.len());
            let mut seen = vec![before.clone()];
            for case in cases {
                println!("{}", case.label);
                let after = case.apply(&before).unwrap();
                assert!(!seen.contains(&after), "the edit changes nothing, or repeats another");
                // This also parses the changed files.
                assert_ne!(tags::difference(&before, &after).unwrap(), [""; 0]);
                seen.push(after);
            }
        }
    }
}
