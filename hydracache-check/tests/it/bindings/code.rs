//! Which argument a function binds to a parameter.

use super::proved;
use crate::project::assert_cases;

const TYPES: &str = r#"
    const SQL: &str = "delete from likes where fan = $1";
    type Number = i64;
    struct Like { fan: i64, post: Post }
    struct Post { id: i64 }
    #[derive(KeySegment)] struct FanId(i64);
    struct Bare(i64);"#;

/// The ids that `f` can prove for `SQL`. `RUN(x)` runs it with `x`.
fn ids(code: &str) -> String {
    let code = format!("{TYPES} {}", code.replace("RUN", "query(SQL).bind"));
    proved(&code).replace("deletes likes.fan:", "")
}

fn in_body(body: &str) -> String {
    ids(&format!("fn f(a: i64, b: i64, maybe: Option<i64>, like: &Like, pair: (i64, i64)) {{ {body}; }}"))
}

#[test]
fn a_loop_over_an_argument_binds_each_element() {
    let cases = [
        ("fn f(all: &[i64]) { for x in all { RUN(x); } }", "all.*"),
        ("fn f(all: Vec<i64>) { for &x in &all { RUN(x); } }", "all.*"),
        ("fn f(all: &HashSet<i64>) { for x in all.iter().copied() { RUN(x); } }", "all.*"),
        ("fn f(all: [FanId; 2]) { for (_, x) in all.into_iter().enumerate() { RUN(x); } }", "all.*"),
        ("fn f(all: Vec<Like>) { for Like { post, .. } in all { RUN(post.id); } }", "all.*.post.id"),
        ("fn f(Json(all): Json<Vec<i64>>) { for x in all { RUN(x); } }", "all.*"),
        ("fn g(x: i64) { RUN(x); } fn f(all: &[Like]) { for like in all { g(like.fan); } }", "all.*.fan"),
        ("fn g(all: &[i64]) { for x in all { RUN(x); } } fn f(ids: Vec<i64>) { g(&ids); }", "ids.*"),
        ("fn f(all: &[i64], a: i64) { for x in all { RUN(x); } RUN(a); }", "a+all.*"),
        ("fn f(all: &[i64]) { for (x, _) in all.iter().enumerate() { RUN(x); } }", ""),
        ("fn f(all: &[i64]) { for x in all.iter().map(next) { RUN(x); } }", ""),
        ("fn f(all: &[i64]) { for x in all.iter().chain(more) { RUN(x); } }", ""),
        ("fn f(all: Vec<i64>) { for mut x in all { RUN(x); } }", ""),
        ("fn f(all: &mut Vec<i64>) { for x in all.iter() { RUN(x); } }", ""),
        ("fn f(all: &[i64]) { let all = load(all); for x in all { RUN(x); } }", ""),
        ("fn f(all: &[Bare]) { for x in all { RUN(x); } }", ""),
        ("fn f(all: &[u8]) { for x in all { RUN(x); } }", ""),
        ("fn f(all: &[i64]) { RUN(all); }", ""),
        // An attribute has no nested loops, and runs one that mentions `result` after the function.
        ("fn f(all: &[Vec<i64>]) { for some in all { for x in some { RUN(x); } } }", ""),
        ("struct Job { result: Vec<i64> } fn f(job: &Job) { for x in &job.result { RUN(x); } }", ""),
    ];
    assert_cases(&cases, ids);
}

#[test]
fn async_trait_hides_the_variables_of_a_pattern() {
    let cases = [("a: i64", "a"), ("(a, b): (i64, i64)", ""), ("Path(a): Path<i64>", "")];
    assert_cases(&cases, |parameter| {
        let function = format!("async fn f({parameter}) {{ RUN(a); }}");
        let in_trait = ids(&format!("#[async_trait] trait Like {{ {function} }}"));
        assert_eq!(
            ids(&format!("#[async_trait::async_trait] impl Likes for Like {{ {function} }}")),
            in_trait
        );
        in_trait
    });
}

#[test]
fn a_binding_passes_through_variables_and_patterns() {
    let cases = [
        ("RUN(&a)", "a"),
        ("RUN(Some(a.clone()))", "a"),
        ("RUN(like.post.id)", "like.post.id"),
        ("let x = b; RUN(x)", "b"),
        ("let a: i64 = b; RUN(a)", "b"),
        ("{ let a = b; } RUN(a)", "a"),
        ("let (a, b) = (b, a); RUN(a)", "b"),
        ("let (_, x) = pair; RUN(x)", "pair.1"),
        ("let Like { post: Post { id }, .. } = like; RUN(*id)", "like.post.id"),
        ("let Some(x) = maybe else { return }; RUN(x)", "maybe"),
        ("if let Some(x) = maybe { RUN(x) }", "maybe"),
        ("if let Some(a) = maybe {} else { RUN(a) }", "a"),
        ("match maybe { Some(x) if x > 0 => RUN(x), _ => {} }", "maybe"),
        ("RUN(a); RUN(b)", "a+b"),
        ("join!(RUN(a), RUN(b))", "a+b"),
    ];
    assert_cases(&cases, in_body);
}

#[test]
fn a_value_that_may_be_another_has_no_binding() {
    let bodies = [
        "let mut x = a; x += 1; RUN(x)",
        "let a = a + 1; RUN(a)",
        "let a; a = 7; RUN(a)",
        "#[cfg(unix)] let a = b; RUN(a)",
        "let (.., a) = (a, b, 7); RUN(a)",
        "for a in all { RUN(a) }",
        "for x in maybe { RUN(x) }",
        "all.map(|a| RUN(a))",
        "match other { Left(a) | Right(a) => RUN(a) }",
        "match other { x @ Some(a) => RUN(a) }",
        "select! { a = next() => RUN(a) }",
        "RUN(a as f64)",
        "RUN(a.into())",
        "RUN(a.abs())",
        "RUN(maybe.unwrap_or(b))",
        "RUN(if c { a } else { b })",
        "RUN(a); RUN(7)",
        "RUN(a); other(SQL)",
        "let sql = SQL; query(sql).bind(a); other(sql)",
        r#"query(&format!("{SQL} {rest}")).bind(a)"#,
        "QueryBuilder::new(SQL).build().bind(a)",
        "let mut q = query(SQL); q = q.bind(b); q.bind(a)",
        "let q = query(SQL); if c { q.bind(a) } else { other(q) }",
    ];
    assert_cases(&bodies.map(|body| (body, "")), in_body);
}

#[test]
fn an_argument_must_be_an_id_that_cannot_change() {
    let cases = [
        ("fn f(x: Number) { RUN(x) }", "x"),
        ("fn f(x: FanId) { RUN(x) }", "x"),
        ("fn f(x: Bare) { RUN(x.0) }", "x.0"),
        ("fn f(x: Arc<Like>) { RUN(x.fan) }", "x.fan"),
        ("fn f(Path((_, x)): Path<(i64, i64)>) { RUN(x) }", "x"),
        ("fn f(Json(x): Json<Like>) { RUN(x.fan) }", "x.fan"),
        ("fn f(Like { fan, .. }: Like) { RUN(fan) }", "fan"),
        ("fn f(x: Bare) { RUN(x) }", ""),
        ("fn f(x: Option<FanId>) { RUN(x) }", ""),
        ("fn f(x: impl Into<i64>) { RUN(x) }", ""),
        ("fn f(mut x: i64) { RUN(x) }", ""),
        ("fn f(x: &mut Like) { RUN(x.fan) }", ""),
        ("fn f(result: i64) { RUN(result) }", ""),
    ];
    assert_cases(&cases, ids);
}

#[test]
fn a_macros_own_variable_does_not_hide_an_argument() {
    let code = "macro_rules! run { ($other:expr, $id:expr) => {{ let a = $other; RUN($id) }} }
        fn f(a: i64, b: i64) { run!(b, a); }";
    assert_eq!(ids(code), "");
}

#[test]
fn each_driver_passes_its_parameters() {
    let cases = [
        ("sqlx::query_as::<_, Row>(SQL).persistent(true).bind(a).bind(b).fetch_one(db)", "a"),
        ("let sql = SQL; query_scalar(AssertSqlSafe(sql)).bind(b)", "b"),
        (r#"query!("delete from likes where fan = $2", a, b as _).execute(db)"#, "b"),
        (r#"query_as!(Row, "delete from likes where fan = $1", a).fetch_all(db)"#, "a"),
        ("let q = query(SQL); if c { q.bind(a) } else { q.bind(b) }", "a+b"),
        ("let q = query(SQL).bind(a); let r = q.bind(b); r.execute(db)", "a"),
        (r#"let q = query("delete from likes where fan = $2").bind(a); q.bind(b)"#, "b"),
        ("client.execute(SQL, &[&a]).await", "a"),
        ("let s = client.prepare(SQL).await?; client.query(&s, &[&b]).await", "b"),
        ("conn.execute(SQL, params![a])", "a"),
        ("conn.query_row(SQL, (b,), read)", "b"),
        ("let mut s = conn.prepare(SQL)?; s.execute([a]); s.execute([b])", "a+b"),
        ("conn.prepare_cached(SQL)?.execute([a])", "a"),
        ("let mut s = conn.prepare(SQL)?; s.execute([a]); other(&mut s)", ""),
        ("conn.execute(SQL, list)", ""),
        (
            r#"client.execute("update likes set post_id = $2 where fan = $1", &[&a, &b]).await"#,
            "updates likes.fan:a",
        ),
        // rusqlite gives `$2` the first value here.
        (r#"conn.execute("update likes set post_id = $2 where fan = $1", [a, b])"#, ""),
        ("sql_query(SQL).bind::<BigInt, _>(a)", ""),
    ];
    assert_cases(&cases, in_body);
    assert_eq!(ids("fn query(sql: &str) -> Query { todo!() } fn f(a: i64) { RUN(a) }"), "");
}

#[test]
fn a_binding_passes_through_helpers() {
    let helpers = "fn run(db: &Db, id: i64) { RUN(id) }
        fn unlike(like: &Like) { run(db, like.fan) }
        fn again(id: i64) { run(db, id); again(id + 1) }
        impl Like { fn remove(&self) { run(db, self.fan) } fn reset(&mut self) { run(db, self.fan) } }
        mod inner {
            pub struct Vote { fan: i64, pub voter: i64 }
            pub fn by_fan(vote: &Vote) { crate::run(db, vote.fan) }
            pub fn by_voter(vote: &Vote) { crate::run(db, vote.voter) }
        }";
    let cases = [
        ("run(db, b)", "b"),
        ("run(db, a); unlike(x)", "a+x.fan"),
        ("x.remove()", "x.fan"),
        ("inner::by_voter(vote)", "vote.voter"),
        ("inner::by_fan(vote)", ""),
        ("x.reset()", ""),
        ("run(db, a); run(db, 7)", ""),
        ("run(db, a); all.for_each(unlike)", ""),
        ("unlike(&Like { fan: a, post })", ""),
        ("again(a)", ""),
    ];
    assert_cases(&cases, |body| {
        ids(&format!("{helpers} fn f(a: i64, b: i64, x: &Like, vote: &inner::Vote) {{ {body}; }}"))
    });
}
