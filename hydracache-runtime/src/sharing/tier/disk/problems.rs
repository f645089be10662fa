//! What has gone wrong in a folder: for the log, and for a program that has none.

use std::fmt::Display;
use std::io::{self, ErrorKind};
use std::path::PathBuf;

use super::system::lacks_descriptors;
use crate::base::error::{CacheResult, Error};
use crate::base::sync::PlainMutex;

const REMEMBERED: usize = 8;

#[derive(Debug)]
pub(super) struct Problems {
    folder: PathBuf,
    met: PlainMutex<Vec<String>>,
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

impl Problems {
    pub(super) fn new(folder: PathBuf) -> Self {
        Self { folder, met: PlainMutex::default() }
    }

    /// Only the first one is logged.
    pub(super) fn add(&self, problem: &dyn Display) {
        let (sentence, mut met) = (self.sentence(problem), self.met.lock());
        let is_first = met.is_empty();
        if met.len() < REMEMBERED && !met.contains(&sentence) {
            met.push(sentence);
        }
        drop(met);
        if is_first {
            let folder = self.folder.display();
            tracing::warn!(%folder, %problem, "the disk tier has a problem that costs loads; later ones are not logged");
        }
    }

    pub(super) fn sentence(&self, problem: &dyn Display) -> String {
        format!("the cache folder `{}` has a problem that costs loads: {problem}", self.folder.display())
    }

    pub(super) fn all(&self) -> Vec<String> {
        self.met.lock().clone()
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
