//! The graph of writes and reads: which `#[invalidates]` concerns which cached functions. Known before the
//! first call.

use serde::Serialize;

use super::authors::name_of;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::invalidator::Invalidator;
use crate::functions::descriptors::tag_template::TagTemplate;
use crate::functions::entity::EntityDescriptor;
use crate::functions::registry::loader::loaders;
use crate::functions::submitted;
use crate::insight::Insight;

/// A write that invalidates or stores results of a cached function.
#[derive(Debug, Serialize)]
pub struct Edge {
    write: String,
    read: &'static str,
    /// The tag or the entry that connects them, as it is written in the attribute of the write.
    through: &'static str,
    scope: &'static str,
    file: &'static str,
    line: u32,
}

#[derive(Debug, Serialize)]
pub struct InvalidatorReport {
    function: String,
    puts: bool,
    targets: &'static [&'static str],
    tags: &'static [&'static str],
    at: &'static str,
    file: &'static str,
    line: u32,
}

#[derive(Debug, Serialize)]
pub struct EntityReport {
    entity: &'static str,
    collection: Option<&'static str>,
    tags: &'static [&'static str],
    file: &'static str,
    line: u32,
}

#[derive(Debug, Serialize)]
pub struct LoaderReport {
    name: &'static str,
    version: u32,
}

/// How an attribute names the entries of a function.
#[derive(Clone, Copy)]
pub(super) struct Link {
    pub(super) through: &'static str,
    pub(super) scope: &'static str,
}

impl Insight {
    /// All connections between writes and reads.
    pub fn graph(&self) -> Vec<Edge> {
        let mut edges = Vec::new();
        for writer in submitted::invalidators() {
            for site in self.subjects.iter().filter_map(|subject| subject.site()) {
                edges.extend(links(writer, site).map(|Link { through, scope }| Edge {
                    write: name_of(writer),
                    read: site.name(),
                    through,
                    scope,
                    file: writer.file(),
                    line: writer.line(),
                }));
            }
        }
        edges
    }

    /// All `#[invalidates]` and `#[cache_put]` attributes.
    pub fn invalidators(&self) -> Vec<InvalidatorReport> {
        let report = |writer: &'static Invalidator| InvalidatorReport {
            function: name_of(writer),
            puts: writer.puts(),
            targets: writer.targets(),
            tags: writer.tags(),
            at: writer.at(),
            file: writer.file(),
            line: writer.line(),
        };
        submitted::invalidators().into_iter().map(report).collect()
    }

    /// All types with `#[derive(HydraCacheEntity)]`.
    pub fn entities(&self) -> Vec<EntityReport> {
        let report = |entity: &'static EntityDescriptor| EntityReport {
            entity: entity.entity(),
            collection: entity.collection(),
            tags: entity.tags(),
            file: entity.file(),
            line: entity.line(),
        };
        submitted::entities().into_iter().map(report).collect()
    }

    /// All functions that can be called by their name.
    pub fn loaders(&self) -> Vec<LoaderReport> {
        loaders()
            .iter()
            .map(|loader| LoaderReport { name: loader.name(), version: loader.version() })
            .collect()
    }
}

/// How the attribute of a write names entries of a function.
pub(super) fn links(writer: &'static Invalidator, site: &'static CallSite) -> impl Iterator<Item = Link> {
    let targets = writer.targets().iter().filter(move |target| submitted::means(writer, target, site));
    let targets = targets.map(|target| {
        let scope = if target.starts_with("all(") { "function" } else { "key" };
        Link { through: target, scope }
    });
    // An unknown tag could be any tag, so it would link every write to every function.
    let carried: Vec<_> = site.carried_tags().into_iter().filter(|tag| !tag.is_unknown()).collect();
    let tags = writer.tags().iter().filter(move |tag| {
        let tag = TagTemplate::new(tag);
        !tag.is_unknown() && carried.iter().any(|carried| carried.meets(&tag))
    });
    targets.chain(tags.map(|tag| Link { through: tag, scope: "tag" }))
}
