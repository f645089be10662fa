//! Connections for followers, outside the pool of the program.

use ::sqlx::{Database, Pool};

use super::{Dialect, OutboxDatabase};

/// Creates a pool with at most `connections` connections and the settings of `pool`, including its hooks such
/// as `after_connect`.
///
/// A follower must not compete with the program for connections. If the pool is busy, the follower would not
/// read the outbox in time and would have to invalidate everything, which makes the pool busier still.
pub(crate) fn own_pool<DB: Database>(pool: &Pool<DB>, connections: u32) -> Pool<DB> {
    let options = pool.options().clone().min_connections(0).max_connections(connections).idle_timeout(None);
    options.connect_lazy_with((*pool.connect_options()).clone())
}

/// The connection of a reader. In MySQL, a dead one must fail and not be replaced silently: only then does
/// the reader notice the return to a server that has answered before.
pub(super) fn reader_pool<DB: OutboxDatabase>(pool: &Pool<DB>) -> Pool<DB> {
    let own = own_pool(pool, 1);
    if DB::DIALECT != Dialect::MySql {
        return own;
    }
    own.options().clone().test_before_acquire(false).connect_lazy_with((*pool.connect_options()).clone())
}
