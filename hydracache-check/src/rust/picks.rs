//! Counts through all combinations of the choices in a string.

/// The branch that one evaluation takes at each choice.
#[derive(Default)]
pub(super) struct Picks {
    choices: Vec<Pick>,
    next: usize,
}

struct Pick {
    taken: usize,
    branches: usize,
}

impl Picks {
    pub(super) fn take(&mut self, branches: usize) -> usize {
        if self.next == self.choices.len() {
            self.choices.push(Pick { taken: 0, branches });
        }
        self.next += 1;
        self.choices[self.next - 1].taken
    }

    /// Returns `false` after the last combination.
    pub(super) fn advance(&mut self) -> bool {
        self.next = 0;
        while let Some(last) = self.choices.last_mut() {
            last.taken += 1;
            if last.taken < last.branches {
                return true;
            }
            self.choices.pop();
        }
        false
    }
}
