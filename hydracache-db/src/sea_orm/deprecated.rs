//! Names of earlier releases.

use crate::boxed::BoxError;
use crate::cache::DbCache;
use crate::error::Result;
use crate::query::former_trait;

former_trait!(SeaOrmQueryExt {
    fn sea_one[E, F, Fut](load: F) -> [impl Future<Output = Result<T>> + Send]
    use[Self, T, E, F, Fut]
    where [
        E: Into<BoxError>,
        F: FnOnce() -> Fut + Send,
        Fut: Future<Output = std::result::Result<T, E>> + Send + 'static,
    ];

    fn sea_optional[E, F, Fut](load: F) -> [impl Future<Output = Result<Option<T>>> + Send]
    use[Self, T, E, F, Fut]
    where [
        E: Into<BoxError>,
        F: FnOnce() -> Fut + Send,
        Fut: Future<Output = std::result::Result<Option<T>, E>> + Send + 'static,
    ];

    fn sea_all[E, F, Fut](load: F) -> [impl Future<Output = Result<Vec<T>>> + Send]
    use[Self, T, E, F, Fut]
    where [
        E: Into<BoxError>,
        F: FnOnce() -> Fut + Send,
        Fut: Future<Output = std::result::Result<Vec<T>, E>> + Send + 'static,
    ];
});

/// Another name of [`DbCache`]. It works without a warning.
pub type SeaOrmCache = DbCache;
