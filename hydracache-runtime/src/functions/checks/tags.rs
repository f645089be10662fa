//! Tags that `#[invalidates]` names although nothing carries them.

use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::tag_template::TagTemplate;
use crate::functions::entity::EntityDescriptor;
use crate::functions::entity::shown::ShownField;
use crate::functions::submitted;
use crate::functions::suggestion::did_you_mean;
use crate::key::tag::implied::Implied;
use crate::key::tag::shorthand;
use crate::problem::{Finding, finding};

/// The problems with tags that `#[invalidates]` names and nothing carries, each after the name of its write.
/// `manual` are tags of code without attributes.
///
/// Only tags that are similar to a known one are reported if others may exist: if an expression creates tags,
/// or if the tags of other processes are invalidated over a bus (`has_bus`).
pub(in crate::functions) fn problems(manual: &[String], has_bus: bool) -> Vec<(&'static str, Finding)> {
    let KnownTags { written, mut carried } = KnownTags::of_program(manual);
    // An unknown template fits every tag, so it would hide even a clear misspelling.
    let has_unknown = carried.iter().any(TagTemplate::is_unknown);
    carried.retain(|tag| !tag.is_unknown());
    let may_exist = has_bus || has_unknown;
    let mut problems = Vec::new();
    for invalidator in submitted::invalidators() {
        for tag in invalidator.tags() {
            let template = TagTemplate::new(tag);
            if template.is_unknown() || carried.iter().any(|carried| carried.meets(&template)) {
                continue;
            }
            let suggestion = did_you_mean(tag, written.iter().map(String::as_str));
            if may_exist && suggestion.is_none() {
                continue;
            }
            let suggestion = suggestion.map(|text| format!(" ({text})")).unwrap_or_default();
            let problem = finding!(
                "{invalidator} invalidates the tag `{tag}`, but nothing carries it{suggestion}",
                fix = "correct the tag, or add `.expect_tag(\"{tag}\")` to the runtime builder if code without \
                       attributes uses it"
            );
            problems.push((invalidator.function(), problem));
        }
    }
    problems
}

/// The tags that the entries of this program can have.
struct KnownTags {
    /// As they stand in the source code, for suggestions.
    written: Vec<String>,
    /// The templates of the written tags, and of the rows that a function depends on without naming each.
    carried: Vec<TagTemplate>,
}

impl KnownTags {
    /// The tags of all functions and entities, and the `manual` ones.
    fn of_program(manual: &[String]) -> Self {
        let mut written = Vec::new();
        let mut carried = Vec::new();
        for site in submitted::functions() {
            for tag in site.stated_tags() {
                written.push(tag.to_owned());
            }
            for entity in site.entities_of_rows() {
                add_tags_of_rows(&mut carried, entity);
            }
        }
        for entity in submitted::entities() {
            add_tags_of_entity(&mut written, entity);
        }
        for tag in manual {
            written.push(tag.clone());
            if let Some(entity) = shorthand::entity_of_any_row(tag) {
                add_tags_of_rows(&mut carried, entity);
            }
        }
        for tag in &written {
            carried.append(&mut TagTemplate::all_of(tag));
        }
        Self { written, carried }
    }
}

impl CallSite {
    /// The templates of its attribute, of its module, of the entities that it returns, and of the rows in
    /// those.
    pub(crate) fn carried_tags(&self) -> Vec<TagTemplate> {
        let mut all = self.own_tags();
        for field in self.shown_fields() {
            add_tags_of_rows(&mut all, field.entity);
        }
        all
    }

    /// As [`carried_tags`](Self::carried_tags), without the rows inside its entities.
    pub(in crate::functions) fn own_tags(&self) -> Vec<TagTemplate> {
        let mut all = Vec::new();
        for tag in self.stated_tags() {
            all.append(&mut TagTemplate::all_of(tag));
        }
        for entity in self.entities_of_any_row() {
            add_tags_of_rows(&mut all, entity);
        }
        let mut of_entities = Vec::new();
        for entity in submitted::entities() {
            if self.entity().is_some_and(|own| own.name == entity.entity()) {
                add_tags_of_entity(&mut of_entities, entity);
            }
        }
        all.extend(of_entities.iter().map(|tag| TagTemplate::new(tag)));
        all
    }

    /// The tags of its attribute and of its module, as they are written.
    pub(in crate::functions) fn stated_tags(&self) -> impl Iterator<Item = &'static str> + Clone {
        self.tag_templates().iter().chain(self.module_tags()).copied()
    }

    /// The entities that it names as in `user:*`, also in the literals of a closure.
    pub(in crate::functions) fn entities_of_any_row(&self) -> Vec<&'static str> {
        let mut names = Vec::new();
        for written in self.stated_tags() {
            // A plain tag has no quotes, and stays whole. The source text of a closure falls apart into its
            // string literals and the code between them.
            for text in written.split('"') {
                if let Some(name) = shorthand::entity_of_any_row(text)
                    // A placeholder, as in `{kind}:*`, names no entity before the call.
                    && !name.bytes().any(|byte| matches!(byte, b'{' | b'}'))
                {
                    names.push(name);
                }
            }
        }
        names
    }

    /// The [`entities_of_any_row`](Self::entities_of_any_row), and those inside the entity that it returns.
    pub(in crate::functions) fn entities_of_rows(&self) -> Vec<&'static str> {
        let mut names = self.entities_of_any_row();
        for field in &self.shown_fields() {
            names.push(field.entity);
        }
        names
    }

    /// Whether it states a tag, or returns an entity.
    pub(in crate::functions) fn has_tags(&self) -> bool {
        !self.tag_templates().is_empty() || !self.module_tags().is_empty() || self.entity().is_some()
    }

    /// Whether the type of its value names the entity, as `Page<User>` or a tuple does.
    pub(in crate::functions) fn has_in_its_type(&self, entity: &EntityDescriptor) -> bool {
        let path = entity.path();
        let is_punctuation = |character: char| "<>()[],; &".contains(character);
        self.value_type().unwrap_or_default().split(is_punctuation).any(|part| part == path)
    }

    /// The fields with entities inside the entity that it returns.
    pub(in crate::functions) fn shown_fields(&self) -> Vec<ShownField> {
        self.entity().map(|entity| (entity.shown_fields)()).unwrap_or_default()
    }

    /// Whether an invalidation by tag may concern its entries. A generic function may return any entity.
    pub(crate) fn may_have_tags(&self) -> bool {
        self.has_tags() || (self.value_type().is_none() && !submitted::entity_names().is_empty())
    }
}

/// Whether an expression in an attribute of this program may create a tag that begins with `start` by
/// formatting.
pub(crate) fn may_be_formatted(start: &str) -> bool {
    let of_reads = submitted::functions().iter().flat_map(|site| site.tag_templates());
    let of_writes = submitted::invalidators().into_iter().flat_map(|write| write.tags());
    let wanted = TagTemplate::starting_with(start);
    let name = start.split(':').next().unwrap_or_default();
    let mut with_name = of_reads.chain(of_writes).filter(|written| written.contains(name));
    with_name.any(|written| may_format(written, name, &wanted))
}

/// Whether `written` is an expression that may format a tag like `wanted`, whose first segment is `name`.
fn may_format(written: &str, name: &str, wanted: &TagTemplate) -> bool {
    let all = TagTemplate::all_of(written);
    let is_expression = all[0].is_unknown();
    if !is_expression {
        return false;
    }
    let has_fitting_literal = all.iter().any(|literal| !literal.is_unknown() && literal.meets(wanted));
    // The body of a function such as `item_tag` cannot be seen, so its name must do.
    has_fitting_literal || written.contains(&format!("{name}_tag"))
}

/// Adds the tags that name one row of an entity, and all its rows.
fn add_tags_of_rows(all: &mut Vec<TagTemplate>, entity: &str) {
    all.push(TagTemplate::starting_with(&format!("{entity}:")));
    if let Some(collection) = Implied::of(entity).and_then(|known| known.collection) {
        all.push(TagTemplate::exact(collection));
    }
}

/// Adds the tags that the derive gives each row, as they are written: its id, its collection and the others.
fn add_tags_of_entity(all: &mut Vec<String>, entity: &EntityDescriptor) {
    all.push(format!("{}:{{id}}", entity.entity()));
    for tag in entity.collection().as_slice().iter().chain(entity.tags()) {
        all.push((*tag).to_owned());
    }
}
