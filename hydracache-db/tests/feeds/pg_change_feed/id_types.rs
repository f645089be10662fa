//! Ids and tenants whose text in PostgreSQL is not that of their Rust value.

use std::marker::PhantomData;
use std::net::{IpAddr, Ipv6Addr};
use std::time::{Duration, SystemTime};

use hydracache::prelude::*;
use hydracache_db::{CacheEntity, postgres};

use crate::pg_change_feed::{Service, run};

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
        "create type status as enum ('in_progress'); create domain digest as bytea;
        create table things (id {column}, tenant bytea, visits int)"
    );
    run(&service.pool, &create).await;
    let triggers = postgres::triggers::<Thing<Id>>().unwrap().ignore_columns(["visits"]).unwrap();
    triggers.with_tenant().unwrap().row_limit(3).install(&service.pool).await.unwrap();
    Some(service)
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
    service.problem_of_ten(insert, "`id = String`").await;

    let Some(service) = with_things::<String>("status").await else { return };
    assert_reported(&service, "'in_progress'", &[tag("in_progress")]).await;
    assert!(!service.ends_everything(insert).await);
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
