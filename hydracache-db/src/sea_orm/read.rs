//! Runs cached queries of SeaORM.

use std::any::type_name;
use std::panic::Location;

use ::sea_orm::{ConnectionTrait, DatabaseExecutor, DbErr, SelectorTrait, Statement};
use hydracache_runtime::{CacheValue, Tag};

use super::cached_select::{CachedSelect, EntityNames};
use super::pool::{database, queue_for_query};
use super::primary_key::row_tag;
use super::query_key::{Shape, key_of};
use super::select::SeaOrmSelect;
use super::source::{RunOn, SeaOrmSource};
use super::tables::tables_in;
use crate::boxed::BoxFuture;
use crate::entity_tags::list_tag;
use crate::error::Result;
use crate::query::{CacheRead, DbQuery, KeyKind, Origin, TransactionState, existing};

impl<Q: SeaOrmSelect, S: SelectorTrait + 'static> CachedSelect<Q, S>
where
    S::Item: CacheValue,
{
    /// Returns the first row, or `None`. That there is no row is cached too.
    ///
    /// # Errors
    ///
    /// The `DbErr` of SeaORM is the source. Errors are not cached.
    ///
    /// # Cancel safety
    ///
    /// On a `DatabaseConnection`, a load with `adopt` continues when the caller is dropped, unless all
    /// connections of the pool are in use and no other caller waits for it. In a transaction, it is
    /// cancelled, and its result is not cached.
    #[track_caller]
    pub fn one<'c, D: SeaOrmSource<'c>>(
        self,
        db: D,
    ) -> impl Future<Output = Result<Option<S::Item>>> + Send + use<'c, Q, S, D> {
        let (on, at) = (db.run_on(), Location::caller());
        let (statement, query) = self.build(&on, Shape::First);
        async move { run(on, query.optional_row("one")?, statement, at, first::<S>).await }
    }

    /// Returns the first row, which must exist.
    ///
    /// # Errors
    ///
    /// The errors of [`one`](Self::one), and [`NotFound`](crate::DbErrorKind::NotFound) if there is no row.
    /// That is not cached. It also ignores a cached result of [`one`](Self::one) without a row, and asks the
    /// database again.
    ///
    /// # Cancel safety
    ///
    /// Cancelling it is like cancelling [`one`](Self::one).
    #[track_caller]
    pub fn require_one<'c, D: SeaOrmSource<'c>>(
        self,
        db: D,
    ) -> impl Future<Output = Result<S::Item>> + Send + use<'c, Q, S, D> {
        let (on, at) = (db.run_on(), Location::caller());
        let (statement, query) = self.build(&on, Shape::First);
        async move {
            run(on, query.required_row("require_one")?, statement, at, required::<S>).await.map(existing)
        }
    }

    /// Returns all rows. An empty list is cached too.
    ///
    /// # Errors
    ///
    /// The errors of [`one`](Self::one).
    ///
    /// # Cancel safety
    ///
    /// Cancelling it is like cancelling [`one`](Self::one).
    #[track_caller]
    pub fn all<'c, D: SeaOrmSource<'c>>(
        self,
        db: D,
    ) -> impl Future<Output = Result<Vec<S::Item>>> + Send + use<'c, Q, S, D> {
        let (on, at) = (db.run_on(), Location::caller());
        let (statement, query) = self.build(&on, Shape::All);
        async move { run(on, query.list("all")?, statement, at, all::<S>).await }
    }

    /// Builds the SQL statement, and the cached query with its key and tags.
    fn build(self, on: &RunOn<'_>, shape: Shape) -> (Statement, DbQuery<S::Item>) {
        let Self { query, db, mut policy, entities, cached_in_transaction, .. } = self;
        let (statement, id) = match shape {
            Shape::First => {
                let statement = query.limit(1).build(on.backend());
                let id = Q::id_in(&statement);
                (statement, id)
            }
            Shape::All => (query.build(on.backend()), None),
        };
        let tables = Q::tables();
        if let Some(table) = tables.first() {
            if policy.key.is_none() {
                policy = policy
                    .keyed(key_of(table, &statement, shape, type_name::<S::Item>()), KeyKind::OfStatement);
            }
            policy.subject.get_or_insert_with(|| (*table).to_owned().into());
        }
        for joined in tables_in(&statement.sql).iter().filter(|table| !tables.contains(&table.as_str())) {
            policy = policy.tags([list_tag(joined), Tag::from(joined.as_str())]);
        }
        if id.is_some() {
            let name = entities.last().map(|names| names.entity).or(tables.first().copied());
            policy.query_options.tags.lookup = name.map(Into::into);
        }
        let of_tables = tables.into_iter().map(|table| (table, Some(Tag::from(table))));
        let of_entities = entities
            .into_iter()
            .map(|EntityNames { entity, collection }| (entity, collection.map(Tag::from)));
        for (name, collection) in of_tables.chain(of_entities) {
            policy = match &id {
                Some(id) => policy.tags(row_tag(name, id).with_case_variants()),
                None => policy.tags(collection.as_ref().map(|collection| list_tag(collection.as_str()))),
            };
            policy.query_options.tags.collections.extend(collection);
        }
        let query = db.cached_with(policy);
        (statement, if cached_in_transaction { query.cached_in_transaction() } else { query })
    }
}

/// Runs a statement and converts its rows: [`first`], [`required`] or [`all`].
type Fetch<V> =
    for<'a> fn(&'a DatabaseExecutor<'a>, Statement) -> BoxFuture<'a, std::result::Result<V, DbErr>>;

async fn run<V: CacheValue>(
    on: RunOn<'_>,
    read: CacheRead<V>,
    statement: Statement,
    at: &'static Location<'static>,
    fetch: Fetch<V>,
) -> Result<V> {
    let has_values = statement.values.as_ref().is_some_and(|values| !values.0.is_empty());
    let read = if has_values { read.with_bound_values(at) } else { read };
    let sql = Some(statement.sql.as_str());
    match on {
        RunOn::Pool(pool) => {
            let read = read.of(Origin::new(sql, database(&pool)));
            let load =
                async move { queue_for_query(&pool, fetch(&DatabaseExecutor::from(&pool), statement)).await };
            read.load_on_pool(load).await
        }
        RunOn::Transaction(transaction, fills) => {
            let read = read.of(Origin::new(sql, None));
            let load = || async move { fetch(&DatabaseExecutor::from(transaction), statement).await };
            let state = fills.map_or(TransactionState::Untracked, TransactionState::Tracked);
            read.load_on_connection(state, load).await
        }
    }
}

fn first<'a, S: SelectorTrait + 'static>(
    on: &'a DatabaseExecutor<'a>,
    statement: Statement,
) -> BoxFuture<'a, std::result::Result<Option<S::Item>, DbErr>> {
    Box::pin(async move { on.query_one_raw(statement).await?.map(S::from_raw_query_result).transpose() })
}

fn required<'a, S: SelectorTrait + 'static>(
    on: &'a DatabaseExecutor<'a>,
    statement: Statement,
) -> BoxFuture<'a, std::result::Result<Option<S::Item>, DbErr>> {
    Box::pin(async move {
        let row = first::<S>(on, statement).await?;
        let missing = || DbErr::RecordNotFound("None of the models match the query".to_owned());
        row.ok_or_else(missing).map(Some)
    })
}

fn all<'a, S: SelectorTrait + 'static>(
    on: &'a DatabaseExecutor<'a>,
    statement: Statement,
) -> BoxFuture<'a, std::result::Result<Vec<S::Item>, DbErr>> {
    Box::pin(async move {
        let rows = on.query_all_raw(statement).await?;
        rows.into_iter().map(S::from_raw_query_result).collect()
    })
}
