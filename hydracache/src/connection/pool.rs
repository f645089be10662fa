//! Recognises the pools of the sqlx that the `sqlx` feature knows. `recognise_pool_of_sqlx!` adds those of
//! the user's own versions, and takes precedence.

use hydracache_runtime::codegen::pools::Database;

/// Selected for a pool of that sqlx.
pub trait FindKnownPool {
    /// The database of the pool.
    fn __pool(&self) -> Option<Database>;
}

#[cfg(feature = "sqlx")]
impl<A, D: sqlx::Database> FindKnownPool
    for &hydracache_runtime::codegen::pools::Innermost<'_, A, sqlx::Pool<D>>
{
    #[inline]
    fn __pool(&self) -> Option<Database> {
        hydracache_runtime::codegen::pools::database_in(self.get().connect_options())
    }
}
