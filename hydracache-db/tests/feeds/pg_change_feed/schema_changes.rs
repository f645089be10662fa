//! Partitions, changes of a table that fire no trigger, and who may use the function of the triggers.

use hydracache_db::{outbox, postgres};
use sqlx::{AssertSqlSafe, PgPool};

use crate::pg_change_feed::{Service, User, run, servers};

const COLUMNS: &str = "(id bigint, name text not null, tenant bigint not null default 7)";

/// A service whose table `users` is created by these statements, and has the users 1 and 2.
async fn service(create: &str) -> Option<Service> {
    let pool = PgPool::connect(&servers::postgres().await?).await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    run(
        &pool,
        &format!("{}; insert into users values (1, 'Ada'), (2, 'Grace')", create.replace("(..)", COLUMNS)),
    )
    .await;
    postgres::install_triggers::<User>(&pool).await.unwrap();
    Some(Service::following(pool).await)
}

const PARTITIONED: &str = "create table users (..) partition by list (id); \
    create table first partition of users for values in (1); create table second partition of users for values in (2)";

impl Service {
    /// The name of a cached user after a write by another program.
    async fn name_after(&self, id: i64, sql: &str) -> Option<String> {
        self.name(id).await;
        self.write(sql).await;
        self.name(id).await
    }

    pub(super) fn lacks_triggers(&self) -> bool {
        self.feed.status().limitation.is_some_and(|text| text.contains("lacks its triggers"))
    }
}

#[tokio::test]
async fn a_write_that_names_a_partition_or_a_parent_is_reported() {
    let as_partition =
        "create table people (..) partition by list (tenant); create table users partition of people default";
    let inherited = "create table people (..); create table users () inherits (people)";
    for (create, table) in [(PARTITIONED, "first"), (as_partition, "people"), (inherited, "people")] {
        let Some(service) = service(create).await else { return };
        service.name(2).await;
        let renamed =
            service.name_after(1, &format!("update {table} set name = 'Augusta' where id = 1")).await;
        assert_eq!(renamed.as_deref(), Some("Augusta"), "{create}");
        service.name(2).await;
        assert_eq!((service.loads(), service.lacks_triggers()), (3, false), "only that row");
        assert_eq!(service.name_after(1, &format!("truncate {table}")).await, None);
    }
}

#[tokio::test]
async fn a_change_without_a_trigger_is_noticed() {
    for (sql, name) in [
        ("drop table first", None),
        ("alter table users detach partition first", None),
        ("alter table users alter name type text using upper(name)", Some("ADA")),
        (
            "alter table users disable trigger user; update users set name = 'Augusta'; alter table users enable trigger user",
            Some("Augusta"),
        ),
    ] {
        let Some(service) = service(PARTITIONED).await else { return };
        assert_eq!(service.name_after(1, sql).await.as_deref(), name, "{sql}");
        assert_eq!((service.feed.status().schema_changes, service.lacks_triggers()), (1, false), "{sql}");
    }
}

#[tokio::test]
async fn a_table_without_triggers_is_reported_until_they_are_installed() {
    let swap = "create table new (like users including defaults); insert into new values (3, 'Edith'); \
        alter table users rename to old; alter table new rename to users";
    let attach = "create table third (like users including defaults); insert into third values (3, 'Edith'); \
        alter table users attach partition third for values in (3)";
    for (sql, table) in [(swap, "users"), (attach, "third")] {
        let Some(service) = service(PARTITIONED).await else { return };
        assert_eq!(service.name_after(3, sql).await.as_deref(), Some("Edith"));
        assert!(service.lacks_triggers() && Service::following(service.pool.clone()).await.lacks_triggers());
        postgres::install_triggers::<User>(&service.pool).await.unwrap();
        service.feed.caught_up().await.unwrap();
        assert!(!service.lacks_triggers());
        assert_eq!(service.name_after(3, &format!("delete from {table}")).await, None);
    }
}

#[tokio::test]
async fn only_its_owner_may_use_the_function_also_after_an_earlier_release() {
    let Some(service) = Service::start().await else { return };
    let function = "select distinct tgfoid::regproc::text from pg_trigger where tgrelid = 'users'::regclass";
    let function: String = sqlx::query_scalar(function).fetch_one(&service.pool).await.unwrap();
    let role = servers::unique("writer");
    run(&service.pool, &format!("create role {role}; grant select, update on users to {role}")).await;
    let attach = format!(
        "set local role {role}; create temp table own (id int) on commit drop; \
         create trigger own after truncate on own execute function {function}()"
    );
    let may_attach =
        async || sqlx::raw_sql(AssertSqlSafe(attach.clone())).execute(&service.pool).await.is_ok();
    let is_reported =
        || service.feed.status().limitation.is_some_and(|text| text.contains("any role may use"));
    assert!(!may_attach().await);
    // As earlier releases left it.
    service
        .write(&format!(
            "grant execute on function {function} to public; comment on function {function} is null"
        ))
        .await;
    assert!(may_attach().await && is_reported());
    postgres::install_triggers::<User>(&service.pool).await.unwrap();
    let write = format!("set local role {role}; update users set name = 'Augusta' where id = 1");
    assert_eq!(service.name_after(1, &write).await.as_deref(), Some("Augusta"));
    assert!(!may_attach().await && !is_reported());
}

#[tokio::test]
async fn ids_have_their_usual_text_and_no_cast_of_a_user_runs() {
    let Some(url) = servers::postgres().await else { return };
    let pool = PgPool::connect(&url).await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    let types = "create type mood as enum ('calm'); create domain flag as boolean not null; \
        create function of_mood(mood) returns text language plpgsql as 'begin raise ''the cast has run''; end'; \
        create cast (mood as text) with function of_mood";
    run(&pool, types).await;
    for (kind, id) in [
        ("mood", "calm"),
        ("boolean", "true"),
        ("flag", "false"),
        ("char(5)", "ab"),
        ("inet", "10.0.0.1/32"),
        ("text", ""),
    ] {
        run(
            &pool,
            &format!(
                "drop table if exists users; create table users (id {kind}); delete from hydracache_outbox"
            ),
        )
        .await;
        postgres::install_triggers::<User>(&pool).await.unwrap();
        run(&pool, &format!("insert into users values ('{id}')")).await;
        let names: Vec<String> =
            sqlx::query_scalar("select name from hydracache_outbox").fetch_all(&pool).await.unwrap();
        assert_eq!(names, [format!("user:{id}")], "{kind}");
    }
}
