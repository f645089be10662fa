//! Reads on a connection of the caller, which may be in a transaction.

use hydracache_runtime::CacheValue;
use hydracache_runtime::db_support::{bypass, cached, fill_since, is_same_cache, load_error};

use super::read::{CacheRead, Fill, Fills};
use crate::boxed::BoxError;
use crate::error::Result;

/// Whether a connection is inside a transaction.
pub(crate) enum TransactionState<'c> {
    None,
    /// In a transaction whose end this crate does not see.
    Untracked,
    /// In a [`DbTransaction`](crate::DbTransaction), with the values to cache after its commit.
    #[cfg_attr(
        not(any(feature = "sqlx", feature = "sea-orm")),
        allow(dead_code, reason = "transactions of Diesel are not tracked")
    )]
    Tracked(&'c mut Fills),
}

#[cfg(any(feature = "sqlx", feature = "diesel-async"))]
impl TransactionState<'_> {
    /// The state of a connection that belongs to the caller.
    pub(crate) fn of_connection(in_transaction: bool) -> Self {
        if in_transaction { Self::Untracked } else { Self::None }
    }
}

impl<V: CacheValue> CacheRead<V> {
    /// Returns the cached value, or runs `load` on the caller's connection. The load is cancelled with the
    /// caller.
    ///
    /// Inside a transaction the read bypasses the cache, because it may see rows that are never committed.
    /// With `cached_in_transaction` it returns cached values, but stores a loaded one only if the transaction
    /// is tracked: nobody reports the end of another transaction, and its snapshot may be older than an
    /// invalidation that has already returned.
    pub(crate) async fn load_on_connection<E, F, Fut>(
        mut self,
        transaction: TransactionState<'_>,
        load: F,
    ) -> Result<V>
    where
        E: Into<BoxError>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = std::result::Result<V, E>>,
    {
        let is_ordinary = matches!(transaction, TransactionState::None) && !self.is_bypassed;
        if is_ordinary || self.cached_in_transaction {
            self.mark_key();
        }
        if is_ordinary {
            let loaded = match self.begin(true) {
                Ok(started) => started.or_load_in_place(load).await,
                Err(error) => Err(error),
            };
            return self.finish(loaded);
        }
        if self.cached_in_transaction
            && let Some(value) = cached(&self.view, &self.key, self.accepts).await
        {
            return Ok(value);
        }
        let fills = match transaction {
            TransactionState::Tracked(fills) if is_same_cache(&fills.cache, self.view.cache()) => Some(fills),
            _ => None,
        };
        let since = fills.as_ref().map(|fills| fills.since);
        let nested = bypass(&self.view, &self.key, since, &self.request(true));
        let value = match load().await {
            Ok(value) => value,
            Err(error) => {
                let error = load_error(&self.key, error.into());
                return self.finish(Err(error));
            }
        };
        if let Some(nested) = nested {
            nested.finish(self.value_hook.as_ref(), &value);
        }
        if self.cached_in_transaction
            && let Some(fills) = fills
        {
            fills.list.push(self.fill_after_commit(value.clone()));
        }
        Ok(value)
    }

    /// The read of a query with bound values, at this place. The key of a collection lacks them, so such a
    /// read bypasses the cache.
    #[cfg(any(feature = "sqlx", feature = "sea-orm"))]
    pub(crate) fn with_bound_values(self, at: &std::panic::Location<'_>) -> Self {
        use hydracache_runtime::bus_support::Finding;
        use hydracache_runtime::db_support::{ProblemKind, problems_of, report};

        if self.key_kind != super::policy::KeyKind::OfCollection {
            return self;
        }
        let finding = Finding::new(
            format_args!("the query of the collection `{}` at {at} has bound values, but no key", self.key),
            format_args!("give it a `key` with these values"),
        );
        report!(problems_of(self.view.cache()), ProblemKind::Bypassed, &at.to_string(), finding = &finding);
        Self { is_bypassed: true, cached_in_transaction: false, ..self }
    }

    /// Returns the cached value, or runs `load`, which takes its connection from a pool.
    #[cfg(any(feature = "sqlx", feature = "sea-orm"))]
    pub(crate) async fn load_on_pool<E, Fut>(self, load: Fut) -> Result<V>
    where
        E: Into<BoxError>,
        Fut: Future<Output = std::result::Result<V, E>> + Send + 'static,
    {
        if self.is_bypassed {
            // Boxed, so that the future of a hit stays small.
            return Box::pin(self.load_on_connection(TransactionState::None, || load)).await;
        }
        self.load_owned(|_| load).await
    }

    /// Prepares to store a value that was read in a tracked transaction.
    fn fill_after_commit(self, value: V) -> Fill {
        Box::new(move |read_stamp| {
            if let Err(error) = fill_since(&self.view, &self.key, read_stamp, value, &self.request(true)) {
                tracing::debug!(%error, "a value that was read in a transaction is not cached");
            }
        })
    }
}
