//! Cached reads with queries of SeaORM.

use std::time::Duration;

use hydracache_db::QueryCachePolicy;
use hydracache_db::sea_orm::{DbErrorKind, SeaOrmSelect, sea_orm};
use sea_orm::{
    ColumnTrait, DbErr, DerivePartialModel, EntityTrait, FromQueryResult, QueryFilter, QueryOrder,
    QuerySelect,
};
use serde::{Deserialize, Serialize};

use super::Place;
use super::entities::{Members, Posts, Users, posts, users};

impl Place {
    async fn user(&self, id: i64) -> Option<String> {
        let read = Users::find_by_id(id).cached(&self.cache);
        read.one(&self.db).await.unwrap().map(|user| user.name)
    }

    async fn named(&self, name: &str) -> Vec<i64> {
        let read = Users::find().filter(users::Column::Name.eq(name)).cached(&self.cache);
        read.all(&self.db).await.unwrap().into_iter().map(|user| user.id).collect()
    }
}

pub(crate) async fn a_row_is_read_again_only_after_an_invalidation(place: Place) {
    assert_eq!(place.user(42).await.as_deref(), Some("Ada"));
    assert_eq!(place.user(43).await.as_deref(), Some("Grace"));
    assert_eq!(place.user(7).await, None);
    place.rename(42, "Byron").await;
    place.rename(43, "Hopper").await;
    place.run("insert into users (id, name) values (7, 'Bond')").await;
    assert_eq!(place.user(42).await.as_deref(), Some("Ada"), "this is a hit");
    assert_eq!(place.user(7).await, None, "the missing row is cached");
    place.cache.invalidate_row::<Users>(42).await.unwrap();
    assert_eq!(place.user(42).await.as_deref(), Some("Byron"));
    assert_eq!(place.user(43).await.as_deref(), Some("Grace"), "another row was invalidated");
    place.cache.invalidate_entity_named("users", 7).await.unwrap();
    assert_eq!(place.user(7).await.as_deref(), Some("Bond"));
    place.cache.invalidate_collection("users").await.unwrap();
    assert_eq!(place.user(43).await.as_deref(), Some("Hopper"));
}

pub(crate) async fn different_queries_have_different_entries(place: Place) {
    assert_eq!(place.named("Ada").await, [42]);
    assert_eq!(place.named("Grace").await, [43]);
    assert!(place.named("Nobody").await.is_empty());
    let all = || Users::find().order_by_asc(users::Column::Id);
    let (up, down) = (all(), Users::find().order_by_desc(users::Column::Id));
    assert_eq!(up.cached(&place.cache).all(&place.db).await.unwrap()[0].id, 42);
    assert_eq!(down.cached(&place.cache).all(&place.db).await.unwrap()[0].id, 43);
    assert_eq!(all().limit(1).cached(&place.cache).all(&place.db).await.unwrap().len(), 1);
    // The statement above, but for a row instead of a list.
    assert_eq!(all().cached(&place.cache).one(&place.db).await.unwrap().unwrap().id, 42);
    assert_eq!(all().offset(1).cached(&place.cache).one(&place.db).await.unwrap().unwrap().id, 43);
    place.run("delete from users").await;
    assert_eq!(place.named("Ada").await, [42], "this is a hit");
    assert_eq!(place.named("Grace").await, [43], "this is a hit");
    assert_eq!(all().cached(&place.cache).all(&place.db).await.unwrap().len(), 2, "this is a hit");
}

pub(crate) async fn every_write_of_a_table_invalidates_its_lists(place: Place) {
    assert_eq!(place.named("Ada").await, [42]);
    let first_grace = || Users::find().filter(users::Column::Name.eq("Grace")).cached(&place.cache);
    assert_eq!(first_grace().one(&place.db).await.unwrap().unwrap().id, 43);
    place.run("insert into users (id, name) values (1, 'Ada')").await;
    place.rename(43, "Hopper").await;
    assert_eq!(place.named("Ada").await, [42], "this is a hit");
    place.cache.invalidate_row::<Users>(1).await.unwrap();
    assert_eq!(place.named("Ada").await.len(), 2);
    assert_eq!(
        first_grace().one(&place.db).await.unwrap(),
        None,
        "each row of the table may match the filter"
    );
    // With an additional filter, each row of the table may match.
    let absent = || Users::find_by_id(5).filter(users::Column::Name.eq("Eve")).cached(&place.cache);
    assert_eq!(absent().one(&place.db).await.unwrap(), None);
    place.run("insert into users (id, name) values (5, 'Eve')").await;
    place.cache.invalidate_row::<Users>(1).await.unwrap();
    assert!(absent().one(&place.db).await.unwrap().is_some());
}

pub(crate) async fn a_composite_primary_key_identifies_a_row(place: Place) {
    let role = |user: i64| {
        let read = Members::find_by_id((1, user)).cached(&place.cache).one(&place.db);
        async move { read.await.unwrap().unwrap().role }
    };
    assert_eq!((role(42).await.as_str(), role(43).await.as_str()), ("lead", "admiral"));
    place.run("update members set role = 'none'").await;
    place.cache.invalidate_row::<Members>((1, 42)).await.unwrap();
    assert_eq!((role(42).await.as_str(), role(43).await.as_str()), ("none", "admiral"));
    place.cache.invalidate_entity_named("members", (1, 43)).await.unwrap();
    assert_eq!(role(43).await, "none");
}

#[derive(Clone, Debug, PartialEq, FromQueryResult, Serialize, Deserialize)]
struct Named {
    name: String,
}

#[derive(Clone, Debug, PartialEq, DerivePartialModel, Serialize, Deserialize)]
#[sea_orm(entity = "Users")]
struct Part {
    name: String,
}

pub(crate) async fn rows_can_be_converted_into_other_types(place: Place) {
    let of = |id: i64| Users::find_by_id(id).cached(&place.cache);
    let named = of(42).into_model::<Named>().one(&place.db).await.unwrap();
    assert_eq!(named, Some(Named { name: "Ada".into() }));
    let part = of(42).into_partial_model::<Part>().one(&place.db).await.unwrap();
    assert_eq!(part, Some(Part { name: "Ada".into() }));
    let tuples = || {
        let read = Users::find().order_by_asc(users::Column::Id).cached(&place.cache);
        read.into_tuple::<(i64, String)>().all(&place.db)
    };
    assert_eq!(tuples().await.unwrap(), [(42, "Ada".to_owned()), (43, "Grace".to_owned())]);
    assert_eq!(
        place.user(42).await.as_deref(),
        Some("Ada"),
        "the same statement has another entry for another type"
    );
    place.run("delete from users").await;
    assert_eq!(of(42).into_model::<Named>().one(&place.db).await.unwrap(), named, "this is a hit");
    assert_eq!(tuples().await.unwrap().len(), 2, "this is a hit");
    place.cache.invalidate_row::<Users>(42).await.unwrap();
    assert_eq!(of(42).into_model::<Named>().one(&place.db).await.unwrap(), None);
    assert_eq!(of(42).into_partial_model::<Part>().one(&place.db).await.unwrap(), None);
    assert_eq!(tuples().await.unwrap(), []);
}

pub(crate) async fn a_query_can_return_rows_of_two_tables(place: Place) {
    let read = || Posts::find().find_also_related(Users).cached(&place.cache).all(&place.db);
    let (post, user) = read().await.unwrap().remove(0);
    assert_eq!((post.title.as_str(), user.unwrap().name.as_str()), ("Notes", "Ada"));
    let both = || Posts::find().find_both_related(Users).cached(&place.cache).one(&place.db);
    assert_eq!(both().await.unwrap().unwrap().1.name, "Ada");
    place.rename(42, "Byron").await;
    place.run("update posts set title = 'Letters'").await;
    assert_eq!(read().await.unwrap()[0].0.title, "Notes", "this is a hit");
    place.cache.invalidate_row::<Users>(42).await.unwrap();
    assert_eq!(read().await.unwrap()[0].1.as_ref().unwrap().name, "Byron");
    assert_eq!(both().await.unwrap().unwrap().1.name, "Byron");
    place.run("update posts set title = 'Poems'").await;
    place.cache.invalidate_row::<Posts>(1).await.unwrap();
    assert_eq!(read().await.unwrap()[0].0.title, "Poems");
}

pub(crate) async fn tagged_by_adds_the_tags_of_the_entity(place: Place) {
    let of = |id: i64| Users::find_by_id(id).cached(&place.cache).tagged_by::<users::Model>();
    let all = || Users::find().cached(&place.cache).tagged_by::<users::Model>().all(&place.db);
    let by_name = || {
        let read = Users::find().filter(users::Column::Id.eq(42_i64)).cached(&place.cache);
        read.tagged_by::<users::Model>().one(&place.db)
    };
    assert_eq!(of(7).one(&place.db).await.unwrap(), None);
    assert_eq!(of(43).one(&place.db).await.unwrap().unwrap().name, "Grace");
    assert_eq!(by_name().await.unwrap().unwrap().name, "Ada");
    assert_eq!(all().await.unwrap().len(), 2);
    place.run("insert into users (id, name) values (7, 'Bond')").await;
    place.rename(43, "Hopper").await;
    place.cache.invalidate_entity::<users::Model>(7).await.unwrap();
    assert_eq!(of(7).one(&place.db).await.unwrap().unwrap().name, "Bond");
    assert_eq!(of(43).one(&place.db).await.unwrap().unwrap().name, "Grace", "another entity was invalidated");
    assert_eq!(all().await.unwrap().len(), 3);
    place.rename(42, "Byron").await;
    place.cache.invalidate_entity_named("person", 42).await.unwrap();
    assert_eq!(by_name().await.unwrap().unwrap().name, "Byron", "the row declares its own tag");
    place.cache.invalidate_collection("people").await.unwrap();
    assert_eq!(of(43).one(&place.db).await.unwrap().unwrap().name, "Hopper");
}

pub(crate) async fn explicit_settings_override_the_defaults(place: Place) {
    let policy = QueryCachePolicy::short_lived().key("first-user").tag("front-page");
    let read = || Users::find_by_id(42).cached_with(&place.cache, policy.clone()).ttl(Duration::from_secs(5));
    assert_eq!(read().one(&place.db).await.unwrap().unwrap().name, "Ada");
    assert!(place.cache.cache().contains_key("db:first-user").await);
    place.rename(42, "Byron").await;
    assert_eq!(read().one(&place.db).await.unwrap().unwrap().name, "Ada", "this is a hit");
    place.cache.invalidate_tag("front-page").await.unwrap();
    assert_eq!(read().one(&place.db).await.unwrap().unwrap().name, "Byron");
    place.cache.invalidate_row::<Users>(42).await.unwrap();
    assert!(!place.cache.cache().contains_key("db:first-user").await, "the tags of the table are added too");
    // A query with this key shares the entry.
    let read = Users::find_by_id(42).cached(&place.cache).entity("user", 42);
    assert_eq!(read.one(&place.db).await.unwrap().unwrap().name, "Byron");
    let user = place.cache.entity::<users::Model>("user", 42);
    let found = user.sea_optional(|| async { Err::<Option<users::Model>, _>(DbErr::Custom("asked".into())) });
    assert_eq!(found.await.unwrap().unwrap().name, "Byron");
}

pub(crate) async fn require_one_ignores_a_cached_missing_row(place: Place) {
    let read = || Users::find_by_id(7).cached(&place.cache);
    let error = read().require_one(&place.db).await.unwrap_err();
    assert_eq!((error.kind(), error.entity()), (DbErrorKind::NotFound, Some("users")));
    std::assert_matches!(error.downcast_ref(), Some(DbErr::RecordNotFound(_)));
    assert_eq!(read().one(&place.db).await.unwrap(), None);
    place.run("insert into users (id, name) values (7, 'Bond')").await;
    assert_eq!(read().one(&place.db).await.unwrap(), None, "the missing row is cached");
    assert_eq!(read().require_one(&place.db).await.unwrap().name, "Bond");
    assert_eq!(read().one(&place.db).await.unwrap().unwrap().name, "Bond");
}

pub(crate) async fn errors_of_queries_are_classified(place: Place) {
    let mapped = Users::find().cached(&place.cache).with_name("pairs").into_tuple::<(String, bool)>();
    let error = mapped.all(&place.db).await.unwrap_err();
    assert_eq!((error.kind(), error.operation()), (DbErrorKind::Mapping, "pairs"), "{error:?}");
    place.run("drop table posts").await;
    let error = Posts::find().cached(&place.cache).all(&place.db).await.unwrap_err();
    assert_eq!((error.kind(), error.operation(), error.entity()), (DbErrorKind::Query, "all", Some("posts")));
    assert!(error.key().is_some_and(|key| key.starts_with("db:posts:select:")));
    assert!(error.downcast_ref::<DbErr>().is_some());
    place.run("create table posts (id bigint, user_id bigint, title varchar(100))").await;
    let posts: Vec<posts::Model> = Posts::find().cached(&place.cache).all(&place.db).await.unwrap();
    assert_eq!(posts, [], "errors are not cached");
    place.db.clone().close().await.unwrap();
    let error = Users::find().cached(&place.cache).all(&place.db).await.unwrap_err();
    assert_eq!(error.kind(), DbErrorKind::PoolExhausted);
}

pub(crate) async fn a_write_of_a_joined_table_invalidates_the_query(place: Place) {
    use sea_orm::QueryTrait as _;

    let is_draft = || posts::Column::Title.eq("Draft");
    let authors = Posts::find().select_only().column(posts::Column::UserId).filter(is_draft()).into_query();
    let queries = [
        Users::find().inner_join(Posts).filter(is_draft()),
        Users::find().filter(users::Column::Id.in_subquery(authors)),
        Users::find_by_id(42).inner_join(Posts).filter(is_draft()),
    ];
    for (title, expected) in [("Notes", None), ("Draft", Some(42))] {
        place.run(&format!("update posts set title = '{title}'")).await;
        place.cache.invalidate_row::<Posts>(1).await.unwrap();
        for query in queries.iter().chain(&queries) {
            let found = query.clone().cached(&place.cache).one(&place.db).await.unwrap();
            assert_eq!(found.map(|user| user.id), expected);
        }
    }
    assert_eq!(place.cache.cache().stats().loads, 6);
}
