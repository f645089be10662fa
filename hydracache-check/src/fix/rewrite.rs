//! Changes the files, unless something else has changed them first.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs::{self, OpenOptions};
use std::io::{self, Read, Seek, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;
use std::{env, str};

use proc_macro2::LineColumn;

use super::insertions::{Insertion, TextRange};
use crate::program::Program;
use crate::source::{File, FileId, Layout, Source};

/// The files that this process has changed. It was built without their new attributes.
static CHANGED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

const AGAIN: &str = "fix: run the test again";

/// What changes in one file. The positions are those of the old text.
#[derive(Default)]
pub(super) struct Edits {
    pub(super) removals: Vec<TextRange>,
    pub(super) insertions: Vec<Insertion>,
}

/// Each old line at which a line break was added (1) or removed (-1).
pub(super) type Moved = Vec<(usize, isize)>;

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

    pub(super) fn edit<'s>(
        mut self,
        source: &'s Source,
        of_files: &BTreeMap<FileId, Edits>,
    ) -> Result<BTreeMap<&'s str, Moved>, String> {
        let mut edits = Vec::new();
        let mut all = BTreeMap::new();
        for (&id, own) in of_files {
            let file = &source.files[id];
            let (new, moved) = edited(self.text_of(file)?, own);
            edits.push((file, new));
            all.insert(&*file.shown, moved);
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
        Ok(all)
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

/// Returns `false` if the file no longer has the old content.
fn replace(path: &Path, old: &[u8], new: &[u8]) -> io::Result<bool> {
    let mut file = OpenOptions::new().read(true).write(true).open(path)?;
    file.lock()?;
    let mut now = Vec::new();
    file.read_to_end(&mut now)?;
    if now != old {
        return Ok(false);
    }
    // The file grows first, so a full disk shows before any of the old text is overwritten.
    if let Err(error) = file.write_all(new.get(old.len()..).unwrap_or_default()) {
        file.set_len(old.len() as u64)?;
        return Err(error);
    }
    file.rewind()?;
    file.write_all(new)?;
    file.set_len(new.len() as u64)?;
    Ok(true)
}

/// New lines end like the line that they split.
fn edited(text: &str, edits: &Edits) -> (String, Moved) {
    let code = text.trim_start_matches('\u{feff}');
    let line_starts: Vec<_> = [0].into_iter().chain(code.match_indices('\n').map(|(at, _)| at + 1)).collect();
    let offset_of = |at: LineColumn| {
        let start = line_starts[at.line - 1];
        start + code[start..].chars().take(at.column).map(char::len_utf8).sum::<usize>()
    };
    let mut gone = BTreeSet::new();
    for removal in &edits.removals {
        let start = offset_of(removal.start);
        let end = offset_of(removal.end);
        // An attribute takes the space after it along.
        let is_attribute = code[start..].starts_with('#');
        gone.extend(start..if is_attribute { code.len() - code[end..].trim_start().len() } else { end });
    }
    let line_of = |offset: usize| line_starts.partition_point(|start| *start <= offset);
    let joined = gone.iter().filter(|at| code.as_bytes()[**at] == b'\n');
    let mut moved: Moved = joined.map(|at| (line_of(*at), -1)).collect();
    let mut new: String =
        code.char_indices().filter(|(at, _)| !gone.contains(at)).map(|(_, letter)| letter).collect();
    let mut from_the_end: Vec<_> = edits.insertions.iter().collect();
    from_the_end.sort_by_key(|insertion| insertion.at);
    for insertion in from_the_end.into_iter().rev() {
        let offset = offset_of(insertion.at) - gone.range(..offset_of(insertion.at)).count();
        let before = new[..offset].rsplit('\n').next().unwrap_or_default();
        let after = new[offset..].split_inclusive('\n').next().unwrap_or_default();
        let has_return = if after.ends_with('\n') { after.ends_with("\r\n") } else { code.contains("\r\n") };
        let added = insertion.text(before, after);
        moved.extend(added.matches('\n').map(|_| (insertion.at.line, 1)));
        new.insert_str(offset, &if has_return { added.replace('\n', "\r\n") } else { added });
    }
    (format!("{}{new}", &text[..text.len() - code.len()]), moved)
}
