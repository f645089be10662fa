//! Decides which fixes the fix mode leaves to the user.

use std::collections::{BTreeMap, BTreeSet};

use super::places::{Places, Unwritable};
use crate::comparison::{Finding, Obstacle};
use crate::exceptions::{Allowed, Exceptions};
use crate::model::effects::{Doubt, Use};
use crate::program::Program;
use crate::source::FunctionId;
use crate::source::options::options;

/// Why the fix mode leaves a finding to the user.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Refusal {
    Obstacle(Obstacle),
    /// One of its reads, or the write if there is none.
    Unwritable(Option<FunctionId>, Unwritable),
    Counter,
    /// This read calls the write while it loads, so the attribute may invalidate each of its loads.
    InLoader(FunctionId),
    /// A read would get its first tag, and it or a cached caller depends on the clock.
    Clock,
    /// The write would get its first attribute, and waits for other work after its commit.
    WaitsAfterCommit,
    /// The write would get its first attribute, which would look complete although a table is unknown.
    UnknownArgument,
    /// Each of its reads has tags by hand.
    TagsByHand,
}

pub(crate) struct Refusals<'a> {
    program: &'a Program<'a>,
    pub(crate) places: Places<'a>,
    /// The reads that depend on the clock, if neither their `ttl` nor an exception deals with that.
    pub(crate) clocks: BTreeMap<FunctionId, &'a str>,
    /// The functions that have owned tags, which shows that the fix mode can change them.
    pub(super) writable: BTreeSet<FunctionId>,
    /// Each statement that a function's attribute covers for some read: the function, the write and the line.
    pub(super) answered: BTreeSet<(FunctionId, FunctionId, usize)>,
}

impl<'a> Refusals<'a> {
    pub(super) fn new(program: &'a Program<'a>, exceptions: &Exceptions) -> Self {
        let mut clocks = BTreeMap::new();
        for &id in program.reads.keys() {
            if let Some(clock) = clock_of(program, id)
                && !exceptions.allows(&Allowed::Clock(id))
                && !exceptions.allows(&Allowed::Read(id))
            {
                clocks.insert(id, clock);
            }
        }
        Self {
            program,
            places: Places::of(program),
            clocks,
            writable: BTreeSet::new(),
            answered: BTreeSet::new(),
        }
    }

    pub(crate) fn of(&self, finding: &Finding) -> Option<Refusal> {
        // It comes first, because the other refusals print tags to paste.
        if !self.clocks_of(finding).is_empty() {
            return Some(Refusal::Clock);
        }
        match finding.obstacle {
            Some(Obstacle::PossibleTask | Obstacle::MayNotRun | Obstacle::Layer)
                if self.is_answered(finding) => {}
            Some(obstacle) => return Some(Refusal::Obstacle(obstacle)),
            None => {}
        }
        if let Some(read) = self.own_loader(finding).filter(|_| !self.is_answered(finding)) {
            return Some(Refusal::InLoader(read));
        }
        if finding.written.is_empty() {
            return Some(if finding.is_counter() { Refusal::Counter } else { Refusal::TagsByHand });
        }
        self.unwritable(finding).or_else(|| self.question(finding))
    }

    /// A read that calls the function, and depends on a table that the function changes.
    fn own_loader(&self, finding: &Finding) -> Option<FunctionId> {
        let reads = &self.program.reads;
        let is_changed = |used: &&Use| finding.gaps.iter().any(|gap| gap.concern.change.table == used.table);
        let depends = |id: &FunctionId| reads[id].uses.iter().chain(&reads[id].possible_uses).any(is_changed);
        let mut callers = reads.iter().filter(|(_, read)| read.body.contains(&finding.function));
        callers.find(|(_, read)| read.follows.iter().any(depends)).map(|(&id, _)| id)
    }

    /// Whether the user has pasted the attribute for each statement that raises the question.
    fn is_answered(&self, finding: &Finding) -> bool {
        let mut asked =
            finding.gaps.iter().filter(|gap| gap.obstacle.is_some() || finding.obstacle.is_none());
        asked.all(|gap| self.answered.contains(&(finding.function, gap.write, gap.line)))
    }

    fn unwritable(&self, finding: &Finding) -> Option<Refusal> {
        let write = finding.function;
        if !self.writable.contains(&write)
            && let Some(why) = self.places.why_no_attribute(write)
        {
            return Some(Refusal::Unwritable(None, why));
        }
        let mut reads = finding.written.of_reads.keys().filter(|read| !self.writable.contains(read));
        reads.find_map(|&read| Some(Refusal::Unwritable(Some(read), self.places.why_no_tags(read)?)))
    }

    /// The reads that depend on the clock, and that the finding would give a first tag to follow.
    pub(crate) fn clocks_of(&self, finding: &Finding) -> Vec<FunctionId> {
        let reads = &self.program.reads;
        let untagged = finding.written.of_reads.keys().filter(|read| reads[read].links.tags().is_empty());
        let follows_one =
            |outer: &FunctionId| untagged.clone().any(|read| reads[outer].follows.contains(read));
        self.clocks.keys().copied().filter(follows_one).collect()
    }

    fn question(&self, finding: &Finding) -> Option<Refusal> {
        let write = finding.function;
        let mut doubts = self.program.effects[write].doubts();
        // The new tag would be exact, and cost the hits that `within` is there to keep.
        let adds_to_lagging =
            finding.written.changes_write() && self.program.source.functions[write].has_lagging_targets();
        if finding.is_counter() && (adds_to_lagging || !self.is_answered(finding)) {
            Some(Refusal::Counter)
        } else if self.program.has_attribute(write) {
            None
        } else if doubts.any(|doubt| matches!(doubt, Doubt::UnknownArgument { .. })) {
            Some(Refusal::UnknownArgument)
        } else {
            self.program.wait_after_commit(write).map(|_| Refusal::WaitsAfterCommit)
        }
    }
}

/// The clock that the read's entry does not end with.
fn clock_of<'a>(program: &Program<'a>, id: FunctionId) -> Option<&'a str> {
    let read = &program.reads[&id];
    let ttl = |id: FunctionId| program.reads[&program.owner_of_entries(id)].site.ttl();
    let has_closure = |id: FunctionId| {
        ttl(id).is_some_and(|ttl| ttl.trim_start_matches("move").trim_start().starts_with('|'))
    };
    if has_closure(id) || (!program.has_query(id) && read.possible_uses.is_empty()) {
        return None;
    }
    let of_inner =
        read.follows.iter().filter(|&&inner| has_closure(inner)).find_map(|inner| program.reads[inner].clock);
    let inherits = || {
        let all = program.cached_attribute(id).map_or_default(options);
        !all.iter().any(|option| option.iter().map(ToString::to_string).eq(["inherit_ttl", "=", "false"]))
    };
    read.clock.or(of_inner.filter(|_| !inherits()))
}
