//! Waiting for a connection of a pool, as the first part of a load.

use hydracache_runtime::db_support::queue;

/// Waits for a connection in a loader. If all callers of the load give up meanwhile, it is cancelled.
///
/// With `adopt`, a load that runs its query continues without callers, because its result is cached. But a
/// load that still waits for a connection would only delay the loads behind it: after a burst of callers with
/// a short timeout, the pool would be busy with results that nobody needs.
///
/// Use it in the closures of [`DbQuery::load`](crate::DbQuery::load) and similar methods. Reads that take a
/// pool do it themselves. Outside a loader, it only awaits the future.
///
/// ```
/// # use hydracache_db::{DbCache, queue_for_connection};
/// # use std::io::Error;
/// # struct Pool;
/// # struct Connection;
/// # impl Pool {
/// #     async fn get(&self) -> Result<Connection, Error> { Ok(Connection) }
/// # }
/// # impl Connection {
/// #     async fn name(&mut self, _: i64) -> Result<String, Error> { Ok("Ada".to_owned()) }
/// # }
/// # async fn example(users: DbCache, pool: Pool) -> hydracache_db::Result<()> {
/// let load = move || async move {
///     let mut connection = queue_for_connection(pool.get()).await?;
///     connection.name(42).await
/// };
/// let name = users.entity::<String>("user", 42).load(load).await?;
/// # assert_eq!(name, "Ada");
/// # Ok(())
/// # }
/// ```
pub fn queue_for_connection<F: Future>(connection: F) -> impl Future<Output = F::Output> {
    queue(connection, || true)
}
