//! A GraphQL server without N+1 queries and without a data loader: `batch` merges the misses of its
//! resolvers.
//!
//! ```sh
//! cargo run -p hydracache-examples --features graphql --bin graphql
//! ```

use std::error::Error;

use async_graphql::{Context, EmptySubscription, Object, Schema, SimpleObject};
use hydracache::{cached, invalidates};
use serde::{Deserialize, Serialize};
use sqlx::SqlitePool;
use sqlx::sqlite::SqlitePoolOptions;

#[derive(Clone, Serialize, Deserialize, SimpleObject)]
struct User {
    id: i64,
    name: String,
}

/// Each user has its own entry and tag. `none` also caches that a user does not exist.
#[cached(name = "users", bulk = ids, batch, by = |user| user.id, skip(db), tags = ["user:{ids}"], ttl = "5m", none = "30s")]
async fn users(db: &SqlitePool, ids: &[i64]) -> sqlx::Result<Vec<User>> {
    // SQLite has no arrays. With PostgreSQL, it is `where id = any($1)`.
    let query = sqlx::query_as("select id, name from users where id in (select value from json_each($1))");
    let rows = query.bind(format!("{ids:?}")).fetch_all(db).await?;
    Ok(rows.into_iter().map(|(id, name)| User { id, name }).collect())
}

#[invalidates(tags = ["user:{id}"])]
async fn save(db: &SqlitePool, id: i64, name: &str) -> sqlx::Result<()> {
    sqlx::query("replace into users values ($1, $2)").bind(id).bind(name).execute(db).await.map(drop)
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
    let db = SqlitePoolOptions::new().max_connections(1).connect("sqlite::memory:").await?;
    sqlx::query("create table users (id integer primary key, name text)").execute(&db).await?;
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
