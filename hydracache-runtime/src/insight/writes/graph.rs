//! The graph of writes and reads: which `#[invalidates]` concerns which cached functions. Known before the
//! first call.

use serde::Serialize;

use super::authors::{name_of, scope_name};
use crate::functions::descriptors::invalidator::Invalidator;
use crate::functions::entity::EntityDescriptor;
use crate::functions::loaders::loader::loaders;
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

impl Insight {
    /// All connections between writes and reads.
    pub fn graph(&self) -> Vec<Edge> {
        let sites = self.rows.iter().filter_map(|subject| subject.site());
        let reads: Vec<_> = sites.map(|site| (site, site.carried_tags())).collect();
        let mut edges = Vec::new();
        for writer in submitted::invalidators() {
            for (site, tags) in &reads {
                edges.extend(writer.links(site, tags).iter().map(|link| Edge {
                    write: name_of(writer),
                    read: site.name(),
                    through: link.through,
                    scope: scope_name(link.scope),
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
