//! Adapts a service's requests to an edit, so that the workload runs the new code.

use std::path::Path;

use anyhow::{Context as _, ensure};

use crate::service::Files;

/// Where the copy has the service's file of `tests/services/fix_mode`.
pub(super) const FILE: &str = "tests/requests.rs";

const READS: &str = "const READS: &[&str] = &[";
const WRITES: &str = "const WRITES: &[(&str, usize)] = &[";
const UNCACHED_WRITES: &str = "const UNCACHED_WRITES: &[&str] = &[";

#[derive(Debug)]
pub(super) enum Request {
    Read {
        name: String,
        call: String,
    },
    Write {
        name: String,
        call: String,
    },
    /// The write now changes the answer of a read.
    Visible(String),
    /// The write no longer changes any answer.
    Invisible(String),
    /// The function and its calls were deleted.
    Gone(String),
}

impl Request {
    pub(super) fn apply(&self, files: &mut Files) -> anyhow::Result<()> {
        let text = files.get_mut(Path::new(FILE)).context("the service has no requests")?;
        match self {
            Self::Read { name, call } => {
                insert_after(text, READS, &format!("{name:?}, "))?;
                insert_after(text, "match read {", &format!("\n{name:?} => format!(\"{{:?}}\", {call}),"))
            }
            Self::Write { name, call } => {
                insert_after(text, WRITES, &format!("\n({name:?}, 1),"))?;
                insert_after(text, "match write {", &format!("\n{name:?} => drop({call}),"))
            }
            Self::Visible(name) => {
                ensure!(remove_from(text, UNCACHED_WRITES, name)?, "`{name}` is already visible");
                Ok(())
            }
            Self::Invisible(name) => insert_after(text, UNCACHED_WRITES, &format!("{name:?}, ")),
            Self::Gone(name) => {
                let was_read = remove_from(text, READS, name)?;
                let weight = format!("({name:?}, ");
                ensure!(was_read || text.contains(&weight), "the workload does not call `{name}`");
                *text = text.split_inclusive('\n').filter(|line| !line.contains(&weight)).collect();
                Ok(())
            }
        }
    }
}

fn insert_after(text: &mut String, start: &str, new: &str) -> anyhow::Result<()> {
    text.insert_str(end_of(text, start)?, new);
    Ok(())
}

/// Returns whether the list had the name.
fn remove_from(text: &mut String, list: &str, name: &str) -> anyhow::Result<bool> {
    let start = end_of(text, list)?;
    let end = start + end_of(&text[start..], "]")? - 1;
    let quoted = format!("{name:?}");
    let (removed, others): (Vec<_>, Vec<_>) =
        text[start..end].split(',').partition(|entry| entry.trim() == quoted);
    let had_name = !removed.is_empty();
    text.replace_range(start..end, &others.join(","));
    Ok(had_name)
}

fn end_of(text: &str, part: &str) -> anyhow::Result<usize> {
    let start = text.find(part).with_context(|| format!("the requests lack `{part}`"))?;
    Ok(start + part.len())
}
