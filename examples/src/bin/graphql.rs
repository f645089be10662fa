//! A GraphQL server with SeaORM, without N+1 queries and without a data loader: `batch` merges the misses of
//! its resolvers.
//!
//! ```sh
//! cargo run -p hydracache-examples --features graphql --bin graphql
//! ```

use std::error::Error;

use async_graphql::{Context, EmptySubscription, Object, Schema};
use hydracache::{cached, invalidates};
use hydracache_db::sea_orm::sea_orm;
use sea_orm::entity::prelude::*;
use sea_orm::sea_query::OnConflict;
use sea_orm::{Database, Set};

#[allow(unreachable_pub, reason = "the derives of SeaORM make everything public")]
mod user {
    use async_graphql::SimpleObject;
    use hydracache_db::sea_orm::sea_orm::{self, entity::prelude::*};
    use serde::{Deserialize, Serialize};

    #[derive(Debug, Clone, PartialEq, DeriveEntityModel, Serialize, Deserialize, SimpleObject)]
    #[sea_orm(table_name = "users")]
    #[graphql(name = "User")]
    pub struct Model {
        #[sea_orm(primary_key, auto_increment = false)]
        pub id: i64,
        pub name: String,
    }

    #[derive(Debug, EnumIter, DeriveRelation)]
    pub enum Relation {}

    impl ActiveModelBehavior for ActiveModel {}
}
use user::Model as User;

/// Each user has its own entry and tag. `none` also caches that a user does not exist.
#[cached(name = "users", bulk = ids, batch, by = |user| user.id, skip(db), tags = ["user:{ids}"], ttl = "5m", none = "30s")]
async fn users(db: &DbConn, ids: &[i64]) -> Result<Vec<User>, DbErr> {
    user::Entity::find().filter(user::Column::Id.is_in(ids.to_vec())).all(db).await
}

#[invalidates(tags = ["user:{id}"])]
async fn save(db: &DbConn, id: i64, name: &str) -> Result<(), DbErr> {
    let user = user::ActiveModel { id: Set(id), name: Set(name.to_owned()) };
    let rename = OnConflict::column(user::Column::Id).update_column(user::Column::Name).to_owned();
    user::Entity::insert(user).on_conflict(rename).exec_without_returning(db).await.map(drop)
}

struct Post {
    author: i64,
}

#[Object]
impl Post {
    /// The resolver knows one id. Those of all posts reach `users` together.
    async fn author(&self, context: &Context<'_>) -> async_graphql::Result<Option<User>> {
        Ok(users::one(context.data()?, self.author).await?)
    }
}

struct Query;

#[Object]
impl Query {
    async fn posts(&self) -> Vec<Post> {
        (0..100).map(|post| Post { author: post % 41 }).collect()
    }
}

struct Mutation;

#[Object]
impl Mutation {
    async fn rename(&self, context: &Context<'_>, id: i64, name: String) -> async_graphql::Result<bool> {
        Ok(save(context.data()?, id, &name).await.map(|()| true)?)
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let db = Database::connect("sqlite::memory:").await?;
    db.execute_unprepared("create table users (id integer primary key, name text)").await?;
    for id in 0..40 {
        save(&db, id, &format!("user {id}")).await?;
    }
    let schema = Schema::build(Query, Mutation, EmptySubscription).data(db).finish();
    let run = async |request: &str| match schema.execute(request).await.into_result() {
        Ok(response) => Ok(response.data.to_string()),
        Err(errors) => Err(format!("{errors:?}")),
    };
    let page = async |when: &str| {
        let before = users::stats();
        let page = run("{ posts { author { name } } }").await?;
        let (queries, keys) =
            (users::stats().bulk_queries - before.bulk_queries, users::stats().bulk_keys - before.bulk_keys);
        println!("{when}: {queries} queries for {keys} users; {} posts by Ada", page.matches("Ada").count());
        Ok::<_, String>(())
    };

    page("cold").await?;
    page("warm").await?;
    run(r#"mutation { rename(id: 7, name: "Ada") }"#).await?;
    page("after a write").await?;
    for problem in hydracache::Runtime::current().problems() {
        eprintln!("warning: {problem}");
    }
    println!(
        "graphql: 300 posts, {} queries for {} users",
        users::stats().bulk_queries,
        users::stats().bulk_keys
    );
    Ok(())
}

#[test]
fn no_write_forgets_the_cache() {
    // `directory` leaves out the other programs of this workspace.
    hydracache_check::queries().directory("src/bin/graphql.rs").run();
}
