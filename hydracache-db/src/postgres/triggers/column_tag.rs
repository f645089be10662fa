//! A tag that is made of columns, and the SQL that writes it as an attribute would.

use super::text::{identifier, literal};
use crate::outbox::MAX_SEGMENTS;

/// A template such as `book:{book_id}`.
#[derive(Debug, Clone)]
pub(super) struct ColumnTag {
    pub(super) template: String,
    segments: Vec<Segment>,
}

#[derive(Debug, Clone)]
enum Segment {
    Text(String),
    Column(String),
}

impl ColumnTag {
    /// The error says what is wrong, and the fix.
    pub(super) fn parse(template: &str) -> Result<Self, String> {
        // The template also stands in a comment of the SQL, which a line break would end.
        if template.is_empty() || template.contains(char::is_control) {
            return Err(
                "is empty or has a control character: write a tag such as `book:{book_id}`".to_owned()
            );
        }
        let segments = template.split(':').map(Segment::parse).collect::<Result<Vec<_>, _>>()?;
        if segments.len() > MAX_SEGMENTS {
            return Err(format!("has more than {MAX_SEGMENTS} parts between colons: use a shorter tag"));
        }
        Ok(Self { template: template.to_owned(), segments })
    }

    pub(super) fn columns(&self) -> impl Iterator<Item = &str> {
        self.segments.iter().filter_map(|segment| match segment {
            Segment::Column(name) => Some(name.as_str()),
            Segment::Text(_) => None,
        })
    }

    /// The tag of a row in `rows`. It is null if a column has been given a type that the installation would
    /// refuse.
    pub(super) fn of_row(&self, rows: &str) -> String {
        let segments = self.segments.iter().map(|segment| match segment {
            Segment::Text(text) => literal(text),
            Segment::Column(name) => as_segment(&format!("{rows}.{}", identifier(name))),
        });
        format!("({})::text", segments.collect::<Vec<_>>().join(" || ':' || "))
    }
}

impl Segment {
    /// Followers derive the case variants of whole segments, so a column shares its segment with nothing.
    fn parse(text: &str) -> Result<Self, String> {
        let has_brace = |text: &str| text.contains(['{', '}']);
        match text.strip_prefix('{').and_then(|rest| rest.strip_suffix('}')) {
            Some(column) if !column.is_empty() && !has_brace(column) => Ok(Self::Column(column.to_owned())),
            None if !has_brace(text) => Ok(Self::Text(text.to_owned())),
            _ => Err(format!(
                "has the part `{text}`: put one column alone between colons, as in `book:{{book_id}}`"
            )),
        }
    }
}

/// A condition: PostgreSQL writes each value of this `regtype` as `KeySegment` writes it, in any session.
///
/// Dates follow `DateStyle`, `numeric` keeps its zeros, drivers return `char(n)` with its padding, and the
/// label of an enum need not be the name of the variant.
pub(super) fn has_same_text(base_type: &str) -> String {
    format!(
        "({base_type} = any ('{{int2, int4, int8, text, varchar, uuid, bool}}'::regtype[]) or {base_type}::text like '%citext')"
    )
}

/// `%-` is the text of `None`. `replace` refuses a collation that ignores case.
fn as_segment(value: &str) -> String {
    let base_type = format!("pg_typeof(coalesce({value}, null))");
    format!(
        "case when {value} is null then '%-' when {base_type} = 'boolean'::regtype then concat({value})::boolean::text collate \"C\" \
         when {} then replace(replace(concat({value}) collate \"C\", '%', '%25'), ':', '%3A') end",
        has_same_text(&base_type)
    )
}
