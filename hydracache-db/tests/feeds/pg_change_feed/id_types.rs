//! Ids and tenants whose text in PostgreSQL is not that of their Rust value.

use std::borrow::Cow;
use std::marker::PhantomData;
use std::net::{IpAddr, Ipv6Addr};
use std::num::NonZeroU32;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, SystemTime};

use hydracache::key::SegmentWriter;
use hydracache::prelude::*;
use hydracache_db::{CacheEntity, postgres};

use crate::pg_change_feed::{Service, User, run, runtime_of};

struct Thing<Id>(PhantomData<Id>);

impl<Id: KeySegment> CacheEntity for Thing<Id> {
    type Id = Id;
    const ENTITY: &'static str = "thing";
    const COLLECTION: Option<&'static str> = Some("things");
    const TABLE: Option<&'static str> = Some("things");
    const ID_COLUMN: Option<&'static str> = Some("id");
    const TENANT_COLUMN: Option<&'static str> = Some("tenant");
}

#[derive(KeySegment)]
enum Status {
    InProgress,
}

fn tag(id: impl KeySegment) -> String {
    Tag::entity("thing", id).to_string()
}

async fn with_things<Id: KeySegment>(column: &str) -> Option<Service> {
    let service = Service::start().await?;
    let create = format!(
        "create type status as enum ('in_progress'); create domain digest as bytea; create domain label as text;
        create table things (id {column}, tenant bytea, visits int)"
    );
    run(&service.pool, &create).await;
    let triggers = postgres::triggers::<Thing<Id>>().unwrap().ignore_columns(["visits"]).unwrap();
    triggers.with_tenant().unwrap().row_limit(3).install(&service.pool).await.unwrap();
    Some(service)
}

impl Service {
    /// Which queries a foreign write invalidates, if each has one of these tags.
    async fn reached_in_queries(&self, sql: &str, tags: &[String]) -> Vec<String> {
        let is_loaded = async |tag: &String| {
            let before = self.loads();
            let query = self.users.cached::<u8>().key(tag).tag(tag.as_str());
            query.load(|| async { Ok::<_, std::io::Error>(1) }).await.unwrap();
            self.loads() > before
        };
        self.feed.caught_up().await.unwrap();
        for tag in tags {
            is_loaded(tag).await;
        }
        self.write(sql).await;
        let mut reached = Vec::new();
        for tag in tags {
            if is_loaded(tag).await {
                reached.push(tag.clone());
            }
        }
        reached
    }
}

/// Each kind of write must invalidate all `tags`, and nothing else, whatever the settings of its session are.
async fn assert_reported(service: &Service, value: &str, tags: &[String]) {
    let unusual = "set local bytea_output = escape; set local datestyle = 'SQL, DMY';
        set local timezone = 'Asia/Kolkata'; set local standard_conforming_strings = off;";
    for settings in ["", unusual] {
        for (write, is_reported) in [
            (&*format!("insert into things (id) values ({value})"), true),
            ("update things set visits = 1", false),
            ("update things set tenant = 'a'", true),
            ("delete from things", true),
        ] {
            let sql = format!("{settings} {write}");
            let reached = service.reached(&sql, tags.iter().cloned().chain([tag("other")])).await;
            assert_eq!(reached, if is_reported { tags } else { &[] }, "{sql}");
        }
    }
}

#[tokio::test]
async fn bytes_are_reported_as_a_list_and_as_text() {
    for column in ["bytea", "digest"] {
        let Some(service) = with_things::<Vec<u8>>(column).await else { return };
        for bytes in [vec![1, 0xAB, b':', b'%'], Vec::new(), vec![200; 100]] {
            let hex = hex::encode(&bytes);
            // SeaORM's `find_by_id` uses the debug output.
            let tags = [tag(&bytes), tag(format!("{bytes:?}")), tag(format!("\\x{hex}"))];
            assert_reported(&service, &format!("decode('{hex}', 'hex')"), &tags).await;
        }
    }
}

#[tokio::test]
async fn a_char_column_is_reported_with_and_without_its_padding() {
    let Some(service) = with_things::<String>("char(6)").await else { return };
    assert_reported(&service, "'a:%'", &[tag("a:%   "), tag("a:%")]).await;
}

#[tokio::test]
async fn an_address_is_reported_with_and_without_its_netmask() {
    let Some(service) = with_things::<IpAddr>("inet").await else { return };
    assert_reported(&service, "'::1'", &[tag(IpAddr::from(Ipv6Addr::LOCALHOST)), tag("::1/128")]).await;
}

/// The texts are those of chrono, time and jiff, and that of PostgreSQL in UTC.
#[tokio::test]
async fn an_instant_is_reported_as_each_library_writes_it() {
    let Some(service) = with_things::<SystemTime>("timestamptz").await else { return };
    let epoch = SystemTime::UNIX_EPOCH;
    for (instant, texts) in [
        (
            epoch + Duration::from_hours(10),
            [
                "1970-01-01 10:00:00",
                "1970-01-01 10:00:00.0",
                "1970-01-01T10:00:00Z",
                "1970-01-01 10:00:00+00",
            ],
        ),
        (
            epoch + Duration::from_millis(1_704_164_640_500),
            [
                "2024-01-02 03:04:00.500",
                "2024-01-02 3:04:00.5",
                "2024-01-02T03:04:00.5Z",
                "2024-01-02 03:04:00.5+00",
            ],
        ),
        (
            epoch - Duration::from_micros(10),
            [
                "1969-12-31 23:59:59.999990",
                "1969-12-31 23:59:59.99999",
                "1969-12-31T23:59:59.99999Z",
                "1969-12-31 23:59:59.99999+00",
            ],
        ),
    ] {
        let tags: Vec<_> = texts.iter().map(tag).chain([tag(instant)]).collect();
        assert_reported(&service, &format!("'{}'", texts[3]), &tags).await;
    }
    for beyond in ["infinity", "0044-03-15 BC", "10000-01-01"] {
        assert!(
            service.ends_everything(&format!("insert into things values ('{beyond}')")).await,
            "{beyond}"
        );
    }
    let with_null = "insert into things values ('10000-01-01'), (null)";
    assert!(service.ends_everything(with_null).await);
}

#[tokio::test]
async fn dates_and_local_times_are_reported_in_any_style() {
    let Some(service) = with_things::<String>("date").await else { return };
    assert_reported(&service, "'2024-01-02'", &[tag("2024-01-02")]).await;
    let Some(service) = with_things::<String>("timestamp").await else { return };
    let texts = [
        "2024-01-02 00:04:05.120",
        "2024-01-02 0:04:05.12",
        "2024-01-02T00:04:05.12",
        "2024-01-02 00:04:05.12",
    ];
    assert_reported(&service, "'2024-01-02 00:04:05.12'", &texts.map(tag)).await;
}

#[tokio::test]
async fn an_enum_invalidates_the_whole_table_unless_the_id_is_its_label() {
    let Some(service) = with_things::<Status>("status").await else { return };
    let insert = "insert into things values ('in_progress')";
    let count = || {
        let query = sqlx::query_scalar("select count(*) from things");
        service.users.entity::<i64>("thing", Status::InProgress).sqlx_one(&service.pool, query)
    };
    service.feed.caught_up().await.unwrap();
    assert_eq!(count().await.unwrap(), 0);
    service.write(insert).await;
    assert_eq!(count().await.unwrap(), 1);
    assert!(!service.ends_everything("update things set visits = 1").await);

    let Some(service) = with_things::<Status>("status").await else { return };
    let problem = service.problem_of_ten(insert, "`const IS_PLAIN: bool = true`").await;
    assert!(problem.contains("`things` have invalidated the whole table 10 times"), "{problem}");

    let Some(service) = with_things::<String>("status").await else { return };
    assert_reported(&service, "'in_progress'", &[tag("in_progress")]).await;
    assert!(!service.ends_everything(insert).await);
}

#[tokio::test]
async fn a_rust_enum_over_a_text_or_an_integer_invalidates_its_reads() {
    let texts = ["text", "varchar(20)", "char(20)", "label"].map(|column| (column, "'in_progress'"));
    let integers = ["smallint", "int", "bigint", "\"char\""].map(|column| (column, "'1'"));
    for (column, value) in texts.into_iter().chain(integers) {
        let Some(service) = with_things::<Status>(column).await else { return };
        let insert = format!("insert into things values ({value})");
        for write in [&insert, "update things set tenant = 'a'", "delete from things"] {
            let tags = [tag(Status::InProgress)];
            assert_eq!(service.reached_in_queries(write, &tags).await, tags, "{column}: {write}");
        }
        let reached = service.reached("delete from things", [tag(Status::InProgress)]).await;
        assert!(reached.is_empty(), "no row has changed");
        assert!(!service.ends_everything(&insert).await, "{column}");
    }
}

#[tokio::test]
async fn an_unknown_id_invalidates_all_values_of_its_table_and_no_others() {
    static LOADS: AtomicU32 = AtomicU32::new(0);

    #[cached]
    async fn unrelated() -> u32 {
        LOADS.fetch_add(1, Ordering::Relaxed)
    }

    struct Job;

    impl CacheEntity for Job {
        type Id = Status;
        const ENTITY: &'static str = "job";
        const COLLECTION: Option<&'static str> = Some("jobs");
        const TABLE: Option<&'static str> = Some("public.job_rows");
        const ID_COLUMN: Option<&'static str> = Some("id");
        const TENANT_COLUMN: Option<&'static str> = Some("tenant");
        const IS_TENANT_PLAIN: bool = true;
    }

    let Some(Service { pool, users, feed }) = Service::start().await else { return };
    drop(feed);
    run(&pool, "create table job_rows (id text, tenant int)").await;
    let runtime = runtime_of(users.cache().clone());
    let feed = postgres::change_feed(pool.clone()).apply_to_cache(users.cache()).start().await.unwrap();
    let service = Service { pool, users, feed };
    let insert = "insert into job_rows values ('in_progress', 1)";
    let rows = ["job:InProgress", "jobs:InProgress", "job_rows:InProgress"];
    let tags: Vec<_> = rows.into_iter().chain(["tenant:1", "user:1"]).map(str::to_owned).collect();
    let triggers = postgres::triggers::<Job>().unwrap();
    for (triggers, reached) in [(triggers.clone(), &tags[..3]), (triggers.with_tenant().unwrap(), &tags[..4])]
    {
        triggers.install(&service.pool).await.unwrap();
        assert_eq!(service.reached(insert, &tags).await, reached);
        assert_eq!(service.reached_in_queries(insert, &tags).await, reached);
    }
    for collection in ["jobs", "job_rows"] {
        let count = || {
            let query = sqlx::query_scalar("select tenant from job_rows");
            service.users.collection::<i32>(collection).sqlx_all(&service.pool, query)
        };
        let before = count().await.unwrap().len();
        assert_eq!(service.reached(insert, [collection]).await, [collection]);
        assert_eq!(count().await.unwrap().len(), before + 1);
    }
    let cached = runtime.scope(unrelated()).await;
    service.write(insert).await;
    assert_eq!(runtime.scope(unrelated()).await, cached);
}

#[tokio::test]
async fn a_plain_newtype_over_another_kind_of_column_invalidates_the_whole_table() {
    #[derive(KeySegment)]
    struct Minutes(i32);

    for (column, value) in [("interval", "5 minutes"), ("time", "00:05"), ("float8", "0.5"), ("int[]", "{5}")]
    {
        let insert = format!("insert into things values ('{value}')");
        let tags = [tag(Minutes(5))];
        let Some(service) = with_things::<Minutes>(column).await else { return };
        assert_eq!(service.reached_in_queries(&insert, &tags).await, tags, "{column}");
        let Some(service) = with_things::<String>(column).await else { return };
        assert!(service.reached_in_queries(&insert, &tags).await.is_empty(), "{column}");
    }
}

#[tokio::test]
async fn a_tuple_keeps_its_hits_with_the_triggers_of_a_type_whose_id_is_a_string() {
    let Some(service) = with_things::<(i64, i64)>("text").await else { return };
    let insert = "insert into things values ('1:2')";
    let tags = [tag((1, 2)), tag((1, 3))];
    assert_eq!(service.reached_in_queries(insert, &tags).await, tags);
    postgres::install_triggers::<Thing<String>>(&service.pool).await.unwrap();
    assert_eq!(service.reached_in_queries(insert, &tags).await, tags[..1]);
}

#[test]
fn some_of_a_plain_value_never_has_the_text_of_none() {
    struct Region(Option<i64>);

    impl KeySegment for Region {
        const IS_PLAIN: bool = true;

        fn write_segment(&self, out: &mut SegmentWriter<'_>) {
            self.0.write_segment(out);
        }
    }

    #[derive(KeySegment)]
    struct Derived(Option<i64>);

    let tags = [Some(Region(Some(1))), Some(Region(None)), None].map(tag);
    assert_eq!(tags, ["thing:1", "thing:%+%-", "thing:%-"]);
    // Stored keys have this text.
    assert_eq!([tag(Some(Some(1))), tag(Some(&Some(1))), tag(Some(Derived(Some(1))))], ["thing:%+1"; 3]);
}

#[tokio::test]
async fn so_does_each_type_that_is_not_written_as_its_plain_value() {
    #[derive(KeySegment)]
    struct Wrapped(Status);

    struct Prefixed(i64);

    impl KeySegment for Prefixed {
        fn write_segment(&self, out: &mut SegmentWriter<'_>) {
            out.text(&format!("thing_{}", self.0));
        }
    }

    async fn assert_invalidated<Id: KeySegment>(id: Id) {
        let Some(service) = with_things::<Id>("bigint").await else { return };
        let tags = [tag(id)];
        assert_eq!(service.reached_in_queries("insert into things values (1)", &tags).await, tags);
    }

    assert_invalidated(Wrapped(Status::InProgress)).await;
    assert_invalidated(Some(Status::InProgress)).await;
    assert_invalidated(Prefixed(1)).await;
    assert_invalidated(Some(Some(1))).await;
}

#[tokio::test]
async fn a_plain_value_invalidates_only_its_row_in_any_wrapper() {
    #[derive(KeySegment)]
    struct Number(i64);

    #[derive(KeySegment)]
    struct Name {
        text: Box<str>,
    }

    async fn assert_only_row<Id: KeySegment>(column: &str, id: Id) {
        let Some(service) = with_things::<Id>(column).await else { return };
        let tags = [tag(id), tag("other")];
        assert_eq!(service.reached_in_queries("insert into things values ('1')", &tags).await, tags[..1]);
    }

    assert_only_row("bigint", Number(1)).await;
    assert_only_row("bigint", Some(Number(1))).await;
    assert_only_row("int", NonZeroU32::MIN).await;
    assert_only_row("text", Name { text: "1".into() }).await;
    assert_only_row("text", Cow::Borrowed("1")).await;
    assert_only_row("text", IgnoreCase("1")).await;
    assert_only_row("text", PathBuf::from("1")).await;
}

#[tokio::test]
async fn an_enum_that_writes_what_is_stored_and_says_so_invalidates_only_its_row() {
    struct InProgress;

    impl KeySegment for InProgress {
        const IS_PLAIN: bool = true;

        fn write_segment(&self, out: &mut SegmentWriter<'_>) {
            out.text("in_progress");
        }
    }

    for column in ["text", "status"] {
        let Some(service) = with_things::<InProgress>(column).await else { return };
        let tags = [tag(InProgress), tag("other")];
        assert_eq!(
            service.reached_in_queries("insert into things values ('in_progress')", &tags).await,
            tags[..1]
        );
        let Some(service) = with_things::<Option<InProgress>>(column).await else { return };
        let tags = [tag(Some(InProgress)), tag("other")];
        assert_eq!(
            service.reached_in_queries("insert into things values ('in_progress')", &tags).await,
            tags[..1]
        );
    }
}

#[tokio::test]
async fn a_manual_entity_that_does_not_call_its_tenant_plain_invalidates_the_whole_table() {
    let Some(service) = with_things::<i64>("bigint").await else { return };
    run(&service.pool, "alter table things alter tenant type smallint using null").await;
    service.problem_of_ten("insert into things values (1, 1)", "`IS_TENANT_PLAIN`").await;

    postgres::triggers::<User>().unwrap().with_tenant().unwrap().install(&service.pool).await.unwrap();
    assert!(!service.ends_everything("update users set name = 'Joan' where id = 1").await);
}

#[tokio::test]
async fn a_tenant_that_is_a_rust_enum_invalidates_its_reads() {
    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "task", table = "tasks")]
    struct Task {
        #[hydracache(id)]
        id: i64,
        #[hydracache(tenant)]
        tenant: Status,
    }

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "chore", table = "tasks")]
    struct Chore {
        #[hydracache(id)]
        id: i64,
        #[hydracache(tenant)]
        tenant: String,
    }

    async fn reached<E: CacheEntity>(column: &str, value: &str, tags: &[String]) -> Option<Vec<String>> {
        let service = with_things::<i64>("bigint").await?;
        run(&service.pool, &format!("create table tasks (id bigint, tenant {column})")).await;
        postgres::triggers::<E>().unwrap().with_tenant().unwrap().install(&service.pool).await.unwrap();
        Some(service.reached_in_queries(&format!("insert into tasks values (1, '{value}')"), tags).await)
    }

    let of_variant = [Tag::entity("tenant", Status::InProgress).to_string()];
    for (column, value) in [("status", "in_progress"), ("text", "in_progress"), ("smallint", "1")] {
        let Some(by_enum) = reached::<Task>(column, value, &of_variant).await else { return };
        assert_eq!(by_enum, of_variant, "{column}");
        let of_texts = [format!("tenant:{value}"), "tenant:other".to_owned()];
        assert_eq!(reached::<Chore>(column, value, &of_texts).await.unwrap(), of_texts[..1], "{column}");
    }
}

#[tokio::test]
async fn a_tenant_is_reported_like_an_id() {
    let Some(service) = with_things::<i64>("bigint").await else { return };
    let tags = [Tag::entity("tenant", [1_u8, 2]), Tag::entity("tenant", [3_u8])].map(|tag| tag.to_string());
    assert_eq!(service.reached(r"insert into things values (1, '\x0102')", &tags).await, tags[..1]);
    assert_eq!(service.reached(r"update things set tenant = '\x03'", &tags).await, tags);
}

#[tokio::test]
async fn the_row_limit_counts_ids_and_not_their_spellings() {
    let Some(service) = with_things::<SystemTime>("timestamptz").await else { return };
    let insert =
        |rows| format!("insert into things select to_timestamp(n) from generate_series(1, {rows}) n");
    assert!(!service.ends_everything(&insert(3)).await);
    assert!(service.ends_everything(&insert(4)).await);
}

#[tokio::test]
async fn a_text_id_costs_one_outbox_row() {
    let Some(service) = with_things::<String>("text").await else { return };
    service.write("insert into things values ('a ')").await;
    let names: Vec<String> =
        sqlx::query_scalar("select name from hydracache_outbox").fetch_all(&service.pool).await.unwrap();
    assert_eq!(names, ["thing:a "]);
}
