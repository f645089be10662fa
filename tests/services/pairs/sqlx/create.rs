//! Creates the database against which the macros of sqlx check their queries.

#[tokio::test]
async fn create() {
    let pool = sqlx::SqlitePool::connect(concat!(env!("DATABASE_URL"), "?mode=rwc")).await.unwrap();
    sqlx::raw_sql(include_str!("../migrations/1_schema.sql")).execute(&pool).await.unwrap();
    pool.close().await;
}
