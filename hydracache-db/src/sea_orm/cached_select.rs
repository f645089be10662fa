//! The cache settings of a query of SeaORM.

use std::fmt;
use std::marker::PhantomData;

use ::sea_orm::{
    EntityTrait, FromQueryResult, PartialModelTrait, QuerySelect, Select, SelectGetableTuple, SelectModel,
    SelectorTrait, TryGetableMany,
};
use hydracache_runtime::{CacheEntity, KeySegment};

use crate::cache::DbCache;
use crate::entity_tags::other_collections;
use crate::query::{QueryCachePolicy, QueryOptions, query_options_methods};

/// A query of SeaORM whose result is cached. [`cached`](super::SeaOrmSelect::cached) creates it.
///
/// # Key
///
/// By default, the key is derived from the SQL text, the values, the type of the rows, and whether the first
/// row or all rows are requested. So different queries never share an entry, and the same query has one
/// entry, wherever the program runs it. The key has the form `users:select:` and a SHA-256 digest. Each read
/// builds the SQL text to find the key, even on a hit. On a hot path, use a
/// [`PreparedQuery`](crate::PreparedQuery) with [`sea_one`](crate::DbQuery::sea_one) instead.
///
/// # Tags
///
/// | query | tags | invalidated by |
/// |---|---|---|
/// | every query | the name of each table that it reads, also in a join or a subquery | `invalidate_collection("users")` |
/// | `find_by_id(42)` with [`one`](Self::one) | `users:42` | `invalidate_row::<Users>(42)`, `invalidate_entity_named("users", 42)` |
/// | every other query | the list tag of each table | `invalidate_row::<Users>(id)` with any id |
///
/// Tags belong to the namespace of the cache and contain the name of the table without its schema. With an
/// additional filter, `find_by_id` is treated like every other query. The tables behind a view or a function
/// of the database are not in the statement: add them with [`collection_tag`](Self::collection_tag).
///
/// # Example
///
/// ```
/// # use hydracache_db::sea_orm::sea_orm;
/// use std::time::Duration;
/// use hydracache_db::sea_orm::{DbCache, Result, SeaOrmSelect};
/// use sea_orm::{ColumnTrait, DatabaseConnection, EntityTrait, QueryFilter};
///
/// # mod airports {
/// #     use hydracache_db::sea_orm::sea_orm;
/// #     use sea_orm::entity::prelude::*;
/// #     #[derive(Clone, Debug, PartialEq, DeriveEntityModel, serde::Serialize, serde::Deserialize)]
/// #     #[sea_orm(table_name = "airports")]
/// #     pub struct Model {
/// #         #[sea_orm(primary_key)]
/// #         pub id: i64,
/// #         pub country: String,
/// #     }
/// #     #[derive(Copy, Clone, Debug, EnumIter, DeriveRelation)]
/// #     pub enum Relation {}
/// #     impl ActiveModelBehavior for ActiveModel {}
/// # }
/// async fn of_country(cache: &DbCache, db: &DatabaseConnection, country: &str) -> Result<Vec<airports::Model>> {
///     airports::Entity::find()
///         .filter(airports::Column::Country.eq(country))
///         .cached(cache)
///         .with_name("airports-of-country")
///         .ttl(Duration::from_secs(60))
///         .all(db)
///         .await
/// }
/// ```
#[must_use = "a query does nothing until `one` or `all` runs it"]
pub struct CachedSelect<Q, S> {
    pub(super) query: Q,
    pub(super) db: DbCache,
    pub(super) policy: QueryCachePolicy,
    pub(super) entities: Vec<EntityNames>,
    pub(super) cached_in_transaction: bool,
    rows: PhantomData<fn() -> S>,
}

/// The names that a [`CacheEntity`] type uses in tags.
#[derive(Debug, Clone)]
pub(super) struct EntityNames {
    pub(super) entity: &'static str,
    pub(super) collection: Option<String>,
}

impl<Q, S> fmt::Debug for CachedSelect<Q, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CachedSelect")
            .field("db", &self.db)
            .field("policy", &self.policy)
            .finish_non_exhaustive()
    }
}

impl<Q, S> CachedSelect<Q, S> {
    pub(super) fn new(query: Q, db: &DbCache, policy: QueryCachePolicy) -> Self {
        let (db, entities) = (db.clone(), Vec::new());
        Self { query, db, policy, entities, cached_in_transaction: false, rows: PhantomData }
    }

    query_options_methods!();

    fn query_options_mut(&mut self) -> &mut QueryOptions {
        &mut self.policy.query_options
    }

    /// Sets the cache key, which is unique in the namespace. The default is derived from the query.
    pub fn key(mut self, key: impl Into<String>) -> Self {
        self.policy = self.policy.key(key);
        self
    }

    /// Caches the result as one entity: its key and one of its tags are `name:id`.
    pub fn entity(mut self, name: &str, id: impl KeySegment) -> Self {
        self.policy = self.policy.entity(name, id);
        self
    }

    /// Caches the result as a whole collection: its key and one of its tags are `name`.
    pub fn collection(mut self, name: &str) -> Self {
        self.policy = self.policy.collection(name);
        self
    }

    /// Also invalidates the result with entities of type `C`.
    ///
    /// The result of `find_by_id` gets the tag of the entity with this id, whether or not the row exists, and
    /// the tag of the collection. Every other result is invalidated by each write of an entity of the
    /// collection. A single row of type `C` also gets the tags that it declares itself, such as the tag of
    /// its tenant; a list does not.
    pub fn tagged_by<C: CacheEntity + 'static>(mut self) -> Self {
        self.policy.query_options.tags.add_entity::<C>();
        self.entities.push(EntityNames { entity: C::ENTITY, collection: C::collection_tag() });
        for collection in other_collections(C::ENTITY, C::COLLECTION) {
            self.entities.push(EntityNames { entity: C::ENTITY, collection: Some(collection) });
        }
        self
    }

    /// Uses the cache even inside a transaction. See
    /// [`DbQuery::cached_in_transaction`](crate::DbQuery::cached_in_transaction).
    pub fn cached_in_transaction(mut self) -> Self {
        self.cached_in_transaction = true;
        self
    }

    /// This query with another type of rows.
    fn with_rows<R: SelectorTrait>(self, change: impl FnOnce(Q) -> Q) -> CachedSelect<Q, R> {
        let Self { query, db, policy, entities, cached_in_transaction, .. } = self;
        CachedSelect { query: change(query), db, policy, entities, cached_in_transaction, rows: PhantomData }
    }
}

impl<E: EntityTrait, S> CachedSelect<Select<E>, S> {
    /// Converts each row into an `M`, like `Select::into_model`.
    pub fn into_model<M: FromQueryResult + 'static>(self) -> CachedSelect<Select<E>, SelectModel<M>> {
        self.with_rows(|query| query)
    }

    /// Selects only the columns of `M` and converts each row into it, like `Select::into_partial_model`.
    pub fn into_partial_model<M: PartialModelTrait + 'static>(
        self,
    ) -> CachedSelect<Select<E>, SelectModel<M>> {
        self.with_rows(|query| M::select_cols(QuerySelect::select_only(query)))
    }

    /// Converts the columns of each row into a tuple, like `Select::into_tuple`.
    pub fn into_tuple<T: TryGetableMany + 'static>(self) -> CachedSelect<Select<E>, SelectGetableTuple<T>> {
        self.with_rows(|query| query)
    }
}
