//! Changes the files, unless something else has changed them first.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs::{self, OpenOptions};
use std::io::{self, Read, Seek, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;
use std::{env, str};

use super::insertions::Insertion;
use crate::program::Program;
use crate::source::{File, FileId, Layout, Source};

/// The files that this process has changed. It was built without their new attributes.
static CHANGED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

const AGAIN: &str = "fix: run the test again";

/// The Rust files as they were before the check parsed them. Other checks of this process wait for its drop.
pub(crate) struct Snapshot {
    contents: HashMap<PathBuf, Vec<u8>>,
    changed: MutexGuard<'static, BTreeSet<PathBuf>>,
}

impl Snapshot {
    pub(crate) fn of(layout: &Layout) -> Result<Self, String> {
        let changed = CHANGED.lock().unwrap_or_else(PoisonError::into_inner);
        let mut contents = HashMap::new();
        for file in &layout.rust_files {
            if changed.contains(&file.path) {
                return Err(format!("another check has just changed {}\n  {AGAIN}", file.shown));
            }
            // The report has the files that cannot be read.
            contents.extend(fs::read(&file.path).ok().map(|bytes| (file.path.clone(), bytes)));
        }
        Ok(Self { contents, changed })
    }

    pub(super) fn insert(
        mut self,
        source: &Source,
        of_files: &BTreeMap<FileId, Vec<Insertion>>,
    ) -> Result<(), String> {
        let mut edits = Vec::new();
        for (&id, insertions) in of_files {
            let file = &source.files[id];
            let old = self.text_of(file)?;
            edits.push((file, inserted(old, insertions)));
        }
        // Two processes take the files in one order, so the second stops at the first file.
        edits.sort_by_key(|(file, _)| &file.path);
        for (file, new) in edits {
            match replace(&file.path, &self.contents[&file.path], new.as_bytes()) {
                Ok(true) => drop(self.changed.insert(file.path.clone())),
                Ok(false) => return Err(has_changed(file)),
                Err(error) => return Err(cannot_change(file, &error.to_string())),
            }
        }
        Ok(())
    }

    fn text_of(&self, file: &File) -> Result<&str, String> {
        let Some(old) = self.contents.get(&file.path) else {
            return Err(cannot_change(file, "it is outside the directories of the check"));
        };
        match fs::read(&file.path) {
            Ok(now) if now == *old => str::from_utf8(old).map_err(|_| cannot_change(file, "it is not UTF-8")),
            Ok(_) => Err(has_changed(file)),
            Err(error) => Err(cannot_change(file, &error.to_string())),
        }
    }
}

fn has_changed(file: &File) -> String {
    format!("{} has changed since the check read it\n  {AGAIN}", file.shown)
}

fn cannot_change(file: &File, why: &str) -> String {
    format!(
        "cannot change {}: {why}\n  fix: correct that, or run the test without `HYDRACACHE_CHECK` and copy its fixes",
        file.shown
    )
}

/// The linked attributes tell which tags a function has. They must be those of the source.
pub(super) fn ensure_built_from_source(program: &Program) -> Result<(), String> {
    let Some(built) = env::current_exe().ok().and_then(|test| modified(&test)) else { return Ok(()) };
    let writes = program.attributes.writes.iter().filter(|(_, write)| !write.attributes.is_empty());
    let linked = program.reads.keys().chain(writes.map(|(id, _)| id));
    let files: BTreeSet<_> = linked.map(|&id| program.source.functions[id].file).collect();
    for id in files {
        let file = &program.source.files[id];
        // A time in the future comes from another machine's clock, and no build would catch up with it.
        if modified(&file.path).is_some_and(|time| built < time && time <= SystemTime::now()) {
            return Err(format!("{} has changed since the test was built\n  {AGAIN}", file.shown));
        }
    }
    Ok(())
}

fn modified(path: &Path) -> Option<SystemTime> {
    fs::metadata(path).and_then(|file| file.modified()).ok()
}

/// Returns `false` if the file no longer has the old content. The new content must be the longer one.
fn replace(path: &Path, old: &[u8], new: &[u8]) -> io::Result<bool> {
    let mut file = OpenOptions::new().read(true).write(true).open(path)?;
    file.lock()?;
    let mut now = Vec::new();
    file.read_to_end(&mut now)?;
    if now != old {
        return Ok(false);
    }
    // The file grows first, so a full disk shows before any of the old text is overwritten.
    if let Err(error) = file.write_all(&new[old.len()..]) {
        file.set_len(old.len() as u64)?;
        return Err(error);
    }
    file.rewind()?;
    file.write_all(&new[..old.len()])?;
    Ok(true)
}

/// New lines end like the line that they split.
fn inserted(text: &str, insertions: &[Insertion]) -> String {
    let code = text.trim_start_matches('\u{feff}');
    let mut lines: Vec<_> = code.split_inclusive('\n').map(str::to_owned).collect();
    let mut from_the_end: Vec<_> = insertions.iter().collect();
    from_the_end.sort_by_key(|insertion| insertion.at);
    for insertion in from_the_end.into_iter().rev() {
        let line = &mut lines[insertion.at.line - 1];
        let has_return = if line.ends_with('\n') { line.ends_with("\r\n") } else { code.contains("\r\n") };
        let offset = line.char_indices().nth(insertion.at.column).map_or(line.len(), |(offset, _)| offset);
        let new = insertion.text(&line[..offset], &line[offset..]);
        line.insert_str(offset, &if has_return { new.replace('\n', "\r\n") } else { new });
    }
    format!("{}{}", &text[..text.len() - code.len()], lines.concat())
}
