//! Recognises the connections of databases by the names of their types.
//!
//! Generic code has nothing else: behind `impl ConnectionTrait` there is a pool or a transaction. Names also
//! cover the versions of a driver that no feature knows.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::base::type_names::generic_of_std;

/// The crates that have the types of connections.
const DRIVERS: [&str; 14] = [
    "sea_orm",
    "sqlx_core",
    "sqlx_postgres",
    "sqlx_mysql",
    "sqlx_sqlite",
    "diesel",
    "diesel_async",
    "postgres",
    "tokio_postgres",
    "deadpool_postgres",
    "rusqlite",
    "mysql",
    "mysql_async",
    "hydracache_db",
];

/// The rest of a name after one reference, smart pointer or `Option`. `None` if the name begins with none.
fn pointee(name: &str) -> Option<&str> {
    match generic_of_std(name) {
        Some(("Option" | "Arc" | "Rc" | "Box", pointee)) => Some(pointee),
        _ => name.strip_prefix("&mut ").or_else(|| name.strip_prefix('&')),
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::codegen) enum ConnectionType {
    Pool,
    Transaction,
    /// The enum `DatabaseExecutor` of SeaORM. Its first variant is a pool, and the others are transactions.
    PoolOrTransaction,
    /// One connection, which has the same type inside and outside a transaction.
    Single,
    /// Another type that is generic over a transaction or a borrowed connection, such as a repository.
    AroundTransaction,
    /// The `RestrictedConnection` of SeaORM, or a type that is generic over one. It is in no transaction, but
    /// checks the permissions of one user in each query.
    Restricted,
    Other,
}

impl ConnectionType {
    /// In the order of the declaration, because [`of`](Self::of) uses the number of a variant as its index.
    const ALL: [Self; 7] = [
        Self::Pool,
        Self::Transaction,
        Self::PoolOrTransaction,
        Self::Single,
        Self::AroundTransaction,
        Self::Restricted,
        Self::Other,
    ];

    /// The kind of the type with this name. Each hit of a generic function asks, so the answers are
    /// remembered by the address of the name.
    #[inline]
    pub(in crate::codegen) fn of(name: &'static str) -> Self {
        /// An address of up to 56 bits, the lowest bits of a length, and in three bits the index in `ALL`.
        static KNOWN: [AtomicU64; 251] = [const { AtomicU64::new(0) }; 251];
        let address = name.as_ptr().addr();
        let known = &KNOWN[address % KNOWN.len()];
        let id = (address as u64) << 8 | (name.len() as u64 & 31) << 3;
        // One word holds both the question and its answer, so `Relaxed` is enough. A name that has lost its
        // slot to another one is only read again.
        let found = known.load(Ordering::Relaxed);
        if found & !7 == id {
            return Self::ALL[(found & 7) as usize];
        }
        let read = Self::read(name);
        known.store(id | read as u64, Ordering::Relaxed);
        read
    }

    /// The outermost type behind all pointers decides. Only if that is unknown do its parameters count.
    #[cold]
    fn read(name: &str) -> Self {
        let mut rest = name;
        while let Some(pointee) = pointee(rest) {
            rest = pointee;
        }
        match Self::of_path(rest) {
            Self::Other if Self::may_contain_transaction(rest) => Self::AroundTransaction,
            Self::Other if Self::Restricted.is_part_of(rest) => Self::Restricted,
            outermost => outermost,
        }
    }

    /// Whether any path in the name is of this kind.
    fn is_part_of(self, name: &str) -> bool {
        let is_of_path = |c: char| c.is_alphanumeric() || c == '_' || c == ':';
        name.split(|c| !is_of_path(c)).any(|path| Self::of_path(path) == self)
    }

    /// Whether any part of the name is a transaction, or a borrowed connection that may be in one.
    fn may_contain_transaction(name: &str) -> bool {
        if Self::Transaction.is_part_of(name) {
            return true;
        }
        let mut borrowed = name.split("&mut ").skip(1);
        borrowed.any(|path| Self::of_path(path) == Self::Single)
    }

    /// Reads the path at the start of `text`. Its first segment must be a driver, and its last one decides.
    fn of_path(text: &str) -> Self {
        let path = text.split(['<', '>', ',', ')', ']', ';']).next().unwrap_or_default();
        if !DRIVERS.contains(&path.split(':').next().unwrap_or_default()) {
            return Self::Other;
        }
        match path.rsplit(':').next().unwrap_or_default() {
            "Pool" | "DatabaseConnection" => Self::Pool,
            "RestrictedConnection" => Self::Restricted,
            "DatabaseExecutor" => Self::PoolOrTransaction,
            name if name.ends_with("Transaction") || name == "Savepoint" => Self::Transaction,
            name if name.ends_with("Connection") => Self::Single,
            _ => Self::Other,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::ConnectionType::{self, *};

    #[test]
    fn the_outermost_type_decides() {
        for (name, expected) in [
            ("&sqlx_core::pool::Pool<sqlx_postgres::database::Postgres>", Pool),
            ("r2d2::Pool<diesel::r2d2::ConnectionManager<diesel::pg::connection::PgConnection>>", Other),
            ("&mut sqlx_core::transaction::Transaction<'_, sqlx_sqlite::database::Sqlite>", Transaction),
            ("core::option::Option<&sea_orm::database::transaction::DatabaseTransaction>", Transaction),
            ("tokio_postgres::transaction::Transaction<'_>", Transaction),
            ("alloc::rcs::arc::Arc<sea_orm::database::DatabaseConnection>", Pool),
            ("tokio_postgres::client::Client", Other),
            ("&mut sqlx_postgres::connection::PgConnection", Single),
            ("app::Store<std::sync::Mutex<sqlx_postgres::connection::PgConnection>>", Other),
            ("app::Repo<'_, sea_orm::database::transaction::DatabaseTransaction>", AroundTransaction),
            ("app::Context<&mut sqlx_postgres::connection::PgConnection>", AroundTransaction),
            ("postgres_bank::Transaction", Other),
            ("", Other),
        ] {
            assert_eq!([ConnectionType::of(name), ConnectionType::of(name)], [expected; 2], "{name}");
        }
    }
}
