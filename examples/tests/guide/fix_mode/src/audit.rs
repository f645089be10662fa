#[hydracache::test(audit(max_age = "0s"))]
async fn no_write_leaves_a_stale_value() -> sqlx::Result<()> {
    let db = SqlitePool::connect("sqlite::memory:").await?;
    sqlx::raw_sql(include_str!("../migrations/1_posts.sql")).execute(&db).await?;
    let read_all = async || {
        post(&db, 1).await?;
        post(&db, 2).await?;
        posts_of(&db, 7).await?;
        posts_of(&db, 8).await
    };

    read_all().await?;
    let id = add_post(&db, 7, "Hello").await?;
    read_all().await?;
    rename_post(&db, id, "Welcome").await?;
    read_all().await?;
    Ok(())
}
