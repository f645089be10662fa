//! [`Problems`]: the bounded list of one owner.

use std::fmt::Display;

use super::case::Problem;
use super::finding::{Finding, finding};
use super::kinds::ProblemKind;
use crate::base::sync::PlainMutex;

/// Each kind has its own limit, so that a frequent problem cannot crowd out a worse one.
const MOST_OF_A_KIND: usize = 32;

/// The problems of a function, a cache, a folder, a runtime or the process.
#[derive(Debug, Default)]
pub struct Problems(PlainMutex<Vec<Problem>>);

impl Problems {
    pub(super) const fn new() -> Self {
        Self(PlainMutex::new(Vec::new()))
    }

    /// Remembers the first case of a kind for each subject, and returns it for the log. Later cases are not
    /// formatted.
    #[cold]
    pub fn add(&self, kind: ProblemKind, subject: &str, why: &dyn Display) -> Option<Problem> {
        self.insert(kind, &|known| known.subject == subject, &|| {
            Problem::new(kind, subject, finding!("{why}"))
        })
    }

    /// Remembers each different finding, also several for one subject. Returns a new one for the log.
    #[cold]
    pub fn add_finding(&self, kind: ProblemKind, subject: &str, finding: &Finding) -> Option<Problem> {
        let new = Problem::new(kind, subject, finding.clone());
        self.insert(kind, &|known| *known == new, &|| new.clone())
    }

    /// Adds the problem that `new` makes, and returns it. Returns `None` without calling `new` if the list
    /// has the same problem, or has no room for another one of the kind.
    fn insert(
        &self,
        kind: ProblemKind,
        is_same: &dyn Fn(&Problem) -> bool,
        new: &dyn Fn() -> Problem,
    ) -> Option<Problem> {
        // One lock covers the search and the push, so that only one of two threads logs a problem.
        let mut all = self.0.lock();
        let of_kind = all.iter().filter(|known| known.kind == kind);
        let is_known = of_kind.clone().any(is_same);
        if is_known || of_kind.count() == MOST_OF_A_KIND {
            return None;
        }
        all.push(new());
        all.last().cloned()
    }

    /// Forgets a problem whose detector has seen the cure.
    pub fn remove(&self, kind: ProblemKind, subject: &str) {
        self.0.lock().retain(|known| known.kind != kind || known.subject != subject);
    }

    pub(super) fn remove_kind(&self, kind: ProblemKind) {
        self.0.lock().retain(|known| known.kind != kind);
    }

    /// Forgets one finding, and keeps the others of its subject.
    pub(crate) fn remove_finding(&self, kind: ProblemKind, subject: &str, finding: Finding) {
        let withdrawn = Problem::new(kind, subject, finding);
        self.0.lock().retain(|known| *known != withdrawn);
    }

    pub(crate) fn all(&self) -> Vec<Problem> {
        self.0.lock().clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frequent_kind_leaves_room_for_others() {
        let list = Problems::new();
        let added = (0..1000).filter_map(|at| list.add(ProblemKind::NotStored, &at.to_string(), &"large"));
        assert_eq!(added.count(), MOST_OF_A_KIND);
        assert!(list.add(ProblemKind::TwoSpellings, "user", &"first").is_some());
        assert!(list.add(ProblemKind::TwoSpellings, "user", &"second").is_none());
    }
}
