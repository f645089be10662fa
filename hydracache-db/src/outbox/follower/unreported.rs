//! The values that depend on a table without its triggers: those that the rows of the triggers would
//! invalidate.
//!
//! The source of a trigger function shows these rows. `postgres/triggers/function.rs` writes it.

use hydracache_runtime::db_support::{Uncached, is_same_cache};
use hydracache_runtime::{CacheInvalidation, HydraCache};

use crate::outbox::targets::Targets;
use crate::outbox::{OutboxKind, OutboxRecord};

/// Stands for any value of a column.
const ANY_ID: &str = "0";

/// Keeps the values uncached that these trigger functions would invalidate. A form feed separates their
/// `sources`.
pub(super) fn uncached(sources: &str, targets: &Targets) -> Vec<Uncached> {
    let rows: Option<Vec<_>> = sources.split('\x0c').map(sample_rows).collect();
    let Some(rows) = rows else { return targets.caches().iter().map(Uncached::with_any_tag).collect() };
    let all: Vec<_> = rows.iter().flatten().flat_map(|row| targets.invalidations(row)).collect();
    targets.caches().iter().map(|cache| Uncached::like_tags(cache, tags_in(cache, &all))).collect()
}

fn tags_in<'a>(
    cache: &'a HydraCache,
    all: &'a [(HydraCache, CacheInvalidation)],
) -> impl Iterator<Item = &'a str> {
    all.iter().filter_map(move |(target, what)| match what {
        CacheInvalidation::Tag(tag) if is_same_cache(target, cache) => Some(tag.as_str()),
        _ => None,
    })
}

/// One outbox row of each form that a function writes. `None` if its source does not show them all.
fn sample_rows(source: &str) -> Option<Vec<OutboxRecord>> {
    if let Some((_, rest)) = source.split_once("-- Reports the tag ") {
        return Some(vec![row_of_tag(rest.lines().next()?)?]);
    }
    let rows: Vec<_> = source.split("'row', ").skip(1).map(row_of_entity).collect::<Option<_>>()?;
    if rows.is_empty() { None } else { Some(rows) }
}

/// `None` if the tag begins with a column, or with a text that is escaped.
fn row_of_tag(template: &str) -> Option<OutboxRecord> {
    let name = template.split(':').next()?;
    if name.contains(['{', '%']) {
        return None;
    }
    let segments = template.split(':').map(|segment| if segment.starts_with('{') { ANY_ID } else { segment });
    Some(row(segments.collect::<Vec<_>>().join(":"), None))
}

/// Reads `'user' || ':' || replace(.., '%3A'), 'users'`.
fn row_of_entity(columns: &str) -> Option<OutboxRecord> {
    let (entity, rest) = columns.strip_prefix('\'')?.split_once("' || ':' || ")?;
    let (_, collection) = rest.lines().next()?.split_once("'%3A'), ")?;
    let collection = if collection.starts_with("null") {
        None
    } else {
        let (text, _) = collection.strip_prefix('\'')?.rsplit_once('\'')?;
        Some(text.replace("''", "'"))
    };
    Some(row(format!("{}:{ANY_ID}", entity.replace("''", "'")), collection))
}

fn row(name: String, collection: Option<String>) -> OutboxRecord {
    OutboxRecord { kind: OutboxKind::Row, cache: None, name, collection, origin: None }
}

#[cfg(test)]
#[cfg(feature = "sqlx-postgres")]
mod tests {
    use hydracache_runtime::CacheEntity;

    use super::*;
    use crate::postgres::{table_triggers, triggers};

    struct Order;

    impl CacheEntity for Order {
        type Id = i64;
        const ENTITY: &'static str = "o'rder";
        const COLLECTION: Option<&'static str> = Some("o'rders");
        const TABLE: Option<&'static str> = Some("sales");
        const ID_COLUMN: Option<&'static str> = Some("id");
        const TENANT_COLUMN: Option<&'static str> = Some("shop");
    }

    fn rows_of(triggers: &crate::postgres::Triggers) -> Option<Vec<String>> {
        let rows = sample_rows(&triggers.to_string())?;
        let mut rows: Vec<_> = rows.iter().map(|row| format!("{} {:?}", row.name, row.collection)).collect();
        rows.dedup();
        Some(rows)
    }

    #[test]
    fn the_source_of_a_function_shows_its_rows() {
        let of_entity = rows_of(&triggers::<Order>().unwrap().with_tenant().unwrap()).unwrap();
        assert_eq!(of_entity, [r#"o'rder:0 Some("o'rders")"#, r#"sales:0 Some("sales")"#, "tenant:0 None"]);
        let of_tag = |tag| rows_of(&table_triggers("roles", tag).unwrap());
        assert_eq!(of_tag("film:{film}:cast").unwrap(), ["film:0:cast None"]);
        assert_eq!(of_tag("{kind}:{id}"), None);
        assert_eq!(sample_rows("begin return null; end"), None);
    }
}
