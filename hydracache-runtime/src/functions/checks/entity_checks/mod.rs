//! Compares the reads and writes of each entity: does a write reach too little, or too much?
//!
//! | file | reports | when |
//! |---|---|---|
//! | `wide_writes.rs` | a write that ends every row | at the start |
//! | `any_row.rs` | a tag such as `usr:*` that does not do what it seems to | at the start |
//! | `unreached.rs` | a value that the write of a row misses | at the first values of a function, because only a load shows whether it reads other cached values |

mod any_row;
mod unreached;
mod wide_writes;

use std::sync::LazyLock;

use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::invalidator::Invalidator;
use crate::functions::descriptors::tag_template::TagTemplate;
use crate::functions::entity::{EntityDescriptor, EntityFacts};
use crate::functions::submitted;
use crate::problem::{Finding, ProblemKind, Problems, report};

/// The former path of these checks, which the log filters of users name.
const LOG_TARGET: &str = "hydracache_runtime::functions::tags";

/// An annotated write: all `#[invalidates]` and `#[cache_put]` attributes of one function.
#[derive(Clone, Copy)]
struct Write<'a>(&'a [&'static Invalidator]);

impl Write<'_> {
    /// The attribute that stands for the whole function in a message.
    fn first_attribute(self) -> &'static Invalidator {
        self.0[0]
    }

    fn tags(self) -> impl Iterator<Item = &'static str> {
        self.0.iter().flat_map(|attribute| attribute.tags()).copied()
    }

    /// The first of its tags that names one row of the entity.
    fn row_tag(self, entity: &EntityDescriptor) -> Option<&'static str> {
        self.tags().find(|tag| is_row_tag(tag, entity))
    }

    /// Whether the write names the function, or may name one of these tags.
    fn may_reach(self, site: &CallSite, tags: &[TagTemplate]) -> bool {
        let names_function = self.0.iter().any(|attribute| {
            attribute.targets().iter().any(|target| submitted::means(attribute, target, site))
        });
        names_function || self.may_name(tags)
    }

    /// Whether a tag of the write can be equal to one of these.
    fn may_name(self, tags: &[TagTemplate]) -> bool {
        self.tags().map(TagTemplate::new).any(|tag| tags.iter().any(|other| other.meets(&tag)))
    }
}

/// All annotated writes of the program.
fn writes() -> impl Iterator<Item = Write<'static>> + Clone {
    static ATTRIBUTES: LazyLock<Vec<&'static Invalidator>> = LazyLock::new(submitted::invalidators);
    // The attributes are sorted by source location, so those of one function follow each other.
    ATTRIBUTES
        .chunk_by(|one, next| one.module() == next.module() && one.function() == next.function())
        .map(Write)
}

/// Whether a template is the name of the entity and a placeholder, as in `user:{id}`.
fn is_row_tag(tag: &str, entity: &EntityDescriptor) -> bool {
    let id = tag.strip_prefix(entity.entity()).and_then(|rest| rest.strip_prefix(':'));
    id.is_some_and(|id| id.starts_with('{') && id.ends_with('}'))
}

impl EntityDescriptor {
    #[doc(hidden)]
    pub const fn new(facts: EntityFacts) -> Self {
        Self { facts, check_writes: check_all_writes, check_value: unreached::check }
    }
}

/// The checks at the start of the program.
pub(in crate::functions) fn check(problems: &Problems) {
    any_row::check_writes(problems);
    // Each descriptor points to `check_all_writes`, so that a program without entities does not link it.
    if let Some(any) = inventory::iter::<EntityDescriptor>.into_iter().next() {
        (any.check_writes)(problems);
    }
}

/// The checks at the start that only a program with derived entities needs.
fn check_all_writes(problems: &Problems) {
    for entity in submitted::entities() {
        for write in writes() {
            if let Some(finding) = wide_writes::ends_every_row(write, entity) {
                report(problems, ProblemKind::WideWrite, write.first_attribute().function(), &finding);
            }
        }
    }
    any_row::check_reads(problems);
}

fn report(problems: &Problems, kind: ProblemKind, subject: &str, finding: &Finding) {
    report!(target: LOG_TARGET, problems, kind, subject, finding = finding);
}
