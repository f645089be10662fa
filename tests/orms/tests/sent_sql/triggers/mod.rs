//! Compares the changes that the check expects of a write with the rows that a real database changes.

mod cases;

use std::collections::{BTreeMap, BTreeSet};
use std::{fs, process};

use sqlx::{AssertSqlSafe, Connection, MySqlConnection, PgConnection, SqliteConnection};
use test_tools::servers;

use self::cases::Case;

/// `b.n` refers to `a`.
const SCHEMA: &str = "
    create table a (id bigint primary key, n bigint, m bigint);
    create table b (id bigint primary key, n bigint, m bigint, foreign key (n) references a (id) on delete cascade);
    create table c (id bigint primary key, n bigint, m bigint);
    create table d (id bigint primary key, n bigint, m bigint);
    insert into a values (1, 0, 0), (2, 0, 0);
    insert into b values (1, 1, 0);
    insert into c values (1, 0, 0);
    insert into d values (1, 0, 0);";

type Row = (i64, Option<i64>, Option<i64>);
type Rows = BTreeMap<(&'static str, i64), [Option<i64>; 2]>;

enum Database {
    Sqlite(SqliteConnection),
    Postgres(PgConnection),
    Mariadb(MySqlConnection),
}

impl Database {
    async fn run(&mut self, sql: &str) {
        let statements = sqlx::raw_sql(AssertSqlSafe(sql));
        let result = match self {
            Self::Sqlite(connection) => statements.execute(connection).await.map(drop),
            Self::Postgres(connection) => statements.execute(connection).await.map(drop),
            Self::Mariadb(connection) => statements.execute(connection).await.map(drop),
        };
        result.unwrap_or_else(|error| panic!("{error}: {sql}"));
    }

    async fn rows(&mut self) -> Rows {
        let mut all = Rows::new();
        for table in ["a", "b", "c", "d"] {
            let sql = AssertSqlSafe(format!("select id, n, m from {table}"));
            let rows: sqlx::Result<Vec<Row>> = match self {
                Self::Sqlite(connection) => sqlx::query_as(sql).fetch_all(connection).await,
                Self::Postgres(connection) => sqlx::query_as(sql).fetch_all(connection).await,
                Self::Mariadb(connection) => sqlx::query_as(sql).fetch_all(connection).await,
            };
            all.extend(rows.unwrap().into_iter().map(|(id, n, m)| ((table, id), [n, m])));
        }
        all
    }

    /// Requires that the check finds each change, and nothing else but the case's surplus.
    async fn compare(&mut self, case: &Case) {
        self.run(SCHEMA).await;
        self.run(case.migration).await;
        let before = self.rows().await;
        self.run(case.write).await;
        let done = changes(&before, &self.rows().await);
        let found = found(case);
        let missed: Vec<_> = done.difference(&found).collect();
        assert!(missed.is_empty(), "missed {missed:?}: {}", case.migration);
        let surplus: Vec<_> = found.difference(&done).collect();
        assert_eq!(surplus, case.surplus, "{}", case.migration);
    }
}

fn changes(before: &Rows, after: &Rows) -> BTreeSet<String> {
    let mut changes = BTreeSet::new();
    for row @ (table, _) in before.keys().chain(after.keys()) {
        match (before.get(row), after.get(row)) {
            (Some(old), Some(new)) => {
                let changed = ["n", "m"].into_iter().enumerate().filter(|&(at, _)| old[at] != new[at]);
                changes.extend(changed.map(|(_, column)| format!("updates {table}.{column}")));
            }
            (Some(_), None) => changes.extend([format!("deletes {table}")]),
            (None, _) => changes.extend([format!("inserts {table}")]),
        }
    }
    changes
}

fn found(case: &Case) -> BTreeSet<String> {
    let project = tempfile::tempdir().unwrap();
    fs::write(project.path().join("1.sql"), format!("{SCHEMA}\n{}", case.migration)).unwrap();
    fs::write(project.path().join("lib.rs"), format!("fn f() {{ query({:?}); }}", case.write)).unwrap();
    let mut facts = hydracache_check::queries().directory(project.path()).tables().remove("f").unwrap();
    facts.retain(|fact| !fact.starts_with("reads "));
    facts
}

#[tokio::test]
async fn the_check_finds_what_sqlite_changes() {
    for case in cases::SQLITE {
        Database::Sqlite(SqliteConnection::connect("sqlite::memory:").await.unwrap()).compare(case).await;
    }
}

#[tokio::test]
async fn the_check_finds_what_postgres_changes() {
    let Some(url) = servers::postgres() else { return };
    for case in cases::POSTGRES {
        let mut database = Database::Postgres(PgConnection::connect(&url).await.unwrap());
        // Nothing is committed, so the schema goes with the connection.
        let name = format!("check_triggers_{}", process::id());
        database.run(&format!("begin; create schema {name}; set search_path to {name}")).await;
        database.compare(case).await;
    }
}

#[tokio::test]
async fn the_check_finds_what_mariadb_changes() {
    let Some(url) = servers::server("HYDRACACHE_TEST_MARIADB") else { return };
    for case in cases::MARIADB {
        let mut database = Database::Mariadb(MySqlConnection::connect(&url).await.unwrap());
        let name = format!("check_triggers_{}", process::id());
        database.run(&format!("create or replace database {name}; use {name}")).await;
        database.compare(case).await;
        database.run(&format!("drop database {name}")).await;
    }
}
