//! Arguments that are pools of sqlx. `engine/databases.rs` says what their database decides.
//!
//! | file | contains |
//! |---|---|
//! | `probe.rs` | finds a pool behind references and pointers, at compile time |
//! | `address.rs` | the database in the options of a pool |

mod address;
mod probe;

pub use self::address::{OldPool, PoolOptions, database_in};
pub use self::probe::{Argument, FindInnermost, FindPool, Innermost};
use super::{CachedFn, Description, Entries};
use crate::engine::Engine;
pub use crate::entry::database::Database;
use crate::entry::options::CacheOptions;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::runtime::with_function;

/// The pools among some arguments. The type tells whether there is one, so that a hit without a pool has no
/// code for it.
pub trait Pools: Copy {
    /// Their database. `None` if no argument is a pool.
    fn database(self) -> Option<Database>;
}

/// An argument that is not a pool.
#[derive(Debug, Clone, Copy)]
pub struct NoPool;

impl Pools for NoPool {
    #[inline]
    fn database(self) -> Option<Database> {
        None
    }
}

impl Pools for Option<Database> {
    #[inline]
    fn database(self) -> Option<Database> {
        self
    }
}

impl<A: Pools, B: Pools> Pools for (A, B) {
    #[inline]
    fn database(self) -> Option<Database> {
        match (self.0.database(), self.1.database()) {
            (Some(first), Some(second)) => Some(first.and(second)),
            (first, second) => first.or(second),
        }
    }
}

/// A cached function with the pools of one call.
#[derive(Debug)]
pub struct OnPools<F, P>(F, P);

impl<F: CachedFn, P: Pools> CachedFn for OnPools<F, P> {
    type Value = F::Value;
    type Returned = F::Returned;

    #[inline]
    fn describe(&self) -> Description<F::Returned> {
        self.0.describe()
    }

    #[inline]
    fn database(&self) -> Option<Database> {
        self.1.database()
    }
}

impl<'c, F> Entries<'c, F> {
    /// The entries that a call with these pools may use.
    #[inline]
    pub fn on_pools<P>(self, pools: P) -> Entries<'c, OnPools<F, P>> {
        Entries { function: OnPools(self.function, pools), cache: self.cache, declined: self.declined }
    }
}

/// The options of a load with these pools.
#[inline]
pub fn with_pools(mut options: CacheOptions, pools: impl Pools) -> CacheOptions {
    options.database = pools.database();
    options
}

impl CallSite {
    /// Whether the entries of the function record their database. A hit need not ask, because an entry
    /// without one serves every call.
    pub(in crate::codegen) fn tells_databases_apart(&'static self, engine: &Engine) -> bool {
        let lag = with_function(self, |state| state?.configured_lag()).or(self.lag());
        let reads_replicas = lag.is_some_and(|lag| !lag.is_zero());
        !(self.has_one_database() || engine.config().has_one_database || reads_replicas)
    }
}
