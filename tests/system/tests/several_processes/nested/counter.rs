//! A number that processes share. It is the length of a file, which changes atomically.

use std::fs::File;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};

pub(super) struct Counter(PathBuf);

impl Counter {
    pub(super) fn new(folder: &str, name: &str) -> Self {
        Self(Path::new(folder).join(name))
    }

    pub(super) fn get(&self) -> u64 {
        match self.0.metadata() {
            Err(error) if error.kind() == ErrorKind::NotFound => 0,
            file => file.unwrap().len(),
        }
    }

    pub(super) fn bump(&self) {
        File::options().create(true).append(true).open(&self.0).unwrap().write_all(b".").unwrap();
    }
}
