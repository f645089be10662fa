//! Ids that ignore case, compared with what the databases really equate.
#![cfg(all(
    feature = "sqlx-sqlite",
    feature = "sqlx-postgres",
    feature = "sqlx-mysql",
    feature = "sea-orm-postgres"
))]

use std::collections::HashMap;

use hydracache_db::{
    CacheEntity, DbCache, HydraCache, HydraCacheEntity, PreparedQueryPolicy, outbox, postgres,
};
use serde::{Deserialize, Serialize};
use sqlx::{AssertSqlSafe, MySqlPool, PgPool, SqlitePool};

use crate::servers;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "account", table = "accounts", ignore_case)]
struct Account {
    #[hydracache(id)]
    name: String,
}

const NAMES: &str = "Bob,BOB,bob ,Émile,émile,emile,E\u{301}mile,ΝΙΚΟΣ,νικος,νικοσ,Νίκος,İSTANBUL,istanbul,ISTANBUL,ıstanbul,Straße,\
                     STRASSE,strase,STRAẞE,Müller,MUELLER,muller,Søren,soren,Ærø,aero,Łukasz,lukasz,Ёлка,елка,ｂｏｂ,b\u{200b}ob,サッポロ,さつほろ,a🍣,a🍺";

/// The names, and the letters of the Latin, Greek and Cyrillic alphabets.
fn ids() -> Vec<String> {
    let letters =
        ('A'..='ſ').chain('Ά'..='ώ').chain('Ѐ'..='џ').chain('Ḁ'..='ỹ').filter(|c| c.is_alphabetic());
    NAMES.split(',').map(str::to_owned).chain(letters.map(String::from)).collect()
}

/// The statements that fill a table with all ids, and select the pairs that are equal.
fn statements(column: &str) -> [AssertSqlSafe<String>; 2] {
    let rows: Vec<_> = ids().iter().enumerate().map(|(at, id)| format!("({at}, '{id}')")).collect();
    let fill = format!(
        "drop table if exists ids; create table ids (n int, id {column}); insert into ids values {}",
        rows.join(",")
    );
    [fill, "select a.n, b.n from ids a join ids b on a.id = b.id".to_owned()].map(AssertSqlSafe)
}

fn check(column: &str, equal: &[(i32, i32)]) {
    let ids: HashMap<i32, String> = (0..).zip(ids()).collect();
    assert!(equal.len() > ids.len() + 40, "{column} does not ignore case");
    let tags = |at| hydracache_runtime::db_support::tags_of_id::<Account>(&ids[at]);
    let missed = equal.iter().filter(|(a, b)| !tags(a).any(|one| tags(b).any(|other| one == other)));
    let missed: Vec<_> = missed.map(|(a, b)| (&ids[a], &ids[b])).collect();
    assert!(missed.is_empty(), "{column}: a write misses {missed:?}");
    let mut by_key = HashMap::new();
    for (at, id) in &ids {
        let first = *by_key.entry(Account::entity_key(id)).or_insert(*at);
        assert!(equal.contains(&(first, *at)), "{column}: {id} gets the row of {}", ids[&first]);
    }
}

macro_rules! compare {
    ($pool:expr, $column:expr) => {{
        let [fill, equal] = statements($column);
        sqlx::raw_sql(fill).execute($pool).await.unwrap();
        check($column, &sqlx::query_as(equal).persistent(false).fetch_all($pool).await.unwrap());
    }};
}

#[tokio::test]
#[ignore = "only in the soak"]
async fn keys_equate_what_every_database_does_and_tags_what_any_does() {
    let (url, _folder) = servers::sqlite();
    compare!(&SqlitePool::connect(&url).await.unwrap(), "text collate nocase");
    for (url, newest) in
        [(servers::mariadb().await, "unicode_520_ci"), (servers::mysql().await, "0900_ai_ci")]
    {
        let Some(url) = url else { continue };
        let pool = MySqlPool::connect(&url).await.unwrap();
        for collation in ["general_ci", "unicode_ci", "turkish_ci", "german2_ci", newest] {
            compare!(&pool, &format!("varchar(20) collate utf8mb4_{collation}"));
        }
    }
    let Some(pool) = with_citext().await else { return };
    let icu = "create collation plain (provider = icu, locale = 'und-u-ks-level1', deterministic = false)";
    sqlx::raw_sql(icu).execute(&pool).await.unwrap();
    for column in ["citext", "text collate plain"] {
        compare!(&pool, column);
    }
}

/// A database whose `citext` knows more than ASCII.
async fn with_citext() -> Option<PgPool> {
    let fresh = servers::fresh_postgres()?;
    let create = AssertSqlSafe(fresh.create + " template template0 encoding 'UTF8' locale 'C.UTF-8'");
    sqlx::raw_sql(create).execute(&PgPool::connect(&fresh.server).await.unwrap()).await.unwrap();
    let pool = PgPool::connect(&fresh.url).await.unwrap();
    sqlx::raw_sql("create extension citext; create table accounts (name citext)")
        .execute(&pool)
        .await
        .unwrap();
    Some(pool)
}

#[tokio::test]
async fn triggers_reach_each_case_variant() {
    let Some(pool) = with_citext().await else { return };
    outbox::migrate(&pool).await.unwrap();
    postgres::install_triggers::<Account>(&pool).await.unwrap();
    let db = DbCache::new(HydraCache::local().build(), "db");
    let feed = postgres::change_feed(pool.clone()).apply_to(&db).start().await.unwrap();
    let prepared = db.prepare::<Account>(PreparedQueryPolicy::new().cache_entity::<Account>());
    for name in NAMES.split(',').map(str::to_owned) {
        let (key, row) = (format!("db:{}", Account::entity_key(&name)), Account { name: name.clone() });
        prepared.load_id(&name, || async { Ok::<_, sqlx::Error>(row) }).await.unwrap();
        assert!(db.cache().contains_key(&key).await);
        sqlx::query("insert into accounts values ($1::text)").bind(&name).execute(&pool).await.unwrap();
        feed.caught_up().await.unwrap();
        assert!(!db.cache().contains_key(&key).await, "{name}");
    }
}

#[tokio::test]
async fn a_bulk_read_lets_the_database_decide_whose_row_it_is() {
    let collations: [fn(&str) -> String; 2] = [str::to_ascii_lowercase, str::to_lowercase];
    for (fold, expected) in collations.into_iter().zip([None, Some("Émile")]) {
        let db = DbCache::new(HydraCache::local().build(), "db");
        let query = move |ids: Vec<String>| async move {
            let rows = ["Émile", "ida"].into_iter().filter(|row| ids.iter().any(|id| fold(id) == fold(row)));
            Ok::<_, sqlx::Error>(rows.map(|name| Account { name: name.to_owned() }).collect())
        };
        let ids = ["Émile", "émile", "Ida", "IDA", "nobody"];
        let rows = db.for_entities::<Account>(ids.map(str::to_owned)).load_many(query).await.unwrap();
        assert_eq!(
            ids.map(|id| rows.get(id).map(|row| &*row.name)),
            [Some("Émile"), expected, Some("ida"), Some("ida"), None]
        );
    }
}

#[tokio::test]
async fn with_ignore_case_a_row_in_another_spelling_is_returned_and_is_no_problem() {
    #[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
    #[hydracache(entity = "author", ignore_case)]
    struct Author(#[hydracache(id)] String);

    let db = DbCache::new(HydraCache::local().build(), "db");
    let query = |names: Vec<String>| async move {
        Ok::<Vec<_>, sqlx::Error>(names.iter().map(|name| Author(name.to_uppercase())).collect())
    };
    let rows = db.for_entities::<Author>(["éva", "ada"].map(str::to_owned)).load_many(query).await.unwrap();
    assert_eq!((rows["éva"].0.as_str(), rows["ada"].0.as_str()), ("ÉVA", "ADA"));
    assert_eq!(db.cache().stats().not_stored, 0);
}

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "member")]
struct Member {
    #[hydracache(id)]
    name: String,
}

#[tokio::test]
async fn without_ignore_case_a_row_for_another_id_stores_no_absence() {
    let Some(url) = servers::mariadb().await else { return };
    let (pool, db) =
        (MySqlPool::connect(&url).await.unwrap(), DbCache::new(HydraCache::local().build(), "db"));
    let fill = "create table members (name varchar(20)); insert into members values ('ADA')";
    sqlx::raw_sql(fill).execute(&pool).await.unwrap();
    let query = |names: Vec<String>| {
        let (pool, query) = (pool.clone(), sqlx::query_scalar("select name from members where name = ?"));
        let found = async move { query.bind(&names[0]).fetch_all(&pool).await };
        async { Ok::<Vec<_>, sqlx::Error>(found.await?.into_iter().map(|name| Member { name }).collect()) }
    };
    db.for_entities::<Member>(["ada".to_owned()]).load_many(query).await.unwrap();
    let one = query(vec!["ada".to_owned()]);
    let found = db
        .for_entity::<Member>("ada".to_owned())
        .load_optional(|| async { one.await.map(|mut all| all.pop()) });
    assert_eq!(found.await.unwrap().map(|member| member.name).as_deref(), Some("ADA"));
    assert_eq!(db.cache().stats().not_stored, 1);
}

#[allow(unreachable_pub, reason = "the derives of SeaORM make everything public")]
mod accounts {
    use sea_orm::entity::prelude::*;

    #[derive(Debug, Clone, PartialEq, DeriveEntityModel, serde::Serialize, serde::Deserialize)]
    #[sea_orm(table_name = "accounts")]
    pub struct Model {
        #[sea_orm(primary_key, auto_increment = false)]
        pub name: String,
    }

    #[derive(Debug, Clone, Copy, EnumIter, DeriveRelation)]
    pub enum Relation {}

    impl ActiveModelBehavior for ActiveModel {}
}

#[tokio::test]
async fn a_row_of_sea_orm_is_invalidated_in_each_case_variant() {
    use hydracache_db::sea_orm::SeaOrmSelect as _;
    use sea_orm::EntityTrait as _;

    let Some(pool) = with_citext().await else { return };
    let (connection, db) =
        (sea_orm::DatabaseConnection::from(pool), DbCache::new(HydraCache::local().build(), "db"));
    for (written, loads) in [("other", 1), ("other", 1), ("νικος", 2)] {
        db.invalidate_row::<accounts::Entity>(written).await.unwrap();
        accounts::Entity::find_by_id("ΝΙΚΟΣ").cached(&db).one(&connection).await.unwrap();
        assert_eq!(db.cache().stats().loads, loads);
    }
}
