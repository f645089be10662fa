//! Names of earlier releases.

use ::sqlx::Database;

use super::query::SqlxQuery;
use super::source::{ConnectionSource, PoolSource, PooledConnectionSource, SqlxSource, TransactionSource};
use crate::error::Result;
use crate::query::former_trait;

/// A unit struct is both a type and a value.
macro_rules! renamed {
    ($($old:ident => $new:ident, $note:literal;)*) => {$(
        #[doc = concat!("The former name of [`", stringify!($new), "`].")]
        #[deprecated(note = $note)]
        pub type $old = $new;

        #[doc(hidden)]
        #[deprecated(note = $note)]
        #[allow(non_upper_case_globals, reason = "programs use it as a unit struct")]
        pub const $old: $new = $new;
    )*};
}

renamed! {
    OfPool => PoolSource, "use `PoolSource`";
    OfPooled => PooledConnectionSource, "use `PooledConnectionSource`";
    OfConnection => ConnectionSource, "use `ConnectionSource`";
    OfTransaction => TransactionSource, "use `TransactionSource`";
}

former_trait!(SqlxQueryExt {
    fn sqlx_one['c, DB, S, Q, Kind](on: S, query: Q) -> [impl Future<Output = Result<T>> + Send]
    use['c, Self, T, DB, S, Q, Kind]
    where [DB: Database, S: SqlxSource<'c, DB, Kind>, Q: SqlxQuery<DB, T>];

    fn sqlx_optional['c, DB, S, Q, Kind](on: S, query: Q) -> [impl Future<Output = Result<Option<T>>> + Send]
    use['c, Self, T, DB, S, Q, Kind]
    where [DB: Database, S: SqlxSource<'c, DB, Kind>, Q: SqlxQuery<DB, T>];

    fn sqlx_all['c, DB, S, Q, Kind](on: S, query: Q) -> [impl Future<Output = Result<Vec<T>>> + Send]
    use['c, Self, T, DB, S, Q, Kind]
    where [DB: Database, S: SqlxSource<'c, DB, Kind>, Q: SqlxQuery<DB, T>];
});
