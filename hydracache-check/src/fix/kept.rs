//! Decides which owned tags stay although no comparison needs them, because something unseen may.
//!
//! `prune` keeps:
//!
//! - an `#[invalidates]` with a target or an option, and a read that also has tags by hand;
//! - all attributes of a function with `within`;
//! - an attribute that answers a question. It answers only for the statements that it covers;
//! - the tags of a function without a known query, with anything that is not understood or not followed, with
//!   a write that the fix mode leaves to the user, or under `allow_read`, `allow_write`, `allow_pair` or
//!   `allow_table`;
//! - a tag beside an invalidation by hand of the same read, which may be for another row or branch;
//! - a caller's tags, if it ends by awaiting or calling a function that may commit under an unknown name;
//! - a tag that another string in the source may name, and the other side of each kept tag.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use crate::comparison::{self, Finding, Gap};
use crate::exceptions::{Allowed, Exceptions};
use crate::model::completion::Step;
use crate::program::{Program, TagsOf};
use crate::source::{File, FunctionId, reachable, read_text};

pub(super) struct Kept<'a> {
    program: &'a Program<'a>,
    owned: &'a TagsOf,
    /// The functions that keep all their tags.
    functions: BTreeSet<FunctionId>,
    /// The names of their tags, each with whether a read has it.
    names: HashSet<(bool, &'a str)>,
    tables: BTreeSet<&'a str>,
    /// Those of [`spellings`] that a string outside the owned tags begins with.
    mentioned: HashSet<&'a str>,
}

impl<'a> Kept<'a> {
    pub(super) fn new(program: &'a Program<'a>, owned: &'a TagsOf, files: &[File]) -> Self {
        Self {
            program,
            owned,
            functions: BTreeSet::new(),
            names: HashSet::new(),
            tables: BTreeSet::new(),
            mentioned: mentioned(program, owned, files),
        }
    }

    /// Keeps the functions whose queries were not all compared. `refused` are the findings of the source
    /// without its tags that the fix mode leaves to the user.
    pub(super) fn add_unseen(
        &mut self,
        exceptions: &'a Exceptions,
        refused: &[&Finding],
        computed: impl Fn(FunctionId) -> bool,
    ) {
        let program = self.program;
        self.add_functions(self.owned.keys().copied().filter(|&id| is_unseen(program, id)));
        let mut writes = Vec::new();
        for exception in exceptions.all() {
            match exception {
                Allowed::Read(read) => self.add_functions([*read]),
                Allowed::Table(table) => drop(self.tables.insert(&**table)),
                Allowed::Write(write) | Allowed::Pair { write, .. } => writes.push(*write),
                Allowed::Column { .. } | Allowed::Clock(_) | Allowed::Trigger(_) | Allowed::NoSchema => {}
            }
        }
        // An exception also hides the writes of callees that nothing else calls.
        let mut callees = reachable(writes.clone(), |id| program.effects[id].callees.clone());
        callees.retain(|&id| !computed(id));
        // Any caller may have the attribute for a write that the fix mode leaves to the user.
        writes.extend(refused.iter().flat_map(|finding| &finding.gaps).map(|gap| gap.write));
        writes.extend((0..program.effects.len()).filter(|&id| is_unclear(program, id)));
        let callers = reachable(writes, |id| program.graph.callers[id].clone());
        self.add_functions(callers.union(&callees).copied().filter(|id| !program.reads.contains_key(id)));
    }

    /// Keeps a read whose tag is on a write that also invalidates it by hand. The check accepts such an
    /// invalidation without a proof, so it may be in one branch only, or for another row.
    pub(super) fn add_covered_by_hand(&mut self, bare: &Program, gaps: &[Gap], exceptions: &Exceptions) {
        if bare.attributes.writes.is_empty() {
            return;
        }
        let (program, owned) = (self.program, self.owned);
        let open: BTreeSet<_> = gaps.iter().map(Gap::place).collect();
        let all = comparison::gaps(&program.without_invalidations(owned), &exceptions.clone());
        let names = |id: FunctionId| owned.get(&id).into_iter().flatten().map(|tag| name_of(tag));
        for gap in all.iter().filter(|gap| !open.contains(&gap.place())) {
            let read = gap.concern.owner;
            let callers = reachable([gap.responsible], |id| program.graph.callers[id].clone());
            let related = reachable(callers, |id| program.effects[id].callees.clone());
            let writes = related.into_iter().filter(|id| !program.reads.contains_key(id));
            if writes.flat_map(names).any(|name| names(read).any(|own| own == name)) {
                self.add_functions([read]);
            }
        }
    }

    /// Keeps a caller with a tag for its callee's write, if its last call may be a commit that the check does
    /// not know. The user may have moved the attribute there.
    pub(super) fn add_before_unknown_commit(&mut self, computed: &BTreeMap<FunctionId, BTreeSet<String>>) {
        let program = self.program;
        let steps = |id: FunctionId| &program.effects[id].completion.steps;
        let uncommitted = |id: FunctionId| {
            let commits = |id: &FunctionId| steps(*id).iter().any(|step| matches!(step, Step::Commit));
            program.effects[id].callees.iter().copied().filter(move |id| !commits(id))
        };
        let tags_of = |functions: &BTreeSet<FunctionId>| -> Vec<&String> {
            let writes = functions.iter().filter(|id| program.graph.writing.contains(id));
            writes.filter_map(|id| computed.get(id)).flatten().collect()
        };
        let table = |tag: &str| program.schema_tags.table_of(tag);
        for (&id, tags) in self.owned.iter().filter(|(id, _)| !program.reads.contains_key(id)) {
            let mut last = match steps(id).last() {
                Some(Step::Wait(_)) => BTreeSet::new(),
                Some(Step::Call { callees, .. }) => reachable(callees.clone(), uncommitted),
                Some(Step::Begin | Step::Commit | Step::Query { .. }) | None => continue,
            };
            last.insert(id);
            let of_earlier = tags_of(&(&reachable(uncommitted(id), uncommitted) - &last));
            let of_last = tags_of(&last);
            // After a rename, or beside a finer tag, only the table is the same.
            let is_moved = |tag: &String| {
                if of_last.iter().any(|other| table(other) == table(tag)) {
                    !of_last.contains(&tag) && of_earlier.iter().any(|other| name_of(other) == name_of(tag))
                } else {
                    of_earlier.iter().any(|other| table(other) == table(tag))
                }
            };
            if tags.iter().any(is_moved) {
                self.add_functions([id]);
            }
        }
    }

    fn add_functions(&mut self, functions: impl IntoIterator<Item = FunctionId>) {
        for id in functions {
            self.functions.insert(id);
            let is_read = self.program.reads.contains_key(&id);
            self.names.extend(self.owned.get(&id).into_iter().flatten().map(|tag| (is_read, name_of(tag))));
        }
    }

    pub(super) fn has(&self, function: FunctionId, tag: &str) -> bool {
        let is_read = self.program.reads.contains_key(&function);
        self.functions.contains(&function)
            || self.names.contains(&(!is_read, name_of(tag)))
            || self.program.schema_tags.table_of(tag).is_some_and(|table| self.tables.contains(table))
            || spellings(tag).any(|spelling| self.mentioned.contains(spelling))
    }
}

/// It reads the text, which also has the code for other platforms and the programs that `skip_path` excludes.
fn mentioned<'a>(program: &Program, owned: &'a TagsOf, files: &[File]) -> HashSet<&'a str> {
    let mut counts: HashMap<_, _> =
        owned.values().flatten().flat_map(|tag| spellings(tag)).map(|own| (own, 0)).collect();
    let mut count = |string: &str, step: isize| {
        if let Some(count) = counts.get_mut(name_of(string)) {
            *count += step;
        }
    };
    owned.values().flatten().for_each(|tag| count(tag, -1));
    program.attributes.tags_elsewhere.iter().for_each(|tag| count(tag, 1));
    let paths: BTreeSet<_> = files.iter().chain(&program.source.files).map(|file| &file.path).collect();
    for text in paths.into_iter().filter_map(|path| read_text(path).ok()) {
        for string in text.split('"') {
            let after_hole = string.strip_prefix('{').and_then(|rest| rest.split_once('}'));
            count(after_hole.map_or(string, |(_, rest)| rest), 1);
        }
    }
    counts.into_iter().filter(|(_, count)| *count > 0).map(|(spelling, _)| spelling).collect()
}

/// The tag up to its id: `posts.id:` for `posts.id:{id}`.
fn name_of(tag: &str) -> &str {
    tag.split_inclusive(':').next().unwrap_or(tag)
}

/// How a string may begin that gives this tag. Code may add the id, as `Tag::entity` does, or the table, as
/// in `{table}.rows`.
fn spellings(tag: &str) -> impl Iterator<Item = &str> {
    let names = [name_of(tag), name_of(tag).trim_end_matches(':')].into_iter();
    names.flat_map(|name| [name, &name[name.find('.').unwrap_or(0)..]])
}

/// Whether its tags may be all that tells of a query, as of one in another crate.
fn is_unseen(program: &Program, id: FunctionId) -> bool {
    let Some(read) = program.reads.get(&id) else { return !program.graph.writing.contains(&id) };
    !program.has_query(id) || read.body.iter().any(|&id| is_unclear(program, id))
}

/// Whether it has anything that the check has not followed or not understood.
fn is_unclear(program: &Program, id: FunctionId) -> bool {
    let effects = &program.effects[id];
    effects.doubts().next().is_some()
        || effects.signs.may_read_more
        || !effects.possible_callees.is_disjoint(&program.graph.querying)
}
