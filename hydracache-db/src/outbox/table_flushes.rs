//! Reports a table whose writes flush the caches, or invalidate all its rows, again and again.

use std::collections::{HashMap, HashSet};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use hydracache_runtime::HydraCache;
use hydracache_runtime::bus_support::Finding;
use hydracache_runtime::db_support::{ProblemKind, problems_of, report};

use super::reader::Row;
use super::{OutboxKind, OutboxRecord};

/// The number of flushes in one [`SPAN`] that is a problem. A migration or a nightly import stays below it.
const TOO_MANY: u32 = 10;
const SPAN: Duration = Duration::from_secs(3600);

/// The recent flushes of one follower or relay.
#[derive(Debug, Default)]
pub(super) struct TableFlushes(Mutex<HashMap<Flush, Span>>);

#[derive(Debug, Clone, Copy)]
struct Span {
    start: Instant,
    flushes: u32,
    last_flush: Instant,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Flush {
    pub(super) table: String,
    pub(super) cause: Cause,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Cause {
    Truncate,
    RowLimit,
    /// A date that each library writes in its own way. Older triggers also report `IdText` as this.
    IdType,
    /// The text of the Rust id or tenant is unknown. Only this cause spares the values of other tables.
    IdText {
        has_tenant: bool,
    },
    ColumnType {
        function: String,
    },
    Error {
        function: String,
        sqlstate: String,
    },
    /// Triggers of 0.1.18 and earlier record neither the cause nor the table of an entity.
    Unknown,
}

impl TableFlushes {
    /// Rows that are applied together count once: a statement writes one for each function of its table.
    pub(super) fn count(&self, rows: &[Row], caches: &[HydraCache]) {
        let records = rows.iter().flat_map(|row| &row.record);
        let flushes: HashSet<_> =
            records.filter(|record| record.kind == OutboxKind::Table).map(Flush::of).collect();
        for flush in flushes {
            if self.add(&flush, Instant::now()) == TOO_MANY {
                for problems in caches.iter().map(problems_of) {
                    report!(problems, ProblemKind::FeedFlushes, &flush.table, finding = &flush.finding());
                }
            }
        }
    }

    /// Returns the number of such flushes in the current span.
    fn add(&self, flush: &Flush, now: Instant) -> u32 {
        let mut spans = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let empty = Span { start: now, flushes: 0, last_flush: now };
        let span = spans.entry(flush.clone()).or_insert(empty);
        if now.duration_since(span.start) >= SPAN {
            *span = empty;
        }
        span.last_flush = now;
        span.flushes += 1;
        span.flushes
    }

    /// Withdraws the problem of each table that has had no flush for a whole span, as after a migration.
    pub(super) fn withdraw(&self, now: Instant, caches: &[HydraCache]) {
        let mut spans = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let quiet: Vec<_> = spans.extract_if(|_, span| now.duration_since(span.last_flush) >= SPAN).collect();
        for (Flush { table, .. }, _) in quiet {
            if spans.keys().all(|recent| recent.table != table) {
                for problems in caches.iter().map(problems_of) {
                    problems.remove(ProblemKind::FeedFlushes, &table);
                }
            }
        }
    }
}

impl Flush {
    /// The trigger function writes the cause, its own name and the table to `origin`.
    pub(super) fn of(record: &OutboxRecord) -> Self {
        let parts: Vec<_> = record.origin.as_deref().unwrap_or_default().splitn(3, ' ').collect();
        let [cause, function, table] = parts[..] else {
            return Self { table: record.name.clone(), cause: Cause::Unknown };
        };
        let function = function.to_owned();
        let cause = match cause {
            "truncate" => Cause::Truncate,
            "row_limit" => Cause::RowLimit,
            "id_type" => Cause::IdType,
            "id_text" => Cause::IdText { has_tenant: false },
            "id_text_tenant" => Cause::IdText { has_tenant: true },
            "column_type" => Cause::ColumnType { function },
            sqlstate => Cause::Error { function, sqlstate: sqlstate.to_owned() },
        };
        Self { table: table.to_owned(), cause }
    }

    fn finding(&self) -> Finding {
        let Self { table, cause } = self;
        let effect = match cause {
            Cause::IdText { .. } => format!("invalidated the whole table {TOO_MANY} times"),
            _ => format!("caused {TOO_MANY} flushes"),
        };
        Finding::new(
            format_args!("the triggers of `{table}` have {effect} within an hour, {}", cause.text()),
            format_args!("{}", cause.fix()),
        )
    }
}

impl Cause {
    fn text(&self) -> String {
        match self {
            Self::Truncate => "because of `truncate`".to_owned(),
            Self::RowLimit => "because statements exceeded the `row_limit`".to_owned(),
            Self::IdType | Self::IdText { .. } => {
                "because they cannot know how Rust writes its id or its tenant, such as an enum".to_owned()
            }
            Self::ColumnType { .. } => "because a column in a tag now has an unsupported type".to_owned(),
            Self::Error { sqlstate, .. } => format!("because they fail with SQLSTATE {sqlstate}"),
            Self::Unknown => "because of `truncate`, the `row_limit` or a changed column".to_owned(),
        }
    }

    fn fix(&self) -> String {
        match self {
            Self::Truncate => "use `delete` on a small table, or move unrelated functions to another cache".to_owned(),
            Self::RowLimit => {
                "change fewer rows per statement, raise `row_limit`, or move unrelated functions to another cache".to_owned()
            }
            Self::IdType => "keep dates between the years 1 and 9999; for other types, install the triggers again".to_owned(),
            Self::IdText { .. } => "let the `KeySegment` of that type write what the database stores, with \
                                    `const IS_PLAIN: bool = true`, and install the triggers again; a manual \
                                    `CacheEntity` also needs `IS_TENANT_PLAIN`; for a tuple, a float, a time, an \
                                    interval or an array, install them from an entity with `id = String`"
                .to_owned(),
            Self::ColumnType { function } | Self::Error { function, .. } => format!(
                "if a column was renamed, dropped or changed, run `drop function {function} cascade`, and install \
                 the triggers with the current columns"
            ),
            Self::Unknown => "install the triggers again, so that they record the cause".to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flushes_are_counted_by_table_and_forgotten_after_an_hour() {
        let flushes = TableFlushes::default();
        let [users, posts] =
            ["users", "posts"].map(|table| Flush { table: table.to_owned(), cause: Cause::Truncate });
        let start = Instant::now();
        assert_eq!(flushes.add(&users, start), 1);
        assert_eq!(flushes.add(&posts, start), 1);
        assert_eq!(flushes.add(&users, start + SPAN / 2), 2);
        assert_eq!(flushes.add(&users, start + SPAN), 1);
    }

    #[test]
    fn the_problem_ends_an_hour_after_the_last_flush_of_its_table() {
        let (flushes, caches) = (TableFlushes::default(), [HydraCache::local().build()]);
        let runtime = hydracache_runtime::Runtime::builder().cache(caches[0].clone()).build().unwrap();
        let [first, second] =
            [Cause::Truncate, Cause::RowLimit].map(|cause| Flush { table: "users".to_owned(), cause });
        let start = Instant::now();
        flushes.add(&first, start);
        problems_of(&caches[0]).add_finding(ProblemKind::FeedFlushes, "users", &first.finding());
        flushes.add(&second, start + SPAN / 2);
        for (now, listed) in [(start + SPAN, 1), (start + SPAN * 3 / 2, 0)] {
            flushes.withdraw(now, &caches);
            assert_eq!(runtime.problems().len(), listed);
        }
    }
}
