//! Counts through all combinations of the choices in a string.

use std::ops::Range;

/// The branch that one evaluation takes at each choice.
#[derive(Default)]
pub(super) struct Picks {
    /// The remaining branches of each choice, starting with the current one.
    choices: Vec<Range<usize>>,
    next: usize,
}

impl Picks {
    pub(super) fn take(&mut self, branches: usize) -> usize {
        if self.next == self.choices.len() {
            self.choices.push(0..branches);
        }
        self.next += 1;
        self.choices[self.next - 1].start
    }

    /// Returns `false` after the last combination.
    pub(super) fn advance(&mut self) -> bool {
        self.next = 0;
        while let Some(last) = self.choices.last_mut() {
            last.start += 1;
            if last.start < last.end {
                return true;
            }
            self.choices.pop();
        }
        false
    }
}
