//! The forum is correct, and the check agrees.
#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

use std::fs;

use forum::{boards, posts, topics, users};
use sqlx::sqlite::SqlitePoolOptions;
use sqlx::{AssertSqlSafe, SqlitePool};

const ROWS: &str = "
    insert into users (id, name, email) values (1, 'Ada', 'ada@example.com'), (2, 'Grace', 'grace@example.com');
    insert into boards (id, title) values (1, 'Tea'), (2, 'Coffee');
    insert into topics (id, board_id, title) values (10, 1, 'Green or black'), (20, 2, 'Milk');
    insert into posts (id, topic_id, author_id, body) values (100, 10, 1, 'Green'), (200, 10, 2, 'Black');";

async fn database() -> SqlitePool {
    let db = SqlitePoolOptions::new().max_connections(1).connect("sqlite::memory:").await.unwrap();
    let mut files: Vec<_> = fs::read_dir("migrations").unwrap().map(|entry| entry.unwrap().path()).collect();
    files.sort();
    let schema: String = files.iter().map(|file| fs::read_to_string(file).unwrap()).collect();
    sqlx::raw_sql(AssertSqlSafe(schema + ROWS)).execute(&db).await.unwrap();
    db
}

#[test]
fn no_write_forgets_the_cache() {
    hydracache_check::queries().directory(env!("CARGO_MANIFEST_DIR")).run();
}

#[hydracache::test(audit)]
async fn no_write_leaves_a_stale_value() {
    let db = &database().await;
    read_all(db).await;
    users::sign_up(db, "Edsger", "edsger@example.com").await.unwrap();
    read_all(db).await;
    users::rename_user(db, 1, "Augusta").await.unwrap();
    read_all(db).await;
    users::set_nickname(db, 1, "Countess").await.unwrap();
    posts::set_flag(db, 100, true).await.unwrap();
    posts::like(db, 200, 1).await.unwrap();
    read_all(db).await;
    boards::rename_board(db, 1, "Leaves").await.unwrap();
    read_all(db).await;
    topics::open_topic(db, 1, "Green pots").await.unwrap();
    read_all(db).await;
    topics::retitle(db, 10, "Colours").await.unwrap();
    read_all(db).await;
    posts::reply(db, 10, 3, "White").await.unwrap();
    read_all(db).await;
    users::delete_user(db, 1).await.unwrap();
    read_all(db).await;
    boards::delete_board(db, 1).await.unwrap();
    read_all(db).await;
}

async fn read_all(db: &SqlitePool) {
    users::user(db, 1).await.unwrap();
    users::by_email(db, "edsger@example.com").await.unwrap();
    boards::heading(db, 1).await.unwrap();
    topics::topics_of(db, 1).await.unwrap();
    topics::search(db, "green").await.unwrap();
    posts::posts_of(db, 10).await.unwrap();
    posts::topic_size(db, 10).await.unwrap();
}
