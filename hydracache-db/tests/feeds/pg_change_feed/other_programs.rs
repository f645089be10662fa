//! The triggers run inside the transactions of other programs, which must not notice them.

use std::time::Instant;

use sqlx::{AssertSqlSafe, Connection as _, PgConnection};

use crate::pg_change_feed::{Service, run, servers};

/// A service with a full outbox, and a table `plain` that is like `users` without its triggers.
async fn service() -> Option<Service> {
    let service = Service::start().await?;
    // Enough rows that the server uses the index, and locks single rows.
    run(&service.pool, "insert into users select id, 'x' from generate_series(4, 5000) id").await;
    run(
        &service.pool,
        "create table plain (like users including all); insert into plain select * from users",
    )
    .await;
    run(&service.pool, "insert into hydracache_outbox (xid, kind, name) select '3', 'row', 'x' from generate_series(1, 100000)").await;
    service.write("analyze").await;
    Some(service)
}

/// The number of changed rows, or the code of the error.
async fn outcome(connection: &mut PgConnection, sql: &str) -> String {
    match sqlx::raw_sql(AssertSqlSafe(sql)).execute(connection).await {
        Ok(done) => done.rows_affected().to_string(),
        Err(error) => format!("error {}", error.as_database_error().unwrap().code().unwrap()),
    }
}

/// Runs a program with its own role, schema and two connections on a table. Returns the outcome of each
/// statement.
async fn other_program(service: &Service, table: &str) -> Vec<String> {
    let role = servers::unique("other");
    let own =
        format!("create schema authorization {role} create table hydracache_outbox (other int not null)");
    run(&service.pool, &format!("create role {role}; grant all on {table} to {role}; {own}")).await;
    let options =
        (*service.pool.connect_options()).clone().options([("role", &role), ("search_path", &role)]);
    let connect = async || PgConnection::connect_with(&options).await.unwrap();
    let (mut connections, mut outcomes) = ([connect().await, connect().await], Vec::new());
    let mut both = async |sql: &str| {
        for (connection, id) in connections.iter_mut().zip(["1001", "4001"]) {
            let sql =
                sql.replace("$table", &format!("public.{table}")).replace("$id", id).replace("$role", &role);
            outcomes.push(outcome(connection, &sql).await);
        }
    };
    for level in ["read committed", "repeatable read", "serializable"] {
        for end in [
            &["prepare transaction '$role$id'", "commit prepared '$role$id'"][..],
            &["commit"],
            &["rollback"],
        ] {
            both(&format!("begin isolation level {level}")).await;
            for sql in ["update $table set name = name || 'y' where id = $id"; 2].iter().chain(end) {
                both(sql).await;
            }
        }
    }
    for sql in [
        "create temp table own (id serial); insert into own default values; \
         insert into $table values (-$id, 'x'); select from own where id = currval('own_id_seq')",
        "insert into $table values ($id, 'x') on conflict (id) do update set name = 'z'",
        "update $table set id = id + 10000 where id between $id and $id + 1500",
        "delete from $table where id < $id",
        "truncate $table",
    ] {
        both(sql).await;
    }
    outcomes
}

#[tokio::test]
async fn another_program_gets_the_same_results_with_and_without_triggers() {
    let Some(service) = service().await else { return };
    // After a quiet time, so that the first write is one that would notify.
    run(&service.pool, "select setval(oid, 1) from pg_class where relname like '%notified'").await;
    let with_triggers = other_program(&service, "users").await;
    assert_eq!(with_triggers, other_program(&service, "plain").await);
    assert!(!with_triggers.iter().any(|outcome| outcome.starts_with("error")), "{with_triggers:?}");
}

/// Drivers such as PDO ask for the id of a new row with `lastval()`.
#[tokio::test]
async fn the_last_value_of_a_session_is_still_its_own() {
    let Some(service) = Service::start().await else { return };
    let mut connection = service.pool.acquire().await.unwrap();
    outcome(
        &mut connection,
        "create sequence own start 500; insert into users values (nextval('own'), 'Joan')",
    )
    .await;
    assert_eq!(
        sqlx::query_scalar::<_, i64>("select lastval()").fetch_one(&mut *connection).await.unwrap(),
        500
    );
}

/// The limit is wide, because the test server does not flush its commits. The benchmark `triggers` has the
/// exact figure.
#[tokio::test]
#[ignore = "only in the soak"]
async fn a_full_outbox_does_not_slow_writes_down() {
    let Some(service) = service().await else { return };
    let mut connection = service.pool.acquire().await.unwrap();
    let mut fastest = [f64::MAX; 2];
    for _ in 0..200 {
        for (fastest, table) in fastest.iter_mut().zip(["users", "plain"]) {
            let begin = Instant::now();
            assert_eq!(
                outcome(&mut connection, &format!("update {table} set name = 'y' where id = 1")).await,
                "1"
            );
            *fastest = fastest.min(begin.elapsed().as_secs_f64());
        }
    }
    assert!(fastest[0] < 5.0 * fastest[1], "{fastest:?}");
}

#[tokio::test]
async fn a_renamed_column_fails_no_write_and_leaves_nothing_stale() {
    let Some(service) = Service::start().await else { return };
    service.name(1).await;
    let rename = |from, to| format!("alter table users rename {from} to {to};");
    service
        .write(
            &(rename("id", "number")
                + "update users set name = 'Augusta';"
                + rename("number", "id").as_str()),
        )
        .await;
    assert_eq!(service.name(1).await.as_deref(), Some("Augusta"));
}

#[tokio::test]
async fn deadlocks_and_serialization_failures_still_reach_the_writer() {
    let Some(service) = Service::start().await else { return };
    let mut first = service.pool.acquire().await.unwrap();
    let mut second = service.pool.acquire().await.unwrap();
    let [ada, grace] = [1, 2].map(|id| format!("update users set name = name || '!' where id = {id}"));
    outcome(&mut first, &format!("begin; set local deadlock_timeout = 20; {ada}")).await;
    outcome(&mut second, &format!("begin; set local deadlock_timeout = 20; {grace}")).await;
    let mut both: [String; 2] = tokio::join!(outcome(&mut first, &grace), outcome(&mut second, &ada)).into();
    both.sort();
    assert_eq!(both, ["1", "error 40P01"]);

    for connection in [&mut first, &mut second] {
        outcome(connection, "rollback").await;
        outcome(connection, "begin isolation level serializable; select max(name) from users").await;
    }
    assert_eq!(outcome(&mut first, &format!("{ada}; commit")).await, "1");
    assert_eq!(outcome(&mut second, &format!("{grace}; commit")).await, "error 40001");
}
