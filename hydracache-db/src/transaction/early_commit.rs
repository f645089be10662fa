//! Changes that a rollback does not undo, in MySQL and MariaDB.
//!
//! A statement such as `ALTER TABLE` commits the transaction, and a table of MyISAM has no transactions at
//! all. The drivers report neither.

/// Statements of which one fails if a rollback would leave changes behind.
///
/// The first clears the warnings of earlier statements, which MariaDB does only for one that reads a table.
/// Outside a transaction a savepoint ends with its statement. A rollback to it warns if the transaction has
/// changed a table without transactions, and the last statement turns that warning into an error.
pub(crate) const PROBE: [&str; 4] = [
    "SELECT 1 FROM (SELECT 1) AS one LIMIT 0",
    "SAVEPOINT hydracache_probe",
    "ROLLBACK TO SAVEPOINT hydracache_probe",
    "SELECT IF(@@warning_count > 0, (SELECT 1 UNION SELECT 2), 0)",
];
