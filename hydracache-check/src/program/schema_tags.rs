//! The tags that the fix mode writes. They are named after the schema, so each run can prove them again.
//!
//! | tag | on a read | on a write |
//! |---|---|---|
//! | `posts.topic_id:{topic}` | it selects rows by this argument | its rows had or get this value |
//! | `posts.topic_id` | the same read | it does not know the value |
//! | `posts.rows` | any other use of the table | it concerns such a read |

use std::collections::{BTreeMap, BTreeSet};

use crate::model::effects::Effects;
use crate::schema::Schema;
use crate::source::FunctionId;

const ROWS: &str = "rows";

/// Some tags of each function.
pub(crate) type TagsOf = BTreeMap<FunctionId, Vec<String>>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct SchemaTag<'t> {
    /// As the tag spells it.
    pub(crate) table: &'t str,
    /// `None` for `rows`.
    pub(crate) column: Option<&'t str>,
    /// What follows the colon, such as `{topic}`.
    pub(crate) id: Option<&'t str>,
}

/// Tells the tags of the fix mode from tags by hand.
pub(crate) struct SchemaTags<'a> {
    schema: &'a Schema,
    /// Each table, by its spelling in a tag. A program without a schema has tables too.
    tables: BTreeMap<String, &'a str>,
}

impl<'a> SchemaTags<'a> {
    pub(super) fn of(schema: &'a Schema, effects: &'a [Effects]) -> Self {
        let uses = effects.iter().flat_map(|own| &own.statements).flat_map(|statement| &statement.uses);
        let names = schema.tables.keys().chain(schema.renamed.keys()).chain(uses.map(|used| &used.table));
        Self { schema, tables: names.map(|table| (spelling(table), &**table)).collect() }
    }

    /// `None` for a tag by hand, such as `posts.detail:{id}` if there has never been such a column.
    pub(crate) fn parse<'t>(&self, tag: &'t str) -> Option<SchemaTag<'t>> {
        let (name, id) = match tag.split_once(':') {
            Some((name, id)) => (name, Some(id)),
            None => (tag, None),
        };
        let (table, column) = name.split_once('.')?;
        let in_schema = self.tables.get(table)?;
        if column == ROWS && id.is_none() {
            Some(SchemaTag { table, column: None, id })
        } else if self.schema.has_column(in_schema, column)
            || self.schema.former.contains(&((*in_schema).to_owned(), column.to_owned()))
        {
            Some(SchemaTag { table, column: Some(column), id })
        } else {
            None
        }
    }

    /// The name that the tag's table has now.
    pub(crate) fn table_of(&self, tag: &str) -> Option<&'a str> {
        Some(self.schema.current_name(self.tables[self.parse(tag)?.table]))
    }

    /// Whether it is a schema tag with a name that a migration has renamed or dropped.
    pub(crate) fn has_former_name(&self, tag: &str) -> bool {
        let (Some(parsed), Some(table)) = (self.parse(tag), self.table_of(tag)) else { return false };
        parsed.table != spelling(table)
            || parsed.column.is_some_and(|name| !self.schema.has_column(table, name))
    }

    /// Whether the tag is named after this column, as the column and its table are called now or were before.
    pub(crate) fn means(&self, tag: &str, table: &str, column: &str) -> bool {
        let mut names = BTreeSet::from_iter(self.parse(tag).and_then(|tag| tag.column).map(str::to_owned));
        self.schema.add_new_names(table, &mut names);
        self.table_of(tag) == Some(table) && names.contains(column)
    }
}

/// The tag for any use of the table.
pub(crate) fn rows_tag(table: &str) -> String {
    format!("{}.{ROWS}", spelling(table))
}

/// The coarse tag for a use that selects its rows by this column.
pub(crate) fn column_tag(table: &str, column: &str) -> String {
    format!("{}.{column}", spelling(table))
}

/// A quoted name may have a colon or a brace, which mean something in a template.
fn spelling(table: &str) -> String {
    table.replace(|letter: char| !letter.is_alphanumeric(), "_")
}
