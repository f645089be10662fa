//! What to do about a failed statement on the outbox tables.

/// Errors that PgBouncer sends by itself.
const OF_POOLER: [&str; 5] = [
    "bouncer",
    "unsupported startup parameter",
    "no more connections allowed",
    "query_wait_timeout",
    "server_login_retry",
];

/// It goes by the text, because Diesel has no error codes, and PgBouncer has one for everything.
pub(super) fn of(error: &str) -> &'static str {
    // The name of a statement of sqlx is the same in each language of the server.
    if error.contains("prepared statement") || error.contains("sqlx_s_") {
        "a pooler in transaction mode mixes up prepared statements: connect directly or in session mode, or use \
         PgBouncer 1.21 or newer with `max_prepared_statements`"
    } else if OF_POOLER.iter().any(|sign| error.contains(sign)) {
        "this is an error of a pooler such as PgBouncer: check its log and its settings, or connect directly"
    } else {
        "if the outbox tables are missing or of an earlier release, run `hydracache_db::outbox::migrate(&pool)`, or \
         the statements of `Dialect::migrations()` or `Dialect::upgrade_from(..)`"
    }
}
