//! The queries of a follower on the catalog of PostgreSQL.

use std::time::Duration;

use ::sqlx::Pool;
use hydracache_runtime::db_support::ReportedTag;
use tokio::time::timeout;

use crate::outbox::statement::Statement;
use crate::outbox::{Dialect, OutboxDatabase};

/// A new connection needs some time to read the catalog, however short the maximum lag is.
const LEAST_TIMEOUT: Duration = Duration::from_millis(500);

/// Selects [`Tables::hash`], [`Tables::columns`], the first table that lacks a trigger, the first
/// function that any role may use, and [`Tables::idle_functions`].
const TABLES: &str = include_str!("catalog.sql");

/// One line for each tag that triggers report: the table, a tab and the template.
///
/// The query reads the tags from the source text of each trigger function. So the query also finds triggers
/// from a migration, and the entity triggers of earlier releases.
const REPORTED_TAGS: &str = r"
    with tags as materialized (
        select pg_proc.oid, coalesce(found[1], found[2] || ':{id}') as tag
        from pg_proc, regexp_matches(prosrc, '-- Reports the tag ([^\n]*)|''row'', ''([^'']*)'' \|\| '':''', 'g') found
        where proname like 'hydracache\_%'
            and prosecdef
            and prorettype = 'trigger'::regtype
            and pronamespace = (select relnamespace from pg_class where oid = 'hydracache_outbox'::regclass)
    )
    select coalesce(string_agg(distinct relname || chr(9) || tag, chr(10)), ''), null::text
    from tags
    join pg_trigger on tgfoid = tags.oid
    join pg_class on pg_class.oid = tgrelid";

/// Recovery from a crash resets the statistics.
const LAST_CRASH: &str =
    "select coalesce(extract(epoch from stats_reset)::text, ''), null::text from pg_stat_bgwriter";

/// The tables with triggers.
#[derive(Debug, Default)]
pub(super) struct Tables {
    /// Changes when a table is replaced or rewritten, and with its partitions and triggers.
    pub(super) hash: String,
    /// One line for each column: its table and name, a space, and an id that survives renaming.
    pub(super) columns: String,
    /// The worst one.
    pub(super) limitation: Option<Limitation>,
    /// The source of each trigger function that a table does not call, with a form feed between two.
    pub(super) idle_functions: Option<String>,
}

/// What needs attention in the database.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Limitation {
    MissingTriggers { table: String },
    PublicFunction { function: String },
    UnreadableCatalog { error: String },
}

impl Limitation {
    /// The effect and the fix.
    pub(super) fn explanation(&self) -> &'static str {
        match self {
            Self::MissingTriggers { .. } => {
                "a table lacks its triggers, so the values that depend on it are not cached; run \
                 `install_triggers` again after replacing a table or adding a partition, or enable them if \
                 they are disabled"
            }
            Self::PublicFunction { .. } => {
                "any role may use the function of the triggers, and so write to the outbox; run \
                 `install_triggers` of this release"
            }
            Self::UnreadableCatalog { .. } => {
                "the follower cannot read the catalog, so it does not notice replaced or rewritten tables; \
                 grant it `select` on the tables of `pg_catalog`"
            }
        }
    }

    /// What it concerns, for the log and the list of problems.
    pub(super) fn subject(&self) -> String {
        match self {
            Self::MissingTriggers { table } => format!("table {table}"),
            Self::PublicFunction { function } => format!("function {function}"),
            Self::UnreadableCatalog { error } => format!("error {error}"),
        }
    }
}

/// `None` if a later attempt may succeed.
pub(super) async fn tables<DB: OutboxDatabase>(pool: &Pool<DB>, limit: Duration) -> Option<Tables> {
    match ask::<DB, _>(DB::fetch_catalog(pool, Statement::new(TABLES, [])), limit).await {
        Answer::Row((hash, columns, without_triggers, public_function, idle_functions)) => {
            let limitation = match (without_triggers, public_function) {
                (Some(table), _) => Some(Limitation::MissingTriggers { table }),
                (None, Some(function)) => Some(Limitation::PublicFunction { function }),
                (None, None) => None,
            };
            Some(Tables { hash, columns, limitation, idle_functions })
        }
        Answer::Refused(error) => {
            Some(Tables { limitation: Some(Limitation::UnreadableCatalog { error }), ..Tables::default() })
        }
        Answer::TryLater => None,
    }
}

/// `None` if a later attempt may succeed.
pub(super) async fn reported_tags<DB: OutboxDatabase>(
    pool: &Pool<DB>,
    limit: Duration,
) -> Option<Vec<ReportedTag>> {
    let lines = text(pool, REPORTED_TAGS, limit).await?;
    Some(lines.lines().filter_map(reported_tag).collect())
}

fn reported_tag(line: &str) -> Option<ReportedTag> {
    let (table, template) = line.rsplit_once('\t')?;
    Some(ReportedTag { table: table.to_owned(), template: template.to_owned() })
}

/// A text that changes with each crash. `None` if a later attempt may succeed.
pub(super) async fn last_crash<DB: OutboxDatabase>(pool: &Pool<DB>, limit: Duration) -> Option<String> {
    text(pool, LAST_CRASH, limit).await
}

async fn text<DB: OutboxDatabase>(pool: &Pool<DB>, sql: &'static str, limit: Duration) -> Option<String> {
    match ask::<DB, _>(DB::fetch_texts(pool, Statement::new(sql, [])), limit).await {
        Answer::Row((text, _)) => Some(text),
        Answer::Refused(_) => Some(String::new()),
        Answer::TryLater => None,
    }
}

enum Answer<T> {
    Row(T),
    /// This server will always answer with this error.
    Refused(String),
    TryLater,
}

/// In other databases than PostgreSQL, the query does not run, and its row is empty.
async fn ask<DB: OutboxDatabase, T: Default>(
    query: impl Future<Output = ::sqlx::Result<T>>,
    limit: Duration,
) -> Answer<T> {
    if DB::DIALECT != Dialect::Postgres {
        return Answer::Row(T::default());
    }
    // The query gets only a part of the limit, so that a connection that hangs hardly delays the pass that
    // notices it.
    match timeout(LEAST_TIMEOUT.max(limit / 4), query).await {
        Ok(Ok(row)) => Answer::Row(row),
        Ok(Err(error)) if is_permanent(&error) => Answer::Refused(error.to_string()),
        Ok(Err(_)) | Err(_) => Answer::TryLater,
    }
}

/// The class `42` has missing rights and objects, and `0A` missing features.
fn is_permanent(error: &::sqlx::Error) -> bool {
    let Some(error) = error.as_database_error() else { return false };
    error.code().is_some_and(|code| code.starts_with("42") || code.starts_with("0A"))
}
