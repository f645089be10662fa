//! The queries of SeaORM that can be cached.

use ::sea_orm::sea_query::SelectStatement;
use ::sea_orm::{
    EntityTrait, QuerySelect, QueryTrait, Select, SelectModel, SelectTwo, SelectTwoModel, SelectTwoRequired,
    SelectTwoRequiredModel, SelectorTrait, Statement, Value,
};

use super::cached_select::CachedSelect;
use super::primary_key::id_in_statement;
use crate::cache::DbCache;
use crate::query::QueryCachePolicy;

/// Adds `.cached(&cache)` to queries of SeaORM: to `Select<E>`, and to the results of `find_also_related` and
/// `find_both_related`.
///
/// The cache stores models, so these need `Clone`, `serde::Serialize` and `serde::Deserialize`.
///
/// To read another type of rows, call `into_model` after [`cached`](Self::cached): see
/// [`CachedSelect::into_model`]. Reads that are not a single statement, such as `find_with_related` or a
/// `Paginator`, need [`sea_all`](crate::DbQuery::sea_all).
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a query of SeaORM that can be cached",
    label = "not a `Select`, `SelectTwo` or `SelectTwoRequired`",
    note = "call `.cached(&cache)` before `.into_model()`, `.into_tuple()` or `.paginate()`",
    note = "for everything else, use `cache.cached::<T>().key(..).sea_all(|| ..)`"
)]
pub trait SeaOrmSelect:
    QueryTrait<QueryStatement = SelectStatement> + QuerySelect<QueryStatement = SelectStatement>
{
    /// How SeaORM converts the rows.
    type Rows: SelectorTrait + 'static;

    /// The names of the tables whose rows the query returns.
    #[doc(hidden)]
    fn tables() -> Vec<&'static str>;

    /// The primary key in a statement of `find_by_id`. `None` for other statements.
    #[doc(hidden)]
    fn id_in(statement: &Statement) -> Option<Vec<Value>> {
        let _ = statement;
        None
    }

    /// Caches the result of the query. See [`CachedSelect`] for its key and tags.
    fn cached(self, cache: &DbCache) -> CachedSelect<Self, Self::Rows> {
        self.cached_with(cache, QueryCachePolicy::new())
    }

    /// Caches the result of the query with the settings of a policy. The tags of the policy are added to the
    /// default tags. Its key, if it has one, replaces the default key.
    fn cached_with(self, cache: &DbCache, policy: QueryCachePolicy) -> CachedSelect<Self, Self::Rows> {
        CachedSelect::new(self, cache, policy)
    }
}

impl<E: EntityTrait> SeaOrmSelect for Select<E>
where
    E::Model: 'static,
{
    type Rows = SelectModel<E::Model>;

    fn tables() -> Vec<&'static str> {
        vec![E::default().table_name()]
    }

    fn id_in(statement: &Statement) -> Option<Vec<Value>> {
        id_in_statement::<E>(statement)
    }
}

impl<E: EntityTrait, F: EntityTrait> SeaOrmSelect for SelectTwo<E, F>
where
    E::Model: 'static,
    F::Model: 'static,
{
    type Rows = SelectTwoModel<E::Model, F::Model>;

    fn tables() -> Vec<&'static str> {
        vec![E::default().table_name(), F::default().table_name()]
    }
}

impl<E: EntityTrait, F: EntityTrait> SeaOrmSelect for SelectTwoRequired<E, F>
where
    E::Model: 'static,
    F::Model: 'static,
{
    type Rows = SelectTwoRequiredModel<E::Model, F::Model>;

    fn tables() -> Vec<&'static str> {
        vec![E::default().table_name(), F::default().table_name()]
    }
}
