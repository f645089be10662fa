//! Names and values as text in SQL.

/// The text of `value::text`, without a cast. The owner of a type can define its casts, which would run
/// with the rights of the function. Only a superuser can define the output function that `concat` calls.
///
/// `coalesce` turns a domain into its base type.
pub(super) fn as_text(value: &str) -> String {
    format!(
        "case when {value} is null then null else case pg_typeof(coalesce({value}, null)) \
         when 'boolean'::regtype then concat({value})::boolean::text when 'inet'::regtype then concat({value})::inet::text \
         when 'character'::regtype then rtrim(concat({value})) else concat({value}) end end"
    )
}

/// Quotes an identifier.
pub(super) fn identifier(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

/// Quotes a string literal.
pub(super) fn literal(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}
