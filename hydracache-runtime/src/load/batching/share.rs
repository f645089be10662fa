//! Which rows of a merged query its runner takes.

use std::collections::HashSet;
use std::hash::Hash;

use foldhash::fast::RandomState;

use super::batcher::{Member, QueryFacts, keys_of};
use crate::load::bulk::spelling::{Spelling, find_respelled};
use crate::problem::ProblemKind;

/// Sees the key of each row once. It knows only the type of the keys, so many functions share it.
pub(super) struct RunnersShare<'a, K> {
    runner: &'a Member<K>,
    is_taken_over: bool,
    /// The keys that only members have asked for, and whose row was not seen yet.
    of_members: HashSet<&'a K, RandomState>,
    taken: Vec<&'a K>,
}

impl<'a, K: Eq + Hash> RunnersShare<'a, K> {
    pub(super) fn new(runner: &'a Member<K>, facts: &'a QueryFacts<K>) -> Self {
        let mut of_members: HashSet<_, _> = facts.members.iter().flat_map(|member| keys_of(member)).collect();
        for key in keys_of(runner) {
            of_members.remove(key);
        }
        Self { runner, is_taken_over: facts.is_taken_over, of_members, taken: Vec::new() }
    }

    /// The runner also gets the rows that nobody has asked for, as it would without a batch. After a handover
    /// these cannot be told from the rows of callers that have left, so it takes only its own.
    pub(super) fn takes(&mut self, key: &'a K) -> bool {
        let is_of_member = self.of_members.remove(key);
        let is_taken =
            if self.is_taken_over { keys_of(self.runner).any(|own| own == key) } else { !is_of_member };
        if is_taken {
            self.taken.push(key);
        }
        is_taken
    }

    /// Reports a row that a member has lost. The member cannot notice that, because it sees only its keys.
    pub(super) fn report_respelled(self) {
        let Some(claim) = &self.runner.claim else { return };
        if self.of_members.is_empty() {
            return;
        }
        let own: HashSet<&K, RandomState> = keys_of(self.runner).collect();
        let mut unasked =
            self.taken.into_iter().filter(|key| !own.contains(key)).map(Spelling::of).peekable();
        if unasked.peek().is_some()
            && let Some(why) =
                find_respelled(&mut self.of_members.into_iter().map(Spelling::of), &mut unasked)
        {
            claim.report_problem(ProblemKind::UnaskedKey, &why);
        }
    }
}
