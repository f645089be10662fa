//! Chooses the advice for a gap whose read has tags by hand.
//!
//! A fix must make the value fresh, and not only silence the check. So it has an id only if the query shows
//! which column holds that id, or else states what it assumes. A coarse fix needs no id, and always works.

mod exact;

use hydracache_runtime::check_support::Row;
use syn::{Item, Visibility};

pub(crate) use self::exact::UNKNOWN_ID;
use super::Gap;
use crate::program::{Program, Read};
use crate::source::{Function, FunctionId, Source};

pub(crate) enum Fix {
    /// Tags for the write, such as `books_of:{author}` or `books_of:{<the row's author_id>}`.
    Exact(Vec<String>),
    /// The read's own tag, for a write that has an argument with the name of its placeholder.
    Namesake { tag: String, argument: String },
    /// A tag without an id for the write.
    SharedTag(String),
    /// A tag such as `team:*` for the read, because the write invalidates the rows of this entity.
    AnyRow { read: FunctionId, entity: String },
    /// `all(path)` for the write.
    AllEntries { path: String },
    /// A new tag for the read and the write.
    NewTag { read: FunctionId, tag: String },
}

/// The exact fix if there is one, and a coarse one.
pub(crate) fn fixes(program: &Program, gap: &Gap) -> (Option<Fix>, Fix) {
    let id = gap.concern.owner;
    let read = &program.reads[&id];
    let choice = Choice {
        program,
        gap,
        id,
        read,
        tags: read.declared_tags().flatten().collect(),
        table: &gap.concern.change.table,
        row: gap.concern.row_for(read),
    };
    let coarse = choice.coarse();
    let finer = match (choice.exact(), &coarse) {
        (Some(tags), _) => Some(Fix::Exact(tags)),
        // These would undo the read's tags.
        (None, Fix::AllEntries { .. } | Fix::NewTag { .. }) => choice.namesake(),
        (None, _) => None,
    };
    (finer, coarse)
}

struct Choice<'a> {
    program: &'a Program<'a>,
    gap: &'a Gap<'a>,
    /// The function that owns the stale entries.
    id: FunctionId,
    read: &'a Read<'a>,
    tags: Vec<&'a str>,
    table: &'a str,
    row: Row,
}

impl Choice<'_> {
    /// The table's entity, if the read returns the rows that it uses. A second use may be a join with other
    /// rows of the same table.
    fn contained_entity(&self) -> Option<&'static str> {
        let uses = self.read.uses.iter().filter(|used| used.table == self.table).count();
        if uses > 1 || (self.row != Row::Contained && !self.read.links.is_list()) {
            return None;
        }
        let with_id = self.program.attributes.entities.iter().filter(|entity| entity.id_field().is_some());
        with_id
            .map(|entity| entity.entity())
            .find(|name| self.is_name_of_table(name) && self.read.links.contains_rows_of(name))
    }

    fn coarse(&self) -> Fix {
        let mut plain = self.tags.iter().copied().filter(|tag| !tag.contains('{'));
        let of_table = plain.clone().find(|tag| self.is_name_of_table(tag.trim_end_matches(":*")));
        if let Some(entity) = self.summarised_entity() {
            Fix::AnyRow { read: self.id, entity: entity.to_owned() }
        } else if let Some(tag) = of_table.or_else(|| self.collection()) {
            Fix::SharedTag(tag.to_owned())
        } else if let Some(entity) = self.entity_of_write() {
            Fix::AnyRow { read: self.id, entity: entity.to_owned() }
        } else if let Some(path) = self.path_of_read() {
            Fix::AllEntries { path }
        } else if let Some(tag) = plain.next() {
            Fix::SharedTag(tag.to_owned())
        } else {
            Fix::NewTag { read: self.id, tag: format!("{}:*", self.table) }
        }
    }

    /// The write's entity, if the read depends on its rows without containing them, as a count does. The
    /// collection tag on the write would also reload every cached row.
    fn summarised_entity(&self) -> Option<&str> {
        let entity = self.entity_of_write()?;
        let is_summary = self.is_name_of_table(entity) && !self.read.links.contains_rows_of(entity);
        is_summary.then_some(entity)
    }

    fn collection(&self) -> Option<&'static str> {
        let name = self.contained_entity()?;
        let types = self.program.attributes.entities.iter().filter(|entity| entity.entity() == name);
        types
            .filter_map(|entity| entity.collection())
            .find(|tag| self.read.links.is_invalidated_by(tag, self.row))
    }

    /// `team`, if the write invalidates `team:{id}` for the changed table or for the start of its cascade.
    fn entity_of_write(&self) -> Option<&str> {
        let parent = self.gap.concern.change.cascade_of.as_deref();
        let mut entities = self.tags_of_write().filter_map(|tag| Some(tag.split_once(':')?.0));
        entities.find(|name| {
            self.is_name_of_table(name) || parent.is_some_and(|parent| self.is_name_of(parent, name))
        })
    }

    /// The path for `all(..)`, if the write can refer to the read.
    fn path_of_read(&self) -> Option<String> {
        let source = self.program.source;
        let read = &source.functions[self.id];
        let write = &source.functions[self.gap.responsible];
        let has_handle = read.owner.is_none() || source.has_attribute(read, "cached_impl");
        let is_plain = self.read.site.value_type().is_some()
            && self.read.site.cache() != hydracache_runtime::CacheChoice::Expression
            && read.outer_generics.params.is_empty()
            && source.cached_option(read, "handle").is_none();
        let effects = &self.program.effects[self.gap.responsible];
        let is_manual = self.program.commits.of_db_cache(self.gap.responsible).is_some();
        if !has_handle || !is_plain || is_manual || !write.path.starts_with(&read.visible_in) {
            return None;
        }
        // A method's `impl` block may be in another module than its type.
        if read.owner.is_some() && !is_next_to_visible_type(source, read, write) {
            return None;
        }
        let mut path: Vec<_> =
            self.read.site.module().split("::").chain(read.owner.as_deref()).chain([&*read.name]).collect();
        if read.path[0] == write.path[0] {
            path[0] = "crate";
        } else if !effects.callees.iter().any(|&callee| {
            let callee = &source.functions[callee];
            callee.path[0] == read.path[0] && callee.of_trait.is_none()
        }) {
            // Nothing shows that the write's crate depends on the read's.
            return None;
        }
        Some(path.join("::"))
    }

    fn tags_of_write(&self) -> impl Iterator<Item = &str> {
        self.gap.invalidations(self.program).flat_map(|write| &write.tags).map(String::as_str)
    }

    fn is_name_of_table(&self, name: &str) -> bool {
        self.is_name_of(self.table, name)
    }

    /// Whether `name` is the table's own name, its singular, or its entity.
    fn is_name_of(&self, table: &str, name: &str) -> bool {
        matches!(table.strip_prefix(name), Some("" | "s" | "es"))
            || table.strip_suffix("ies").is_some_and(|stem| name.strip_suffix('y') == Some(stem))
            || self.program.attributes.entities_of_table(table).any(|entity| entity.entity() == name)
    }
}

/// Whether the method's module declares its type, in a way that lets the write refer to it.
fn is_next_to_visible_type(source: &Source, method: &Function, write: &Function) -> bool {
    let module = &method.path[..method.path.len() - 2];
    let items = source.modules.iter().filter(|own| own.path == module).flat_map(|own| &own.items);
    let mut types = items.filter_map(|item| match item {
        Item::Struct(declared) => Some((&declared.ident, &declared.vis)),
        Item::Enum(declared) => Some((&declared.ident, &declared.vis)),
        _ => None,
    });
    match types.find(|(name, _)| method.owner.as_ref().is_some_and(|owner| *name == owner)) {
        Some((_, Visibility::Public(_))) => true,
        Some((_, Visibility::Restricted(to))) if to.path.is_ident("crate") => write.path[0] == module[0],
        Some(_) => write.path.starts_with(module),
        None => false,
    }
}
