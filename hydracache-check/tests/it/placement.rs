//! Which function gets an attribute, and when none does.

use crate::project::{Project, assert_cases, assert_contains, failures, pairs, program};

/// The functions that get an attribute. One that the fix mode refuses has a `?`.
pub(crate) fn places(code: &str) -> String {
    let gaps = program("boats").directory(project_of(code).path()).findings().gaps;
    let places = gaps.iter().map(|gap| format!("{}{}", gap.function, if gap.is_refused { "?" } else { "" }));
    places.collect::<Vec<_>>().join(" ")
}

fn report_of(code: &str) -> String {
    failures(program("boats").directory(project_of(code).path()))
}

fn project_of(code: &str) -> Project {
    Project::with_code(&code.replace("WRITE", r#"query("delete from boats").execute(db)"#))
}

#[test]
fn the_function_with_the_outermost_commit_gets_the_attribute() {
    const OUTER: &str = "fn outer(db: &Pool) { let mut tx = db.begin(); inner(&mut tx); tx.commit(); }";
    let cases = [
        "fn inner(db: &mut PgConnection) { let tx = Connection::begin(db); WRITE; tx.commit(); }",
        "fn inner(db: &mut PgConnection) { db.transaction(|db| WRITE); }",
        "fn inner(db: &mut Transaction<'_, Pg>) { let savepoint = db.begin(); WRITE; savepoint.commit(); }",
        "fn inner(db: &impl ConnectionTrait) { WRITE; }",
        "fn inner(db: &mut other::Handle) { WRITE; }",
        "struct Work(Option<Transaction<'static, Pg>>); enum Context { Open { work: Box<Work> } }
         fn inner(db: &mut Context) { WRITE; }",
        "type DbTransaction = sqlx::Transaction<'static, Pg>; fn inner(db: &mut DbTransaction) { WRITE; }",
        "trait Unit { fn save(&mut self); } struct Work(Transaction<'static, Pg>);
         impl Unit for Work { fn save(&mut self) { WRITE; } } fn inner(unit: &mut dyn Unit) { unit.save(); }",
    ];
    assert_cases(&cases.map(|code| (code, "outer")), |code| {
        places(&format!("{code} {OUTER} fn handler() {{ outer(db); }}"))
    });
}

#[test]
fn a_transaction_is_followed_through_helpers_and_sql() {
    const INNER: &str = "fn inner(db: &mut PgConnection) { WRITE; }";
    let cases = [
        ("fn f() { inner(db); }", "inner"),
        (r#"fn f() { query("begin immediate"); inner(db); query("commit"); }"#, "f"),
        ("fn f() { db.build_transaction().serializable().run(|db| inner(db)); }", "f"),
        ("fn start() -> Transaction<'static, Pg> { db.begin() } fn f() { let tx = start(); inner(&mut tx); tx.commit(); }", "f"),
        (
            r#"fn start(db: &mut PgConnection) { execute("BEGIN"); } fn end(db: &mut PgConnection) { execute("COMMIT"); }
            fn f() { start(db); inner(db); end(db); }"#,
            "f",
        ),
        (
            "async fn with_tx(work: impl AsyncFnOnce(&mut PgConnection)) { let tx = db.begin(); work(&mut tx).await; tx.commit(); }
            async fn f() { with_tx(async |db| inner(db)).await; }",
            "f",
        ),
        ("fn start() -> Transaction<'static, Pg> { let tx = db.begin(); inner(&mut tx); tx } fn f() { start().commit(); }", "f"),
        ("fn end(tx: Transaction<'_, Pg>) { inner(&mut tx); tx.commit(); } fn f() { end(db.begin()); }", "f"),
        ("fn f() { let tx = db.begin(); inner(&mut tx); tx.commit(); } fn g() { inner(db); }", "f g"),
        ("fn f(tx: &mut Transaction<'_, Pg>) { inner(tx); }", "f?"),
        ("fn f(mut tx: axum_sqlx_tx::Tx<Pg>) { inner(&mut tx); } fn routes() { post(f); }", "f?"),
        ("fn f() { let tx = db.begin(); inner(&mut tx); sender.send(tx); }", "f?"),
        ("fn f(tx: Option<&mut SqlxTransaction<'_, Pg>>) { inner(tx); }", "f?"),
        ("fn f() { let mut tx = cache.begin(&pool); inner(&mut tx); tx.commit(); }", "f?"),
        ("fn start() -> SqlxTransaction<'static, Pg> { cache.begin(&pool) } fn f() { let tx = start(); inner(&mut tx); tx.commit(); }", "f?"),
    ];
    assert_cases(&cases, |code| places(&format!("{INNER} {code}")));
}

#[test]
fn a_transaction_is_followed_into_a_type_with_any_name() {
    const TYPES: &str = "struct Boats<'a>(&'a dyn Db); impl Boats<'_> { fn clear(&self) { WRITE; } }
        fn inner(db: &Handle) { WRITE; }";
    let cases = [
        ("Boats::new(&tx).clear()", "f inner"),
        ("Boats { 0: &tx }.clear()", "f inner"),
        ("inner(&Handle::of(&tx))", "Boats::clear f"),
        ("let db = tx.acquire().await?; inner(db)", "Boats::clear f"),
        ("let boat = Boat::find(&tx).await?; inner(boat)", "Boats::clear inner"),
    ];
    assert_cases(&cases, |call| {
        places(&format!("{TYPES} async fn f() {{ let tx = db.begin(); {call}; tx.commit(); }}"))
    });
}

#[test]
fn a_function_that_keeps_a_prepared_statement_is_refused() {
    const BOATS: &str = r#"struct Boats { clear: Statement }
        fn open(db: &Client) -> Boats { db.execute("set x = 1"); Boats { clear: db.prepare("delete from boats") } }"#;
    assert_contains(
        &report_of(BOATS),
        "cannot see what runs it [no_safe_place]\n  fix: prepare the statement in the function",
    );
    assert_eq!(
        places(&format!("{BOATS} fn f() {{ let tx = db.begin(); open(&tx); tx.commit(); }}")),
        "open?"
    );
    let method = r#"struct Boats(Option<Statement>); impl Boats {
        fn start(&mut self) { db.execute("set x = 1"); self.0 = Some(db.prepare("delete from boats")); } }"#;
    assert_eq!(places(method), "Boats::start?");
    assert_eq!(places(r#"fn f(db: &Client) { db.prepare("delete from boats").execute([]); }"#), "f");
}

#[test]
fn a_function_that_finishes_its_closure_gets_the_attribute() {
    let cases = [
        "async fn f() { web::block(move || WRITE).await; }",
        "async fn f() { db.transaction(|db| Box::pin(async move { WRITE.await })).await; }",
        "async fn f() { timeout(limit, async { WRITE.await }).await; }",
        "async fn f() { let all = ids.iter().map(|id| async { WRITE.await }); try_join_all(all).await; }",
        "async fn f() { let mut all = Vec::new(); all.push(spawn(async { WRITE.await })); for one in all { one.await; } }",
        "async fn f() { tokio::join!(async { WRITE.await }, other()); }",
        "async fn f() { WRITE.await;\n spawn(async { loop { jobs.recv().await; } }); }",
        "async fn f() -> Result<(), Box<dyn std::error::Error + Send + Sync>> { WRITE.await }",
        "enum Failure { Other(Box<dyn std::error::Error + Send>) } async fn f() -> Result<(), Failure> { WRITE.await }",
        "async fn f() { let write = WRITE; timeout(limit, write).await; }",
        "async fn f() { try_join_all(ids.iter().map(|id| WRITE)).await; }",
        "fn f() { let write = |id| WRITE; write(1); }",
        "fn f() { ids.iter().try_for_each(|id| WRITE); }",
        "async fn again(job: impl Fn() -> BoxFuture) { job().await; } async fn f() { again(|| Box::pin(async { WRITE.await })).await; }",
        "async fn blocking<F: FnOnce()>(job: F) { spawn_blocking(move || job()).await; } async fn f() { blocking(|| WRITE).await; }",
        "struct Transaction { cents: i64 } fn f(payment: &Transaction) -> Transaction { WRITE }",
    ];
    assert_cases(&cases.map(|code| (code, "f")), places);
}

#[test]
fn a_function_that_may_return_before_its_write_is_refused() {
    let cases = [
        r#"fn f() -> Router { Router::new().route("/", post(|db| async move { WRITE.await })) }"#,
        "fn f() -> Jobs { let job = || WRITE; Jobs { all: vec![Box::new(job)] } }",
        "fn f() -> impl Fn() { || WRITE }",
        "fn f() -> impl Future<Output = ()> { WRITE }",
        "fn later(job: impl Future) { tokio::spawn(job); } fn f() { later(async { WRITE.await }); }",
        "async fn f() { queue.send(Box::new(|| WRITE)).await; }",
        "async fn f() { self.jobs.push(Box::pin(async { WRITE.await })); }",
        "async fn f() { tasks.spawn(async { WRITE.await }); }",
        "async fn f() { let _task = tokio::spawn(async { WRITE.await }); }",
        "async fn f() { let sql = \"delete from boats\";\n tokio::spawn(async move { query(sql).execute(db).await }); }",
        "async fn f() { while let Some(message) = socket.next().await { WRITE.await; } }",
        "async fn f() { while is_running() { WRITE.await; sleep(pause).await; } }",
        "async fn f() { let tx = db.begin(); tx.commit(); loop { WRITE.await; } }",
        "async fn f() { WRITE.await;\n loop { jobs.recv().await; } }",
        "type Outcome = Result<(), Box<dyn std::error::Error>>; async fn f() -> Outcome { WRITE.await }",
        "fn f() { for job in rx { WRITE; } }",
        "fn f() { tasks.spawn(WRITE); }",
        "async fn f() { let write = WRITE;\n tokio::spawn(write); }",
        "async fn f() -> impl Stream { WRITE }",
        "async fn f() { let tx = db.begin(); WRITE.await;\n spawn(async move { tx.commit().await }); }",
        "enum Failure { Other(Box<dyn std::error::Error>) } async fn f() -> Result<(), Failure> { WRITE.await }",
        r#"fn f(&mut self) { self.pending.push_front("delete from boats"); }"#,
        r#"fn f() -> String { format!("delete from boats where id = {}", 1) }"#,
        "#[cached] fn f() { WRITE; }",
    ];
    assert_cases(&cases.map(|code| (code, "f?")), places);
}

#[test]
fn a_function_whose_output_the_attribute_would_refuse_gets_none() {
    let refused = [
        "async fn f() -> Result<impl Stream<Item = u8>> { WRITE.await?; rows() }",
        "async fn f() -> BoxStream<'static, u8> { WRITE.await; rows() }",
        "async fn f() -> Box<dyn Iterator<Item = u8>> { WRITE.await; rows() }",
        "fn f() -> impl ExactSizeIterator { WRITE; rows() }",
        "fn f() -> io::Result<impl io::Write> { WRITE?; file() }",
        "async fn f() -> impl Sink<u8> { WRITE.await; rows() }",
        "async fn f() -> Box<dyn FnOnce()> { WRITE.await; undo() }",
    ];
    for code in refused {
        assert_eq!(places(code), "f?", "{code}");
        assert_contains(&report_of(code), "[no_safe_place]");
    }
    let accepted = [
        "fn f() -> Vec<u8> { WRITE; rows() }",
        "fn f() -> Range<u8> { WRITE; rows() }",
        "async fn f() -> impl IntoResponse { WRITE.await; rows() }",
        "async fn f() -> TcpStream { WRITE.await; connect() }",
    ];
    assert_cases(&accepted.map(|code| (code, "f")), places);
}

#[test]
fn a_payment_that_the_attribute_would_take_for_a_transaction_is_refused() {
    for code in [
        "struct Transaction; fn f(payment: &mut Transaction) { WRITE; }",
        "struct DbTransaction; fn f(payment: &DbTransaction) { WRITE; }",
    ] {
        assert_contains(
            &report_of(code),
            "cannot change `f`: an argument's type is named like a transaction",
        );
    }
}

#[test]
fn a_function_that_only_prepares_a_statement_leaves_it_to_its_caller() {
    let cases = [
        r#"fn sql(id: i64) -> String { format!("delete from boats where id = {id}") } fn f() { db.execute(sql(1)); }"#,
        r#"fn build() -> QueryScalar<'static> { query_scalar("delete from boats") } fn f() { build().fetch_one(db); }"#,
    ];
    assert_cases(&cases.map(|code| (code, "f")), places);
}

#[test]
fn each_refusal_has_its_reason_and_a_fix_that_fits() {
    const ATTRIBUTE: &str = r#"`#[hydracache::invalidates(tags = ["boats.rows"])]`"#;
    let cases = [
        (
            "fn main() { WRITE; }",
            "program's end [no_safe_place]\n  fix: add NEW to a new function that `main` calls",
        ),
        (
            "#[cached] fn f() { WRITE; }",
            "on each hit [no_safe_place]\n  fix: if few loads write, add NEW to a new function that `f` calls to write and commit. Otherwise remove its `#[cached]`",
        ),
        (
            "fn f(tx: &mut Transaction<'_, Pg>) { WRITE; }",
            "not found [no_safe_place]\n  fix: add NEW to the function that calls `f` and commits",
        ),
        (
            "fn f() -> BoxFuture { WRITE }",
            "before the write [no_safe_place]\n  fix: add NEW to a new function that `f` calls",
        ),
        (
            "fn f() -> Query { WRITE }",
            "not found [no_safe_place]\n  fix: add NEW to each function that runs the statement of `f`",
        ),
        (
            "fn f() { pool.with(|db| WRITE); }",
            "may not end with `f` [no_safe_place]\n  fix: if `f` returns right after the write, add NEW",
        ),
        (
            "fn f() { let mut work = cache.begin(&pool); WRITE; work.commit(); }",
            "would bypass [no_safe_place]\n  fix: call `work.invalidates_tag(\"boats.rows\")` in `f`\n    and add `\"boats.rows\"` to the tags of `boat`",
        ),
    ];
    for (code, advice) in cases {
        assert_contains(&report_of(code).replace(ATTRIBUTE, "NEW"), advice);
    }
}

#[test]
fn an_attribute_by_hand_does_not_count_before_the_commit() {
    let cases = [
        ("fn f() { fill(connection, 1); }", ""),
        ("fn f() { let tx = db.begin(); fill(&mut tx, 1); tx.commit(); }", "f>level"),
        ("fn f() { db.transaction(|connection| fill(connection, 1)); }", "f>level"),
        (r#"fn f() { execute("begin"); fill(connection, 1); execute("commit"); }"#, "f>level"),
        (
            "fn g(db: &mut PgConnection) { fill(db, 1); } fn f() { let tx = db.begin(); g(&mut tx); tx.commit(); }",
            "f>level",
        ),
        ("fn f() { let tx = claim(pool, 1); tx.commit(); }", "f>level"),
        ("fn f() { let tx = db.begin(); tx.commit(); fill(connection, 1); }", ""),
        ("fn f(app: &mut App) { fill(&mut app.connection, 1); app.search_index.commit(); }", ""),
        ("fn f() { let tx = db.begin(); fill(other_connection, 1); tx.commit(); }", ""),
        (
            "fn f() { let tx = db.begin(); let id = tx.last_insert_rowid(); fill(other, id); tx.commit(); }",
            "",
        ),
        ("fn f() { let tx = db.begin(); drain(&mut tx, list, 1); tx.commit(); }", ""),
        (
            r#"fn f() { let tx = db.begin(); fill(&mut tx, 1); tx.commit(); cache.invalidate_tag("lock:1"); }"#,
            "",
        ),
        ("fn f() { let tx = cache.begin(&pool); fill(&mut tx, 1); tx.commit(); }", ""),
        ("fn main() { CommitHook::install(); db.transaction(|connection| fill(connection, 1)); }", ""),
    ];
    let check = |code: &str| {
        let project = Project::with_code(&format!("use programs::early::*; {code}"));
        (program("early").directory(project.path()).allow_write("prepare", "another test's"), project)
    };
    assert_cases(&cases, |code| {
        let (check, _project) = check(code);
        pairs(check)
    });
    let (early, _project) = check(cases[1].0);
    assert_contains(&failures(early), "`fill` invalidates before the commit");
    let (allowed, _project) = check(cases[1].0);
    assert_eq!(failures(allowed.allow_pair("fill", "level", "nobody reads meanwhile")), "");
}

#[test]
fn an_attribute_by_hand_does_not_cover_a_closure_that_outlives_it() {
    assert_eq!(pairs(program("early")), "prepare>level");
    let cases = [
        (r#"fn f() { app.route("/", post(|| async { WRITE })); }"#, "f>level"),
        ("fn later(job: impl Future) { spawn(job); } fn f() { later(async { WRITE }); }", "f>level"),
        ("fn f() { thread::scope(|scope| { scope.spawn(|| WRITE); }); }", ""),
        ("fn f() { tasks.spawn(async { WRITE }); block_on(tasks.join_all()); }", ""),
        ("fn f() { Handle::current().spawn(async { WRITE }); }", "f>level"),
        ("fn f() { backoff::retry_notify(policy, || WRITE, log); }", ""),
    ];
    assert_cases(&cases, |code| {
        let code = code.replace("WRITE", r#"query("delete from locks")"#);
        let project =
            Project::with_code(&format!(r#"{code} fn caller() {{ f(); cache.invalidate_tag("lock:1"); }}"#));
        pairs(program("early").directory(project.path()).allow_write("prepare", "another test's"))
    });
}

#[test]
fn a_written_tag_on_a_caller_does_not_hide_a_refused_write() {
    let cases = [
        ("fn f() { WRITE; }", ""),
        ("fn f() { tasks.spawn(async { WRITE }); }", "f>wind"),
        ("fn f() -> BoxFuture { WRITE }", "f>wind"),
        (r#"fn f() { pool.with(|db| WRITE); cache.invalidate_tag("winds.rows"); }"#, ""),
    ];
    assert_cases(&cases, |code| {
        let code = code.replace("WRITE", r#"query("delete from winds")"#);
        let project = Project::with_code(&format!(
            r#"{code} fn caller() {{ f(); cache.invalidate_tag("winds.rows"); }}"#
        ));
        pairs(program("untagged").directory(project.path()).allow_read("weather", "another test's"))
    });
}
