//! What the triggers of PostgreSQL add to the update of one row, including its commit.

use std::time::Instant;

use hydracache_db::{CacheEntity, postgres};
use sqlx::{AssertSqlSafe, PgConnection, PgPool, Postgres};

use crate::commits::median;
use crate::database::{ROWS, Server};

struct Account;

impl CacheEntity for Account {
    type Id = i64;
    const ENTITY: &'static str = "account";
    const COLLECTION: Option<&'static str> = Some("accounts");
    const TABLE: Option<&'static str> = Some("accounts");
    const ID_COLUMN: Option<&'static str> = Some("id");
}

const UPDATES: [&str; 2] = [
    "update plain set balance = balance + 1 where id = $1",
    "update accounts set balance = balance + 1 where id = $1",
];

pub(crate) async fn measure(pool: &PgPool) {
    Postgres::run(
        pool,
        "create table plain (like accounts including all); insert into plain select * from accounts",
    )
    .await;
    postgres::install_triggers::<Account>(pool).await.unwrap();
    let mut connection = pool.acquire().await.unwrap();
    let fsync: String = sqlx::query_scalar("show fsync").fetch_one(pool).await.unwrap();
    for rows in [0, 100_000, 1_000_000] {
        let fill = format!(
            "insert into hydracache_outbox (kind, name) select 'row', 'account:1' from generate_series(1, {rows})"
        );
        for sql in ["truncate hydracache_outbox", &fill, "vacuum analyze", "checkpoint"] {
            Postgres::run(pool, sql).await;
        }
        let mut micros = [Vec::new(), Vec::new()];
        for round in 0..3_000 {
            for (micros, update) in micros.iter_mut().zip(UPDATES) {
                let begin = Instant::now();
                sqlx::query(update).bind(round * 7_919 % ROWS).execute(&mut *connection).await.unwrap();
                micros.push(begin.elapsed().as_secs_f64() * 1e6);
            }
        }
        let [plain, with] = micros.map(median);
        println!(
            "PostgreSQL, fsync {fsync}, {rows} outbox rows: an update takes {plain:.0} µs, with triggers {with:.0} µs: {:.2} ×",
            with / plain
        );
    }
}

/// Each case: its name, its table, and the column that it changes. The first is the base of the ratios.
const CASES: [(&str, &str, &str); 6] = [
    ("no triggers", "plain_files", "size"),
    ("the triggers of an entity", "files", "size"),
    ("these and one tag", "tagged_files", "size"),
    ("one tag without an entity", "untyped_files", "size"),
    ("an entity with an ignored column; another changes", "counted_files", "size"),
    ("an entity with an ignored column; only that changes", "counted_files", "downloads"),
];

macro_rules! entities {
    ($($name:ident in $table:literal),*) => {$(
        struct $name;

        impl CacheEntity for $name {
            type Id = i64;
            const ENTITY: &'static str = "file";
            const COLLECTION: Option<&'static str> = Some($table);
            const TABLE: Option<&'static str> = Some($table);
            const ID_COLUMN: Option<&'static str> = Some("id");
        }
    )*};
}
entities!(File in "files", TaggedFile in "tagged_files", CountedFile in "counted_files");

/// The processor time of the server's process so far, in microseconds. It needs Linux and a superuser.
async fn server_time(connection: &mut PgConnection) -> f64 {
    let sql = "select split_part(pg_read_file('/proc/self/schedstat'), ' ', 1)::float8 / 1000";
    sqlx::query_scalar(sql).fetch_one(connection).await.unwrap()
}

/// Processor time hardly depends on the disk. The cases take turns, so other work slows all alike.
pub(crate) async fn measure_options(pool: &PgPool) {
    for table in ["plain_files", "files", "tagged_files", "untyped_files", "counted_files"] {
        let create = format!(
            "drop table if exists {table};
            create table {table} (id bigint primary key, release_id bigint, name text, size bigint, downloads bigint);
            insert into {table} select id, id / 10, repeat('x', 200), 0, 0 from generate_series(0, {ROWS}) id"
        );
        Postgres::run(pool, &create).await;
    }
    for triggers in [
        postgres::triggers::<File>(),
        postgres::triggers::<TaggedFile>().unwrap().with_tag("release:{release_id}"),
        postgres::table_triggers("untyped_files", "release:{release_id}"),
        postgres::triggers::<CountedFile>().unwrap().ignore_columns(["downloads"]),
    ] {
        triggers.unwrap().install(pool).await.unwrap();
    }
    let mut connection = pool.acquire().await.unwrap();
    let mut micros = CASES.map(|_| Vec::new());
    for round in 0..15 {
        for (micros, (_, table, column)) in micros.iter_mut().zip(CASES) {
            let update = format!("update {table} set {column} = {column} + 1 where id = $1");
            let before = server_time(&mut connection).await;
            for nth in 0..100 {
                let query =
                    sqlx::query(AssertSqlSafe(update.as_str())).bind((100 * round + nth) * 7_919 % ROWS);
                query.execute(&mut *connection).await.unwrap();
            }
            micros.push((server_time(&mut connection).await - before) / 100.0);
        }
    }
    let medians = micros.map(median);
    for ((name, ..), with) in CASES.into_iter().zip(medians) {
        println!(
            "PostgreSQL, {name}: an update takes {with:.0} µs of the server: {:.2} ×",
            with / medians[0]
        );
    }
}
