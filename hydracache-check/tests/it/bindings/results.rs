//! When the result of a function is the key of its new row.

use super::proved_with;
use crate::project::assert_cases;

const PRELUDE: &str = r#"
    const ADD: &str = "insert into topics (title) values ('')";
    const KEY: &str = "insert into topics (title) values ('') returning id";
    const ROW: &str = "insert into topics (title) values ('') returning *";
    const GIVEN: &str = "insert into topics (id) values (?)";
    #[derive(FromRow)] struct Topic { id: i64, forum: i64 }
    #[derive(FromRow)] struct Renamed { #[sqlx(rename = "forum")] id: i64 }
    fn add() -> Result<i64> { query_scalar(KEY).fetch_one(db).await }"#;

fn key_with(migrations: &str, returned: &str, body: &str) -> String {
    let code = format!("{PRELUDE} async fn f() -> {returned} {{ {body} }}");
    proved_with(migrations, &code).replace("inserts topics.id:", "")
}

fn key(body: &str) -> String {
    key_with("", "Result<i64>", body)
}

#[test]
fn the_result_may_come_from_the_database_or_from_the_function() {
    let bodies = [
        "Ok(query(ADD).execute(db).await?.last_insert_rowid())",
        "query(ADD).execute(db).await.map(|done| done.last_insert_rowid())",
        r#"let done = query(ADD).execute(db).await.context("a")?; info!("b"); Ok(done.last_insert_rowid())"#,
        "query_scalar(KEY).fetch_one(db).await",
        "add().await",
        "if bad { return Err(e); } let (id,): (i64,) = query_as(KEY).fetch_one(db).await?; Ok(id)",
        r#"Ok(query!("insert into topics (title) values ('') returning id").fetch_one(db).await?.id)"#,
        "let id = next(); query(GIVEN).bind(id).execute(db).await?; Ok(id)",
        "let id = next(); let insert = query(GIVEN); insert.bind(id).execute(db).await?; Ok(id)",
        "let insert = query_scalar(KEY); insert.fetch_one(db).await",
        "let insert = query(ADD).bind(title); Ok(insert.execute(db).await?.last_insert_rowid())",
        "let id = next(); conn.execute(GIVEN, [id])?; Ok(id)",
        "let mut tx = db.begin().await?; let id = query_scalar(KEY).fetch_one(&mut *tx).await?;
            log(&mut tx).await?; tx.commit().await?; Ok(id)",
    ];
    assert_cases(&bodies.map(|body| (body, "result")), key);
}

#[test]
fn nothing_may_fail_after_the_commit() {
    let rests = ["log(db).await?;", "notify().await;", "check().unwrap();", "ensure!(id > 0);", "all[7];"];
    assert_cases(&rests.map(|rest| (rest, "")), |rest| {
        key(&format!("let id = query_scalar(KEY).fetch_one(db).await?; {rest} Ok(id)"))
    });
    let bodies = [
        "let id = query_scalar(KEY).fetch_one(&mut *tx).await?; tx.commit().await?; log().await?; Ok(id)",
        "let id = query_scalar(KEY).fetch_one(db).await?; tx.commit().await?; Ok(id)",
        "let id = query_scalar(KEY).fetch_one(&mut *tx).await?;
            if bad { tx.commit().await?; return Err(e); } tx.commit().await?; Ok(id)",
        "let id = next(); query(GIVEN).bind(id).execute(db).await?; log().await?; Ok(id)",
    ];
    assert_cases(&bodies.map(|body| (body, "")), key);
}

#[test]
fn the_result_must_be_the_key_of_the_only_new_row() {
    let bodies = [
        "if known { return Ok(0); } query_scalar(KEY).fetch_one(db).await",
        "add().await?; add().await",
        "let mut insert = query_scalar(KEY).bind(title); insert = other(); insert.fetch_one(db).await",
        "let insert = query_scalar(KEY); if c { other(insert); return Err(e); } insert.fetch_one(db).await",
        "query(KEY).execute(db).await?; query_scalar(KEY).fetch_one(db).await",
        "let id = query_scalar(KEY).fetch_one(db).await?; let id = id + 1; Ok(id)",
        "let mut id = query_scalar(KEY).fetch_one(db).await?; id += 1; Ok(id)",
        "let id = next(); query(GIVEN).bind(id).execute(db).await?; let id = 7; Ok(id)",
        "let id = next(); for id in all { query(GIVEN).bind(id).execute(db).await?; } Ok(id)",
        "Ok(query(ADD).execute(db).await?.rows_affected())",
        "Ok(query(ADD).execute(db).await?.last_insert_id())",
        r#"query_scalar("insert into topics (title) values ('') returning forum, id").fetch_one(db).await"#,
        r#"query_scalar("insert into topics (title) values (''), ('') returning id").fetch_one(db).await"#,
        r#"query_scalar("insert into topics (title) select body from posts returning id").fetch_one(db).await"#,
        r#"query_scalar("replace into topics (title) values ('') returning id").fetch_one(db).await"#,
        r#"let id = next(); query("delete from likes where fan = ?").bind(id).execute(db).await?; Ok(id)"#,
    ];
    assert_cases(&bodies.map(|body| (body, "")), key);
}

#[test]
fn a_generated_id_is_the_key_only_for_its_type_of_column() {
    let row_id = "Ok(query(ADD).execute(db).await?.last_insert_rowid())";
    let insert_id = "Ok(query(ADD).execute(db).await?.last_insert_id() as i64)";
    assert_eq!(key_with("alter table topics modify id bigint", "Result<i64>", row_id), "");
    assert_eq!(
        key_with("alter table topics modify id int auto_increment", "Result<i64>", insert_id),
        "result"
    );
}

#[test]
fn the_key_may_be_a_field_of_the_result() {
    let cases = [
        ("Result<Topic> | query_as(ROW).fetch_one(db).await", "result.id"),
        (
            "Result<Topic> | let id = query_scalar(KEY).fetch_one(db).await?; Ok(Topic { id, forum })",
            "result.id",
        ),
        ("Result<Topic> | Ok(Topic { id: query_scalar(KEY).fetch_one(db).await?, forum: find()? })", ""),
        ("Result<Renamed> | query_as(ROW).fetch_one(db).await", ""),
        ("Result<Option<Topic>> | query_as(ROW).fetch_optional(db).await", ""),
        ("i64 | query_scalar(KEY).fetch_one(db).await.unwrap()", ""),
    ];
    assert_cases(&cases, |case| {
        let (returned, body) = case.split_once('|').expect("two parts");
        key_with("", returned, body)
    });
}
