//! [`Marks`]: what operators have done lately, which explains a change in the numbers.

use std::time::SystemTime;

use serde::Serialize;

use super::numbers::unix_millis;
use crate::base::sync::PlainMutex;

/// How many marks are kept.
const MARKS: usize = 5;

#[derive(Default)]
pub(super) struct Marks(PlainMutex<Vec<Mark>>);

#[derive(Debug, Clone, Serialize)]
pub(super) struct Mark {
    at: u64,
    text: String,
}

impl Marks {
    /// Records what an operator has done just now.
    pub(super) fn add(&self, text: String) {
        let mut marks = self.0.lock();
        if marks.len() == MARKS {
            marks.remove(0);
        }
        marks.push(Mark { at: unix_millis(SystemTime::now()), text });
    }

    pub(super) fn latest(&self) -> Vec<Mark> {
        self.0.lock().clone()
    }
}
