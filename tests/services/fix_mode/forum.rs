//! The requests of the forum.

use forum::{boards, posts, topics, users};
use sqlx::sqlite::SqlitePoolOptions;
use sqlx::{AssertSqlSafe, SqlitePool};

use super::workload::migrations_with_rows;

pub const READS: &[&str] = &["user", "by_email", "heading", "topics_of", "search", "posts_of", "topic_size"];

/// Each write with its weight.
pub const WRITES: &[(&str, usize)] = &[
    ("reply", 30),
    ("like", 20),
    ("open_topic", 10),
    ("sign_up", 10),
    ("retitle", 5),
    ("rename_user", 5),
    ("set_nickname", 5),
    ("set_flag", 5),
    ("rename_board", 2),
    ("delete_user", 1),
    ("delete_board", 1),
];

pub const UNCACHED_WRITES: &[&str] = &["like", "set_nickname", "set_flag"];

const ROWS: &str = "
    insert into users (id, name, email) select n, 'User ' || n, n || '@example.com' from numbers;
    insert into boards select n, 'Board ' || n from numbers;
    insert into topics select n, next, 'Topic ' || n from numbers;
    insert into posts (topic_id, author_id, body) select n, next, 'First' from numbers;
    insert into posts (topic_id, author_id, body) select next, n, 'Second' from numbers;";

pub struct Service(SqlitePool);

impl Service {
    pub async fn connect(file: &str) -> Self {
        let options = SqlitePoolOptions::new().max_connections(1);
        Self(options.connect(&format!("sqlite:{file}?mode=rwc")).await.unwrap())
    }

    pub async fn create(&self, numbers: &str) {
        let tables = migrations_with_rows("migrations", ROWS);
        sqlx::raw_sql(AssertSqlSafe([numbers, &tables].concat())).execute(&self.0).await.unwrap();
    }

    pub async fn call_before_commit(&self, hook: impl Fn() + Send + 'static) {
        let mut connection = self.0.acquire().await.unwrap();
        connection.lock_handle().await.unwrap().set_commit_hook(move || {
            hook();
            true
        });
    }

    pub async fn read(&self, read: &str, id: i64) -> String {
        let db = &self.0;
        match read {
            "user" => format!("{:?}", users::user(db, id).await),
            "by_email" => format!("{:?}", users::by_email(db, &format!("{id}@example.com")).await),
            "heading" => format!("{:?}", boards::heading(db, id).await),
            "topics_of" => format!("{:?}", topics::topics_of(db, id).await),
            "search" => format!("{:?}", topics::search(db, &id.to_string()).await),
            "posts_of" => format!("{:?}", posts::posts_of(db, id).await),
            "topic_size" => format!("{:?}", posts::topic_size(db, id).await),
            _ => unreachable!(),
        }
    }

    /// A write may fail, as when its parent is missing.
    pub async fn write(&self, write: &str, [id, other]: [i64; 2], step: i32) {
        let db = &self.0;
        let text = &format!("Text {step}");
        match write {
            "reply" => drop(posts::reply(db, id, other, text).await),
            "like" => drop(posts::like(db, id, other).await),
            "open_topic" => drop(topics::open_topic(db, id, text).await),
            "sign_up" => drop(users::sign_up(db, text, &format!("{}@example.com", step + 1)).await),
            "retitle" => drop(topics::retitle(db, id, text).await),
            "rename_user" => drop(users::rename_user(db, id, text).await),
            "set_nickname" => drop(users::set_nickname(db, id, text).await),
            "set_flag" => drop(posts::set_flag(db, id, true).await),
            "rename_board" => drop(boards::rename_board(db, id, text).await),
            "delete_user" => drop(users::delete_user(db, id).await),
            "delete_board" => drop(boards::delete_board(db, id).await),
            _ => unreachable!(),
        }
    }
}
