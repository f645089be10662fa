//! Tags that are made of columns.

use std::error::Error as _;

use hydracache::IgnoreCase;
use hydracache::prelude::*;
use hydracache_db::postgres::{self, table_triggers};
use hydracache_db::{DbCache, DbErrorKind};

use crate::pg_change_feed::{Service, User, run};

impl Service {
    /// Which of these tags a foreign write invalidates.
    pub(super) async fn reached<T: AsRef<str>>(
        &self,
        sql: &str,
        tags: impl IntoIterator<Item = T>,
    ) -> Vec<String> {
        let tags: Vec<_> = tags.into_iter().map(|tag| tag.as_ref().to_owned()).collect();
        let cache = self.users.cache();
        // New triggers make the follower invalidate everything.
        self.feed.caught_up().await.unwrap();
        for tag in &tags {
            cache.put(tag, 1_u8, CacheOptions::new().tag(tag)).await.unwrap();
        }
        self.write(sql).await;
        tags.into_iter().filter(|tag| cache.peek::<u8>(tag).unwrap().is_none()).collect()
    }

    /// Whether a foreign write invalidates even the queries that have no tag.
    pub(super) async fn ends_everything(&self, sql: &str) -> bool {
        let read = || self.users.cached::<u8>().key("other").load(|| async { Ok::<_, std::io::Error>(1) });
        self.feed.caught_up().await.unwrap();
        read().await.unwrap();
        let loads = self.loads();
        self.write(sql).await;
        read().await.unwrap();
        self.loads() > loads
    }
}

const FILMS: [&str; 4] = ["film:1", "film:2", "film:3", "film:%-"];

async fn with_roles(create: &str) -> Option<Service> {
    let service = Service::start().await?;
    run(&service.pool, create).await;
    let triggers = table_triggers("roles", "film:{film_id}").unwrap().row_limit(10);
    triggers.install(&service.pool).await.unwrap();
    Some(service)
}

#[tokio::test]
async fn the_old_and_the_new_row_are_reported() {
    let Some(service) = with_roles("create table roles (film_id int, actor text)").await else { return };
    for (sql, expected) in [
        ("insert into roles values (1, 'Lee')", &["film:1"][..]),
        ("update roles set actor = 'Kim'", &["film:1"]),
        ("update roles set film_id = 2", &["film:1", "film:2"]),
        ("update roles set film_id = null", &["film:2", "film:%-"]),
        ("delete from roles", &["film:%-"]),
        ("insert into roles select 1 + n % 2 from generate_series(1, 500) n", &["film:1", "film:2"]),
        ("delete from roles where film_id = 3", &[]),
    ] {
        assert_eq!(service.reached(sql, FILMS).await, expected, "{sql}");
    }
}

#[tokio::test]
async fn what_cannot_be_named_invalidates_the_whole_table() {
    let Some(service) = with_roles("create table roles (film_id int)").await else { return };
    assert!(!service.ends_everything("insert into roles select generate_series(1, 10)").await);
    assert!(service.ends_everything("insert into roles select generate_series(1, 11)").await);
    assert!(service.ends_everything("truncate roles").await);
    for change in ["alter film_id type numeric(9, 2)", "rename film_id to movie_id"] {
        run(&service.pool, &format!("alter table roles {change}")).await;
        assert!(service.ends_everything("insert into roles values (1)").await, "{change}");
    }
}

#[tokio::test]
async fn partitions_report_the_tag() {
    let create = "create table roles (film_id int) partition by list (film_id);
        create table first partition of roles for values in (1); create table rest partition of roles default";
    let Some(service) = with_roles(create).await else { return };
    assert_eq!(service.reached("insert into first values (1)", FILMS).await, ["film:1"]);
    assert_eq!(service.reached("update roles set film_id = 3", FILMS).await, ["film:1", "film:3"]);
    assert!(!service.lacks_triggers());
}

#[tokio::test]
async fn each_type_has_the_text_of_an_attribute() {
    let Some(service) = Service::start().await else { return };
    let types = "create extension citext; create domain small as int2; create domain smaller as small;
        create collation blind (provider = icu, locale = 'und-u-ks-level2', deterministic = false)";
    run(&service.pool, types).await;
    let uuid = "67e55044-10b1-426f-9247-bb680e5fe0c8";
    let cases = [
        ("int8", "-9223372036854775807".to_owned(), Tag::entity("t", -i64::MAX)),
        ("smaller", "7".to_owned(), Tag::entity("t", Some(7_i16))),
        ("int4", "null".to_owned(), Tag::entity("t", None::<i32>)),
        ("bool", "true".to_owned(), Tag::entity("t", true)),
        ("uuid", format!("'{}'", uuid.to_uppercase()), Tag::entity("t", uuid)),
        ("text", "'a:b %3A 100% é'''".to_owned(), Tag::entity("t", "a:b %3A 100% é'")),
        ("varchar(9)", "''".to_owned(), Tag::entity("t", Some(""))),
        ("text", "'%-'".to_owned(), Tag::entity("t", Some("%-"))),
        ("citext", "'BÖB'".to_owned(), Tag::entity("t", IgnoreCase("Böb"))),
        ("text collate blind", "'ANN:A'".to_owned(), Tag::entity("t", IgnoreCase("Ann:a"))),
    ];
    for (nth, (column, value, tag)) in cases.into_iter().enumerate() {
        run(&service.pool, &format!("create table t{nth} (value {column})")).await;
        table_triggers(&format!("t{nth}"), "t:{value}").unwrap().install(&service.pool).await.unwrap();
        let insert = format!("insert into t{nth} values ({value})");
        assert_eq!(service.reached(&insert, [tag.as_str(), "t:other"]).await, [tag.as_str()], "{column}");
    }
}

#[tokio::test]
async fn one_of_several_columns_may_ignore_case() {
    #[cached(tags = ["shop:{shop}:Buyer:{buyer}"])]
    fn basket(shop: &str, buyer: IgnoreCase<&str>) -> u8 {
        1
    }

    let Some(service) = Service::start().await else { return };
    let runtime = Runtime::builder().cache(service.users.cache().clone()).build().unwrap();
    let _runtime = runtime.enter();
    run(&service.pool, "create table baskets (shop text, buyer text)").await;
    table_triggers("baskets", "shop:{shop}:Buyer:{buyer}").unwrap().install(&service.pool).await.unwrap();
    service.feed.caught_up().await.unwrap();
    let read = || [basket("Acme", IgnoreCase("bob")), basket("Acme", IgnoreCase("eve"))];
    read();
    service.write("insert into baskets values ('Acme', 'BOB')").await;
    read();
    assert_eq!(basket::stats().loads, 3);
}

#[tokio::test]
async fn a_tag_reaches_queries_and_the_lists_of_its_entity() {
    #[derive(Clone, serde::Serialize, serde::Deserialize, HydraCacheEntity)]
    #[hydracache(entity = "film", collection = "films")]
    struct Film {
        #[hydracache(id)]
        id: i32,
    }

    impl sqlx::FromRow<'_, sqlx::postgres::PgRow> for Film {
        fn from_row(row: &sqlx::postgres::PgRow) -> sqlx::Result<Self> {
            Ok(Self { id: sqlx::Row::try_get(row, "id")? })
        }
    }

    let Some(service) = with_roles("create table roles (film_id int)").await else { return };
    let unnamed = DbCache::new(HydraCache::local().build(), "unnamed");
    let feed =
        postgres::change_feed(service.pool.clone()).apply_to_cache(unnamed.cache()).start().await.unwrap();
    let read = async |db: &DbCache| {
        let count = sqlx::query_scalar("select count(*) from roles where film_id = 1");
        let count = db.cached::<i64>().key("cast").tag("film:1").sqlx_one(&service.pool, count).await;
        let with_cast = sqlx::query_as("select film_id as id from roles");
        let with_cast = db.collection::<Film>("films").sqlx_all(&service.pool, with_cast).await;
        (count.unwrap(), with_cast.unwrap().len())
    };
    service.feed.caught_up().await.unwrap();
    assert_eq!([read(&service.users).await, read(&unnamed).await], [(0, 0); 2]);
    service.write("insert into roles values (1)").await;
    feed.caught_up().await.unwrap();
    assert_eq!([read(&service.users).await, read(&unnamed).await], [(1, 1); 2]);

    run(&service.pool, "create table genres (name text)").await;
    table_triggers("genres", "film:*").unwrap().install(&service.pool).await.unwrap();
    let reached = service.reached("insert into genres values ('noir')", ["films", "film:1", "other"]).await;
    assert_eq!(reached, ["films", "film:1"]);
}

#[tokio::test]
async fn a_program_that_installs_the_table_without_the_tag_leaves_it() {
    let Some(service) = Service::start().await else { return };
    let migration =
        postgres::triggers::<User>().unwrap().with_tag("team:{tenant}").unwrap().with_tag("stats");
    run(&service.pool, &migration.unwrap().to_string()).await;
    postgres::install_triggers::<User>(&service.pool).await.unwrap();
    let tags = ["user:1", "user:2", "team:7", "team:8", "stats"];
    let update = "update users set name = 'x' where id = 1";
    assert_eq!(service.reached(update, tags).await, ["user:1", "team:7", "stats"]);

    let function = "select proname::text from pg_proc where strpos(prosrc, 'tag team:{tenant}') > 0";
    let function: String = sqlx::query_scalar(function).fetch_one(&service.pool).await.unwrap();
    run(&service.pool, &format!("drop function {function} cascade")).await;
    assert_eq!(service.reached(update, tags).await, ["user:1", "stats"]);
    assert!(!service.lacks_triggers());
}

#[tokio::test]
async fn names_stay_text() {
    let Some(service) = Service::start().await else { return };
    let create =
        r#"create table "a'""$hydracache$ %s" ("b'""$hydracache$" int, "c'""%" int, ids int, old_rows int)"#;
    run(&service.pool, create).await;
    let triggers =
        table_triggers("a'\"$hydracache$ %s", "it's $hydracache_$:{b'\"$hydracache$}:{ids}").unwrap();
    triggers.ignore_columns(["c'\"%"]).unwrap().install(&service.pool).await.unwrap();
    let tag = "it's $hydracache_$:1:3";
    for sql in ["insert into TABLE values (1, 2, 3)", "update TABLE set old_rows = 4"] {
        let sql = sql.replace("TABLE", r#""a'""$hydracache$ %s""#);
        assert_eq!(service.reached(&sql, [tag, "other"]).await, [tag]);
    }
}

#[tokio::test]
async fn a_column_whose_text_could_differ_is_refused() {
    let Some(service) = Service::start().await else { return };
    let create = "create type mood as enum ('glad'); create domain day as date;
        create table odd (a day, b numeric, c char(3), d mood, e float8, f int[])";
    run(&service.pool, create).await;
    for (column, cure) in ["a", "b", "c", "d", "e", "f"]
        .map(|column| (column, "such as a generated one"))
        .into_iter()
        .chain([("g", "has no column `g`")])
    {
        let triggers = table_triggers("odd", &format!("odd:{{{column}}}")).unwrap();
        let error = triggers.install(&service.pool).await.unwrap_err();
        assert_eq!((error.kind(), error.entity()), (DbErrorKind::Outbox, Some("odd")));
        assert!(error.source().unwrap().to_string().contains(cure), "{error:?}");
    }
    assert!(!service.ends_everything("truncate odd").await, "nothing was installed");
}

#[test]
fn a_mistake_in_a_template_is_named() {
    for (template, cure) in [
        ("", "such as `book:{book_id}`"),
        ("a\nb", "control character"),
        ("book:{}", "alone between colons"),
        ("book:{id", "alone between colons"),
        ("book-{id}", "alone between colons"),
        ("book:{a}{b}", "alone between colons"),
        ("a:b:c:d:e:f:g:h:i", "a shorter tag"),
    ] {
        let error = table_triggers("roles", template).unwrap_err();
        assert_eq!(error.kind(), DbErrorKind::InvalidTriggers);
        assert!(error.to_string().contains(cure) && error.to_string().contains("roles"), "{error}");
    }
    let error = table_triggers("roles", "film").unwrap().with_tenant().unwrap_err();
    assert_eq!(error.kind(), DbErrorKind::NoTable);
}
