//! Updates of ignored columns.

use std::error::Error as _;

use hydracache_db::{DbErrorKind, postgres};

use crate::pg_change_feed::{Service, User, run};

const TAGS: [&str; 4] = ["user:1", "user:2", "team:7", "team:8"];

async fn service() -> Option<Service> {
    let service = Service::start().await?;
    // Neither `json` nor `point` has an equality.
    let columns = "alter table users add visits int not null default 0, add seen timestamptz, \
                   add notes json default '{}', add home point default '(1,1)', add weight float8 default 0.1";
    run(&service.pool, columns).await;
    let triggers = postgres::triggers::<User>().unwrap().with_tag("team:{tenant}").unwrap();
    triggers.ignore_columns(["visits", "seen"]).unwrap().install(&service.pool).await.unwrap();
    Some(service)
}

async fn outbox_rows(service: &Service) -> i64 {
    sqlx::query_scalar("select count(*) from hydracache_outbox").fetch_one(&service.pool).await.unwrap()
}

#[tokio::test]
async fn an_update_of_only_ignored_columns_writes_nothing() {
    let Some(service) = service().await else { return };
    service.write("insert into users select generate_series(10, 3000), 'x'").await;
    let before = outbox_rows(&service).await;
    service.write("update users set visits = visits + 1, seen = now() where id = 1").await;
    service.write("update users set visits = visits + 1, name = name").await;
    service.write("insert into users values (1, 'x') on conflict (id) do update set visits = 9").await;
    assert_eq!(outbox_rows(&service).await, before);
    assert!(service.ends_everything("update users set name = 'y'").await);
}

#[tokio::test]
async fn each_other_change_is_reported() {
    let Some(service) = service().await else { return };
    let first = &["user:1", "team:7"][..];
    for (sql, expected) in [
        ("update users set visits = 1, name = case id when 1 then 'x' else name end", first),
        ("update users set notes = '{ }' where id = 1", first),
        ("update users set home = null where id = 1", first),
        ("set local extra_float_digits = -9; update users set weight = 0.1000000001 where id = 1", first),
        ("alter table users add later int; update users set later = 1 where id = 1", first),
        ("update users set tenant = 8 where id = 1", &["user:1", "team:7", "team:8"]),
        ("delete from users where id = 2", &["user:2", "team:7"]),
        ("update users set id = 2 where id = 1", &["user:1", "user:2", "team:8"]),
        ("insert into users values (1, 'Ada')", first),
    ] {
        assert_eq!(service.reached(sql, TAGS).await, expected, "{sql}");
    }
}

#[tokio::test]
async fn a_changed_ignored_column_fails_no_write_and_hides_no_change() {
    let Some(service) = service().await else { return };
    service.write("update users set visits = 1").await;
    run(&service.pool, "create domain count as int not null; alter table users alter visits type count")
        .await;
    assert_eq!(service.reached("update users set name = 'x' where id = 1", TAGS).await, ["user:1", "team:7"]);

    let again = postgres::triggers::<User>().unwrap().ignore_columns(["visits"]).unwrap();
    let error = again.install(&service.pool).await.unwrap_err();
    assert!(error.source().unwrap().to_string().contains("give it the base type"), "{error:?}");

    run(&service.pool, "alter table users drop visits").await;
    assert!(service.ends_everything("update users set name = 'y' where id = 1").await);
    let error = again.install(&service.pool).await.unwrap_err();
    assert!(error.source().unwrap().to_string().contains("has no column `visits`"), "{error:?}");
}

#[test]
fn a_reported_column_cannot_be_ignored() {
    let users = || postgres::triggers::<User>().unwrap();
    let without_tenant = || users().ignore_columns(["tenant"]).unwrap();
    for refused in [
        users().ignore_columns(["id"]),
        users().with_tag("team:{tenant}").unwrap().ignore_columns(["tenant"]),
        without_tenant().with_tag("team:{tenant}"),
        without_tenant().with_tenant(),
    ] {
        let error = refused.unwrap_err();
        assert_eq!(error.kind(), DbErrorKind::InvalidTriggers);
        assert!(error.to_string().contains("remove it from `ignore_columns`"), "{error}");
    }
}
