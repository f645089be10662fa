//! Turns what has gone wrong in a folder into problems.

use std::fmt::Display;
use std::io::{self, ErrorKind};
use std::path::PathBuf;

use super::system::lacks_descriptors;
use crate::base::error::{CacheResult, Error};
use crate::problem::{Problem, ProblemKind, Problems, report};

/// The log filters of users name this.
const LOG_TARGET: &str = "hydracache_runtime::sharing::tier::disk::problems";

const SUBJECT: &str = "disk";

#[derive(Debug)]
pub(super) struct Reporter {
    folder: PathBuf,
    list: Problems,
}

/// An error and its cure. The tier's own errors have theirs.
pub(super) fn with_cure(error: &io::Error) -> String {
    let cure = match error.kind() {
        _ if error.get_ref().is_some() => return error.to_string(),
        _ if lacks_descriptors(error) => "raise `ulimit -n`",
        ErrorKind::FileTooLarge => "raise `ulimit -f`, or delete the folder",
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => "free some space",
        _ => "delete the folder, or name one that can be written",
    };
    format!("{error}; {cure}")
}

impl Reporter {
    pub(super) fn new(folder: PathBuf) -> Self {
        Self { folder, list: Problems::default() }
    }

    /// Only the first fault is logged, because one cause usually makes several operations fail.
    pub(super) fn add(&self, fault: &dyn Display) {
        if let Some(new) = self.list.add_message(ProblemKind::FolderFault, SUBJECT, &self.message(fault))
            && self.all().iter().find(|first| first.kind == new.kind) == Some(&new)
        {
            tracing::warn!(target: LOG_TARGET, folder = %self.folder.display(), "{new}. Further cases are not logged");
        }
    }

    pub(super) fn add_too_small(&self, files: u64) {
        report!(
            target: LOG_TARGET,
            self.list,
            ProblemKind::FolderTooSmall,
            SUBJECT,
            "the folder `{}` is too small, with room for at most {files} values",
            self.folder.display()
        );
    }

    pub(super) fn sentence(&self, fault: &dyn Display) -> String {
        Problem::of_message(ProblemKind::FolderFault, SUBJECT, &self.message(fault)).to_string()
    }

    fn message(&self, fault: &dyn Display) -> String {
        format!("`{}`: {fault}", self.folder.display())
    }

    pub(super) fn all(&self) -> Vec<Problem> {
        self.list.all()
    }

    /// Adds an error, and turns it into one that names the folder.
    pub(super) fn reported<T>(&self, result: io::Result<T>) -> CacheResult<T> {
        result.map_err(|error| {
            let cause = with_cure(&error);
            self.add(&cause);
            let message = format!("the disk tier cannot use `{}`", self.folder.display());
            Error::caused_by(message, io::Error::new(error.kind(), cause))
        })
    }
}
