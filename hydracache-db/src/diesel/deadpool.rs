//! Cached queries on pools of deadpool.

use ::diesel_async::pooled_connection::deadpool::Pool;
use hydracache_runtime::CacheValue;

use super::async_source::{AsyncRead, DieselAsyncSource, Fetch};
use crate::boxed::BoxError;
use crate::connection_queue::queue_for_connection;
use crate::error::Result;

// A macro, because the bounds that the pool needs for a generic connection cannot be written here.
macro_rules! pool_of {
    ($connection:ty) => {
        impl DieselAsyncSource<'static> for &Pool<$connection> {
            type Connection = $connection;

            async fn read<V, Q>(self, read: AsyncRead<V>, query: Q) -> Result<V>
            where
                V: CacheValue,
                Q: Fetch<$connection, V> + Send + 'static,
            {
                let pool = self.clone();
                let load = async move {
                    let mut connection = queue_for_connection(pool.get()).await?;
                    Ok::<_, BoxError>(query.fetch(&mut *connection).await?)
                };
                read.0.load_on_pool(load).await
            }
        }
    };
}

#[cfg(feature = "diesel-async-postgres")]
pool_of!(::diesel_async::AsyncPgConnection);
#[cfg(feature = "diesel-async-mysql")]
pool_of!(::diesel_async::AsyncMysqlConnection);
