//! The triggers that write the changes of a table to the outbox.

mod sql;

use hydracache_runtime::{CacheEntity, CacheKeyBuilder};

use crate::error::{Context, DbError, DbErrorKind, Result};

/// The default of [`Triggers::row_limit`].
const ROW_LIMIT: u32 = 1000;

/// The SQL of the triggers that write the changes of a table to the outbox.
///
/// `Display` writes the SQL, for `install_triggers` or for a migration tool. Run it in one transaction; then
/// several programs can do it at the same time.
///
/// - It fails, and names the fix, if the triggers could not work: without the table `hydracache_outbox` in
///   [`outbox_schema`](Self::outbox_schema), without the right to insert there, or without a column of the
///   entity.
/// - If the triggers exist, it only replaces their function, and waits for nobody who uses the table.
/// - New triggers need a moment without writers. Each attempt delays other writers for at most 100 ms. After
///   five minutes it fails.
///
/// Each statement writes one outbox row for each changed id. If the id itself changes, it writes the old and
/// the new one. A statement that changes more than [`row_limit`](Self::row_limit) ids writes a single row for
/// the whole table, and so does `truncate`.
///
/// SeaORM caches rows under the name of their table. If that is not the name of the collection, each changed
/// id is written for both names.
///
/// Ids are written as text. For integers, `text`, `uuid` and `boolean`, PostgreSQL writes the same text as
/// the cache key contains. For other column types, the id of the entity must produce that text itself.
///
/// The trigger function is `security definer`, so writers need no rights on the outbox tables. Only its owner
/// may attach it to a table, and it calls no cast or other code of a writer. It reads no table, so it causes
/// no serialization failures. If a column of the entity is renamed or dropped, each write invalidates the
/// whole table.
///
/// The partitions of the table get the triggers too, and so do the tables of which it is a partition. The
/// same holds for inheritance. Some changes fire no trigger. Followers look for them in the catalog every
/// five seconds:
///
/// | change | a follower |
/// |---|---|
/// | `alter column .. using`, another rewrite such as `vacuum full`, a dropped or detached partition | invalidates everything |
/// | a new partition, a table that has taken the name, disabled triggers | invalidates everything, and reports a `limitation` until the triggers are installed or enabled again. Until then, it misses writes that name that table |
/// | rows that logical replication applies, sessions with `session_replication_role = replica`, writes to a foreign partition by its name | does not notice it |
#[derive(Debug, Clone)]
#[must_use = "the SQL of the triggers must be run"]
pub struct Triggers {
    /// The name of the entity, escaped as in keys.
    entity: String,
    /// See [`CacheEntity::IGNORE_CASE`].
    ignore_case: bool,
    collection: Option<String>,
    table: &'static str,
    id: &'static str,
    tenant: Option<&'static str>,
    with_tenant: bool,
    schema: String,
    limit: u32,
}

/// Returns the triggers for the table of an entity.
///
/// # Errors
///
/// [`NoTable`](DbErrorKind::NoTable) if the entity does not name its table or its id column.
pub fn triggers<E: CacheEntity>() -> Result<Triggers> {
    Ok(Triggers {
        entity: CacheKeyBuilder::new().segment(E::ENTITY).build_string(),
        ignore_case: E::IGNORE_CASE,
        collection: E::collection_tag(),
        table: E::TABLE.ok_or_else(|| missing::<E>("table", "table = \"users\""))?,
        id: E::ID_COLUMN.ok_or_else(|| missing::<E>("id column", "id_column = \"id\""))?,
        tenant: E::TENANT_COLUMN,
        with_tenant: false,
        schema: "public".to_owned(),
        limit: ROW_LIMIT,
    })
}

fn missing<E: CacheEntity>(what: &str, attribute: &str) -> DbError {
    let message = format!("the entity has no {what}: add `#[hydracache({attribute})]`");
    DbError::new(DbErrorKind::NoTable, Context::of_entity("triggers", E::ENTITY), message)
}

impl Triggers {
    /// Sets the schema of the outbox tables. The default is `public`.
    pub fn outbox_schema(mut self, schema: impl Into<String>) -> Self {
        self.schema = schema.into();
        self
    }

    /// Sets how many ids one statement may change before it invalidates the whole table. The default is
    /// 1,000.
    pub fn row_limit(mut self, limit: u32) -> Self {
        self.limit = limit;
        self
    }

    /// Also invalidates everything with the tag of the row's tenant, `tenant:id`. Use it for results about a
    /// whole tenant. All entities of the tenant have this tag, so they are invalidated too.
    ///
    /// # Errors
    ///
    /// [`NoTable`](DbErrorKind::NoTable) if the entity does not name its tenant column.
    pub fn with_tenant(mut self) -> Result<Self> {
        if self.tenant.is_none() {
            let message = "the entity has no tenant column: mark the field with `#[hydracache(tenant)]`";
            let context = Context::of_entity("triggers", self.entity.clone());
            return Err(DbError::new(DbErrorKind::NoTable, context, message));
        }
        self.with_tenant = true;
        Ok(self)
    }

    /// The start of the names of the function and the triggers: unique for a table, entity and outbox, and
    /// the same in each run of a program. It is short, because PostgreSQL cuts names off at 63 bytes.
    fn name(&self) -> String {
        let plain = |c: char| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '_' };
        let table: String = self.table.chars().map(plain).collect();
        let identity = [self.table, &self.entity, &self.schema].join("\0");
        format!("hydracache_{table:.20}_{:016x}", fnv1a(identity.as_bytes()))
    }

    /// The name under which SeaORM caches the rows, if a follower cannot derive it from the collection: that
    /// of the table.
    fn other_name(&self) -> Option<String> {
        let table = self.table.rsplit('.').next().unwrap_or(self.table);
        let name = CacheKeyBuilder::new().segment(table).build_string();
        (self.collection.as_ref() != Some(&name)).then_some(name)
    }
}

/// The FNV-1a hash. Unlike the hashes of the standard library, its result never changes.
fn fnv1a(bytes: &[u8]) -> u64 {
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, step)
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Order;

    impl CacheEntity for Order {
        type Id = i64;
        const ENTITY: &'static str = "o'rder";
        const COLLECTION: Option<&'static str> = Some("orders");
        const TABLE: Option<&'static str> = Some("app.Orders \"2\"");
        const ID_COLUMN: Option<&'static str> = Some("order id");
    }

    struct Unknown;

    impl CacheEntity for Unknown {
        type Id = i64;
        const ENTITY: &'static str = "unknown";
    }

    #[test]
    fn each_table_entity_and_outbox_has_its_own_trigger_names() {
        let order = triggers::<Order>().unwrap();
        let names = [
            order.clone(),
            Triggers { entity: "order-card".to_owned(), ..order.clone() },
            Triggers { table: "app_Orders \"2\"", ..order.clone() },
            order.clone().outbox_schema("app"),
        ]
        .map(|triggers| triggers.name());
        assert_eq!(names.iter().collect::<std::collections::HashSet<_>>().len(), 4, "{names:?}");
        assert!(names.iter().all(|name| name.len() <= 63 - "_truncate".len()), "{names:?}");
        assert_eq!(order.name(), triggers::<Order>().unwrap().name());
    }

    #[test]
    fn rows_are_also_reported_under_another_name_of_their_table() {
        let order = triggers::<Order>().unwrap();
        assert_eq!(order.other_name().as_deref(), Some("Orders \"2\""));
        assert_eq!(Triggers { table: "app.orders", ..order }.other_name(), None);
    }

    #[test]
    fn identifiers_and_literals_are_quoted() {
        let sql = triggers::<Order>().unwrap().to_string();
        assert!(sql.contains("'\"app\".\"Orders \"\"2\"\"\"'::regclass"), "{sql}");
        assert!(sql.contains("'o''rder' || ':'"), "{sql}");
        assert!(sql.contains("concat(new_rows.\"order id\")"), "{sql}");
    }

    #[test]
    fn the_error_for_a_missing_table_names_the_attribute() {
        let error = triggers::<Unknown>().unwrap_err();
        assert_eq!((error.kind(), error.entity()), (DbErrorKind::NoTable, Some("unknown")));
        assert!(error.to_string().contains("#[hydracache(table = \"users\")]"), "{error}");
        let error = triggers::<Order>().unwrap().with_tenant().unwrap_err();
        assert_eq!(error.kind(), DbErrorKind::NoTable);
    }
}
