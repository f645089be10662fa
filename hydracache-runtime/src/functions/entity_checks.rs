//! Compares the reads and writes of each entity at the start: does a write reach too little, or too much?

use super::call_site::CallSite;
use super::entity::{EntityDescriptor, EntityFacts};
use super::invalidator::Invalidator;
use super::submitted;
use super::tag_template::TagTemplate;
use crate::problem::{ProblemKind, Problems, report};

/// The attributes of one function.
#[derive(Clone, Copy)]
struct Write<'a>(&'a [&'static Invalidator]);

impl Write<'_> {
    fn tags(self) -> impl Iterator<Item = &'static str> {
        self.0.iter().flat_map(|attribute| attribute.tags()).copied()
    }

    fn row_tag(self, entity: &EntityDescriptor) -> Option<&'static str> {
        self.tags().find(|tag| is_row_tag(tag, entity))
    }

    fn may_reach(self, site: &CallSite) -> bool {
        let carried = site.carried_tags();
        let names_it = |one: &&Invalidator| one.targets().iter().any(|it| submitted::means(one, it, site));
        self.0.iter().any(names_it)
            || self.tags().map(TagTemplate::new).any(|tag| carried.iter().any(|own| own.meets(&tag)))
    }
}

impl EntityDescriptor {
    #[doc(hidden)]
    pub const fn new(facts: EntityFacts) -> Self {
        Self { facts, check_all }
    }
}

pub(super) fn check(problems: &Problems) {
    if let Some(any) = inventory::iter::<EntityDescriptor>.into_iter().next() {
        (any.check_all)(problems);
    }
}

fn check_all(problems: &Problems) {
    let attributes = submitted::invalidators();
    let function = |one: &Invalidator| (one.module(), one.function());
    let writes: Vec<_> =
        attributes.chunk_by(|one, next| function(one) == function(next)).map(Write).collect();
    let report = |kind, subject, message: Option<String>| {
        if let Some(message) = &message {
            report!(target: "hydracache_runtime::functions::tags", problems, kind, subject, message = message);
        }
    };
    for entity in submitted::entities() {
        let path = format!("{}::{}", entity.module(), entity.type_name());
        for site in submitted::functions() {
            if hides(site, &path) {
                report(
                    ProblemKind::HiddenEntity,
                    site.name(),
                    missed_by_a_write(site, entity, &path, &writes),
                );
            } else {
                report(ProblemKind::UnreachedSummary, site.name(), missed_by_all(site, entity, &writes));
            }
        }
        for write in &writes {
            report(ProblemKind::WideWrite, write.0[0].function(), ends_every_row(*write, entity));
        }
    }
}

fn is_row_tag(tag: &str, entity: &EntityDescriptor) -> bool {
    let id = tag.strip_prefix(entity.entity()).and_then(|rest| rest.strip_prefix(':'));
    id.is_some_and(|id| id.starts_with('{') && id.ends_with('}'))
}

/// Whether the value has this type inside one that the attribute cannot read.
fn hides(site: &CallSite, path: &str) -> bool {
    let mut parts = site.value_type().unwrap_or_default().split(|it: char| "<>()[],; &".contains(it));
    site.entity().is_none() && parts.any(|part| part == path)
}

/// A function with tags of its own is right as long as each write of a row also names one of them.
fn missed_by_a_write(
    site: &CallSite,
    entity: &EntityDescriptor,
    path: &str,
    writes: &[Write<'_>],
) -> Option<String> {
    let hidden =
        format!("{site} returns `{path}` inside another type, so its entries lack the tags of that entity");
    match writes.iter().find(|write| write.row_tag(entity).is_some() && !write.may_reach(site)) {
        Some(write) => Some(format!("{hidden}, and {} does not reach them", write.0[0])),
        None => site.tag_templates().is_empty().then_some(hidden),
    }
}

/// Describes a function such as a count, which has the tag of the collection although the writes name only
/// rows.
fn missed_by_all(site: &CallSite, entity: &EntityDescriptor, writes: &[Write<'_>]) -> Option<String> {
    let collection = entity.collection().filter(|all| site.tag_templates().contains(all))?;
    let (write, row) = writes.iter().find_map(|write| Some((write.0[0], write.row_tag(entity)?)))?;
    let is_reached = site.entity().is_some_and(|own| own.name == entity.entity())
        || writes.iter().any(|write| write.may_reach(site));
    (!is_reached).then(|| {
        format!(
            "{site} has the tag `{collection}`, but returns no `{}`. So `{row}` does not reach it, and {write} lacks `all({})`",
            entity.type_name(),
            site.function(),
        )
    })
}

/// What a function needs from a write that names a row, but no longer the collection.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Need {
    /// It lacks the tag of the collection, or is a list that the tag of any row ends.
    Nothing,
    /// It returns the row that its tag names.
    OwnRow,
    /// Its tags are computed, or it returns one row that may be, for example, the newest.
    Unknown,
    /// Only the collection ends it after the write of another row: a count, or a list with a narrower tag.
    Invalidation,
}

fn need_of(site: &CallSite, entity: &EntityDescriptor, collection: &str) -> Need {
    let stated = || site.tag_templates().iter().chain(site.module_tags());
    match site.entity().filter(|own| own.name == entity.entity()) {
        Some(own) if own.is_list && stated().all(|tag| *tag == collection) => Need::Nothing,
        Some(own) if own.is_list || stated().any(|tag| *tag == collection) => Need::Invalidation,
        Some(_) if stated().any(|tag| is_row_tag(tag, entity)) => Need::OwnRow,
        Some(_) => Need::Unknown,
        None => {
            let (carried, collection) = (site.carried_tags(), TagTemplate::exact(collection));
            if carried.iter().any(|tag| !tag.is_unknown() && tag.meets(&collection)) {
                Need::Invalidation
            } else if carried.iter().any(TagTemplate::is_unknown) {
                Need::Unknown
            } else {
                Need::Nothing
            }
        }
    }
}

/// Describes a write that names a row and its collection, with a fix that keeps its other invalidations.
fn ends_every_row(write: Write<'_>, entity: &EntityDescriptor) -> Option<String> {
    let row = write.row_tag(entity)?;
    let collection = entity.collection().filter(|all| write.tags().any(|tag| tag == *all))?;
    let functions = || submitted::functions().iter().filter(|site| !site.shares_entries());
    // Without a function for single rows, the write ends nothing in vain.
    functions().find(|site| {
        site.entity().is_some_and(|own| own.name == entity.entity())
            && matches!(need_of(site, entity, collection), Need::OwnRow | Need::Unknown)
    })?;
    let advice = |need, start: &str| {
        let sites = functions().filter(|site| need_of(site, entity, collection) == need);
        let targets: Vec<_> = sites.map(|site| format!("`all({})`", site.function())).collect();
        if targets.is_empty() { String::new() } else { format!("{start} {}", targets.join(", ")) }
    };
    Some(format!(
        "{} invalidates `{collection}` beside `{row}`; if it changes only that row, remove `{collection}`{}{}. If code \
         without attributes or another program caches a count under `{collection}`, give that a new tag, and invalidate it too",
        write.0[0],
        advice(Need::Invalidation, " and add"),
        advice(Need::Unknown, ". Add each of these whose value another row can change:"),
    ))
}
