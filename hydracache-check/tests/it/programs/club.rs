//! Only reads. Each test adds its own writes.

use hydracache::{HydraCacheEntity, cached};

use super::query;

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "user", collection = "users")]
struct User {
    #[hydracache(id)]
    id: i64,
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "session", collection = "sessions")]
struct Session {
    #[hydracache(id)]
    id: i64,
}

#[cached(tags = ["session:{id}"])]
fn session(id: i64) -> Option<Session> {
    query("select * from sessions where id = $1", id)
}

#[cached(only = ["users", "users_of:{team}"])]
fn members(team: i64) -> Vec<User> {
    query("select id, name from users where team_id = $1", team)
}

#[cached(tags = ["user:{id}"])]
fn card(id: i64) -> String {
    query("select u.name, t.name, visits from users u join teams t on t.id = u.team_id where u.id = $1", id)
}

#[cached(tags = ["badges_of:{id}"])]
fn page(id: i64) -> String {
    format!("{} {}", card(id), count_badges(id))
}

fn count_badges(id: i64) -> i64 {
    super::sqlx::query("select count(*) from badges where user_id = $1").bind(id).fetch()
}
