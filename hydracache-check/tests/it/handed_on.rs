//! Queries that a function passes on, and transactions behind a type that the check does not know.

use crate::placement::places;
use crate::project::assert_cases;

const QUERY: &str = r#"sqlx::query("delete from boats").bind(1)"#;

/// `f` also runs another statement.
fn places_of_body(body: &str) -> String {
    let code = format!("async fn f() {{ query(\"select 1\").execute(db).await;\n{body}; }}");
    places(&code.replace("QUERY", QUERY))
}

#[test]
fn a_query_that_is_passed_on_is_refused() {
    let cases = [
        "queue.send(QUERY).await",
        "enqueue((QUERY, reply))",
        "self.pending.push(QUERY)",
        "queue.extend(ids.iter().map(|id| QUERY))",
        "self.next = Some(QUERY)",
        "queue.send(vec![QUERY])",
        "let job = Job { query: QUERY };\n queue.send(job)",
        "let mut job = QUERY;\n job = job.bind(2);\n queue.send(job)",
        "let job;\n job = QUERY;\n queue.send(job)",
        "let job = match kind { 1 => { QUERY } _ => other() };\n queue.send(job)",
        "let sql = \"delete from boats\";\n queue.send(query(sql))",
        "queue.send(query!(\"delete from boats\"))",
        "fn build() -> sqlx::query::Query<'static> { QUERY }\n queue.send(build())",
    ];
    assert_cases(&cases.map(|body| (body, "f?")), places_of_body);
}

#[test]
fn a_query_that_is_run_is_not_refused() {
    let cases = [
        "db.execute(QUERY).await",
        "let mut job = QUERY;\n for id in ids { job = job.bind(id); }\n job.execute(db).await",
        "let job = if all { QUERY } else { query(\"select 2\") };\n log(job.execute(db).await)",
        "let job = QUERY;\n let job = job.execute(db).await;\n queue.send(job)",
        "QUERY.execute(db).await;\n queue.send(query(\"select name from boats\"))",
    ];
    assert_cases(&cases.map(|body| (body, "f")), places_of_body);
}

#[test]
fn an_unknown_type_that_is_used_as_a_connection_may_be_a_transaction() {
    let cases = [
        ("async fn f(mut work: layer::Work) { QUERY.execute(&mut work).await; }", "f?"),
        ("async fn f(mut work: layer::Work) { QUERY.execute(work.as_mut()).await; }", "f?"),
        (
            "async fn f(mut work: layer::Work) { all.map(|work| 1); let work = QUERY.execute(&mut work).await; }",
            "f?",
        ),
        ("struct Own(layer::Work); async fn f(mut own: Own) { QUERY.execute(&mut *own.0).await; }", "f?"),
        ("async fn f(mut work: layer::Work) { let db = &mut *work; QUERY.execute(db).await; }", "f?"),
        (
            "async fn inner(id: i64, db: &mut PgConnection) { QUERY.execute(db).await; }
            async fn f(mut work: layer::Work) { inner(1, &mut work).await; }",
            "f?",
        ),
        (
            "async fn inner(db: &mut layer::Work) { QUERY.execute(db).await; }
            async fn f(mut work: layer::Work) { inner(&mut work).await; }",
            "f?",
        ),
        ("async fn f(mut work: layer::Work) { QUERY.execute(&mut work).await; work.commit().await; }", "f"),
    ];
    assert_cases(&cases, |code| places(&code.replace("QUERY", QUERY)));
}

#[test]
fn a_pool_or_a_connection_is_no_transaction() {
    let cases = [
        "async fn f(State(app): State<App>) { QUERY.execute(&app.pool).await; }",
        "async fn f(pool: &PgPool) { QUERY.execute(pool).await; }",
        "async fn f(db: &PgPool) { let mut db = db.acquire().await?; QUERY.execute(&mut *db).await; }",
        "async fn f(pool: &PgPool) { QUERY.execute(&mut *pool.acquire().await?).await; }",
        "async fn f(app: &mut App) { QUERY.execute(&app.db).await; }",
        "async fn f(db: &DatabaseConnection) { QUERY.execute(db).await; }",
        "async fn f(db: Option<PgPool>) { if let Ok(mut db) = open(db) { QUERY.execute(&mut db).await; } }",
        "fn f(db: &mut impl GenericClient) { QUERY.execute(db); } fn handler(db: &mut Client) { f(db); }",
        "async fn f(db: &mut PgConnection) { QUERY.execute(db).await; }
        async fn handler(mut db: PooledConnection<Manager>) { f(&mut db).await; }",
        "struct Own(PoolConnection<Pg>); async fn f(Own(mut db): Own) { QUERY.execute(&mut *db).await; }",
        "fn f(db: &mut PgConnection, form: &mut Form) { QUERY.execute(db); }
        fn handler(pool: &Pool, mut form: Form) { f(&mut pool.get()?, &mut form); }",
    ];
    assert_cases(&cases.map(|code| (code, "f")), |code| places(&code.replace("QUERY", QUERY)));
}
