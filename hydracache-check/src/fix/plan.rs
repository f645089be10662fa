//! Computes the tags that the check owns as if the source had none, and brings the source closer to that.

use std::collections::{BTreeMap, BTreeSet};

use super::kept::Kept;
use super::mode::Mode;
use super::owned::{self, Owned};
use super::refusals::Refusals;
use super::rewrite::{self, Edits, Moved, Snapshot};
use super::{insertions, reads};
use crate::comparison::{self, Finding, Gap, Loss};
use crate::exceptions::Exceptions;
use crate::program::{Program, TagsOf};
use crate::source::{File, FileId, FunctionId};

pub(crate) struct Plan<'a> {
    program: &'a Program<'a>,
    pub(crate) mode: Mode,
    pub(crate) refusals: Refusals<'a>,
    owned: BTreeMap<FunctionId, Owned>,
    /// The tags that the queries ask for.
    computed: BTreeMap<FunctionId, BTreeSet<String>>,
    /// The owned tags that nothing needs.
    pub(crate) surplus: TagsOf,
    /// Why the computed tags are coarse. Only `explain` collects that.
    pub(crate) losses: Vec<Loss>,
    /// The functions whose attributes it has changed.
    pub(crate) changed: BTreeSet<FunctionId>,
    /// By the name of each changed file in the report.
    moved: BTreeMap<&'a str, Moved>,
}

impl<'a> Plan<'a> {
    /// `open` are the findings that the program has with its tags. `files` include those of `skip_path`.
    pub(crate) fn of(
        program: &'a Program<'a>,
        open: &[Finding],
        exceptions: &Exceptions,
        files: &[File],
        mode: Mode,
    ) -> Self {
        let owned = owned::of(program);
        let mut refusals = Refusals::new(program, exceptions);
        refusals.writable.extend(owned.keys());
        let mut plan = Self {
            program,
            mode,
            refusals,
            owned,
            computed: BTreeMap::new(),
            surplus: TagsOf::new(),
            losses: Vec::new(),
            changed: BTreeSet::new(),
            moved: BTreeMap::new(),
        };
        if plan.owned.is_empty() {
            plan.add(program, open.iter().collect());
            return plan;
        }

        let hidden: TagsOf = plan.owned.iter().map(|(&id, owned)| (id, owned.tags.clone())).collect();
        let bare = program.without(&hidden);
        let places: BTreeSet<_> =
            open.iter().flat_map(|finding| &finding.gaps).map(|gap| gap.place()).collect();
        let without_tags = exceptions.clone();
        let mut gaps = comparison::gaps(&bare, &without_tags);
        // The statements for which a function's own attribute closes a gap.
        let is_closed = |gap: &&Gap| program.has_attribute(gap.responsible) && !places.contains(&gap.place());
        let answered =
            gaps.iter().filter(is_closed).map(|gap| (gap.responsible, gap.write, gap.line)).collect();
        gaps.retain(|gap| places.contains(&gap.place()) || !is_covered_by_user(&bare, &hidden, gap));
        let findings = comparison::findings(&bare, &gaps);
        let refused = plan.add(&bare, findings.iter().collect());

        // Such a function keeps its tags as the user has accepted them, and only gets those that it lacks.
        plan.refusals.answered = answered;
        let left: BTreeSet<_> = refused.iter().map(|finding| finding.function).collect();
        let mut lacking = open.iter().collect::<Vec<_>>();
        lacking.retain(|finding| {
            left.contains(&finding.function) || !plan.computed.contains_key(&finding.function)
        });
        plan.add(program, lacking);
        // A wrong exception may be one that would keep tags.
        if exceptions.errors().is_empty() && plan.has_uncomputed_tag() {
            let mut kept = Kept::new(program, &hidden, files);
            kept.add_unseen(exceptions, &refused, |id| plan.computed.contains_key(&id));
            kept.add_covered_by_hand(&bare, &gaps, exceptions);
            kept.add_before_unknown_commit(&plan.computed);
            plan.add_surplus(&hidden, &kept);
        }
        // A tag may be surplus only because of an exception, which is needed once that tag is gone.
        if !plan.surplus.is_empty() {
            exceptions.add_needed(&without_tags);
        }
        plan
    }

    /// Returns the findings whose tags it has refused. `compared` is the program that they come from.
    fn add<'f>(&mut self, compared: &Program, findings: Vec<&'f Finding<'f>>) -> Vec<&'f Finding<'f>> {
        let mut refused = Vec::new();
        for finding in findings {
            if self.mode == Mode::Explain {
                self.losses.extend(comparison::losses(compared, &finding.gaps));
            }
            if self.refusals.of(finding).is_some() {
                refused.extend((!finding.written.is_empty()).then_some(finding));
                continue;
            }
            self.computed.entry(finding.function).or_default().extend(finding.written.tags.iter().cloned());
            for (&read, tags) in &finding.written.of_reads {
                self.computed.entry(read).or_default().extend(tags.iter().cloned());
            }
        }
        refused
    }

    pub(crate) fn is_computed(&self, id: FunctionId, tag: &str) -> bool {
        self.computed.get(&id).is_some_and(|tags| tags.contains(tag))
    }

    fn has_uncomputed_tag(&self) -> bool {
        self.owned.iter().any(|(&id, owned)| owned.tags.iter().any(|tag| !self.is_computed(id, tag)))
    }

    fn add_surplus(&mut self, owned: &TagsOf, kept: &Kept) {
        for (&id, tags) in owned {
            let mut surplus = tags.clone();
            surplus.retain(|tag| !self.is_computed(id, tag) && !kept.has(id, tag));
            if !surplus.is_empty() {
                self.surplus.insert(id, surplus);
            }
        }
    }

    /// The surplus that this mode removes from the function.
    pub(crate) fn removed(&self, id: FunctionId) -> Option<&Vec<String>> {
        self.surplus.get(&id).filter(|_| self.mode == Mode::Prune)
    }

    /// The tags that the function has once the missing ones are written.
    pub(crate) fn tags_of(&self, id: FunctionId) -> BTreeSet<&str> {
        let mut tags: BTreeSet<_> = match self.program.reads.get(&id) {
            Some(read) => read.declared_tags().flatten().collect(),
            None => {
                let write = self.program.attributes.writes.get(&id);
                write.iter().flat_map(|own| &own.tags).map(String::as_str).collect()
            }
        };
        tags.retain(|tag| self.removed(id).is_none_or(|removed| removed.iter().all(|own| own != tag)));
        tags.extend(self.computed.get(&id).into_iter().flatten().map(String::as_str));
        tags
    }

    /// Such as `src/main.rs:38`, with the line that the code has after the changes.
    pub(crate) fn place(&self, file: &str, line: usize) -> String {
        let above = self.moved.get(file).into_iter().flatten().filter(|(at, _)| *at <= line);
        format!("{file}:{}", line.saturating_add_signed(above.map(|(_, lines)| lines).sum()))
    }

    /// Adds the missing tags. `prune` also removes the surplus.
    pub(crate) fn apply(&mut self, snapshot: Snapshot) -> Result<(), String> {
        let mut of_files = BTreeMap::<FileId, Edits>::new();
        let pruned = self.surplus.keys().filter(|_| self.mode == Mode::Prune);
        for &id in self.computed.keys().chain(pruned).collect::<BTreeSet<_>>() {
            let edits = self.edits_of(id);
            if !edits.removals.is_empty() || !edits.insertions.is_empty() {
                self.changed.insert(id);
                let of_file = of_files.entry(self.program.source.functions[id].file).or_default();
                of_file.removals.extend(edits.removals);
                of_file.insertions.extend(edits.insertions);
            }
        }
        if !self.changed.is_empty() {
            rewrite::ensure_built_from_source(self.program)?;
            self.moved = snapshot.edit(self.program.source, &of_files)?;
        }
        Ok(())
    }

    fn edits_of(&self, id: FunctionId) -> Edits {
        let mut tags = self.computed.get(&id).cloned().unwrap_or_default();
        // All owned tags are written anew, so that they are wrapped as in a first run.
        let replaced = self.removed(id).zip(self.owned.get(&id));
        let mut removals = Vec::new();
        if let Some((removed, owned)) = replaced {
            tags.extend(owned.tags.iter().filter(|tag| !removed.contains(tag)).cloned());
            removals.clone_from(&owned.text);
        }
        if !self.program.reads.contains_key(&id) {
            let insertion = insertions::for_write(self.program, &self.refusals.places, id, &tags, &removals);
            return Edits { removals, insertions: Vec::from_iter(insertion) };
        }
        match self.program.cached_attribute(id) {
            Some(attribute) if replaced.is_some() => reads::replace(attribute, &tags),
            Some(attribute) => reads::add(attribute, &tags),
            None => Edits::default(),
        }
    }
}

/// Whether the write has a schema tag that is not owned, such as one with `when`. The user has chosen that
/// tag for the tags that the read really has.
fn is_covered_by_user(bare: &Program, owned: &TagsOf, gap: &Gap) -> bool {
    let mut tags = gap.invalidations(bare).flat_map(|write| &write.tags);
    !owned.contains_key(&gap.responsible) && tags.any(|tag| bare.schema_tags.parse(tag).is_some())
}
