//! The arguments for the program with SeaORM.

#[path = "../sqlite.rs"]
mod sqlite;

use sea_orm::sqlx::{self, SqlitePool};
use sea_orm::{ConnectionTrait as _, DbConn, Set};
use uuid::Uuid;

use crate::compare::*;
use crate::program::*;

macro_rules! answer { ($call:expr) => { $call.await }; }

pub struct Database(&'static DbConn);

impl Database {
    pub const CAN_CANCEL: bool = true;

    pub async fn open() -> Self {
        let options = sqlx::sqlite::SqlitePoolOptions::new().max_connections(1).test_before_acquire(false);
        let db = DbConn::from(options.connect("sqlite::memory:").await.unwrap());
        db.execute_unprepared(include_str!("../schema.sql")).await.unwrap();
        Self(Box::leak(Box::new(db)))
    }

    pub async fn seed(&self) {
        self.0.execute_unprepared(include_str!("../rows.sql")).await.unwrap();
    }

    pub async fn cancel(&self, write: impl Future) {
        sqlite::cancel(self.0.get_sqlite_connection_pool(), write).await;
    }
}

pub fn reads(&Database(db): &Database) -> Vec<Call> {
    calls! {
        for id in POSTS => by_id(db, id);
        for id in [1, 7, -1] => by_cast(db, id as u64), by_arithmetic(db, id), related(db, id);
        for id in [1, 3] => one_seat(db, id);
        for name in NAMES => by_slug(db, name), by_lowercase(db, name), one_nick(db, name), one_note(db, name);
        for id in TOKENS => one_token(db, Uuid::from_u128(id));
        for topic in TOPICS => list(db, topic), filtered(db, topic), first(db, topic), joined(db, topic), count(db, topic);
        for topic in [21, 22] =>
            cursor(db, topic), also_related(db, topic), another_id(db, topic), room(db, topic), stars(db, topic),
            caller_of_stars(db, topic), is_in(db, vec![topic, 23]), is_in_pair(db, topic), any(db, topic), either(db, topic), negated(db, topic),
            filter_in_a_branch(db, topic), applied_if(db, topic, None);
        for topic in [21] => whole_table(db), grouped(db, topic), anti_join(db, topic), subquery(db, topic), self_join(db, topic);
        for (topic, number) in PAGES => page(db, topic, number as u64), paginated(db, topic, number as u64);
        for author in [11, 12] => through_helper(db, author), mapped(db, author), filtered_in_rust(db, author);
    }
}

fn model(id: i64, topic_id: i64) -> post::Model {
    post::Model { id, topic_id, author_id: 12, parent_id: None, slug: "z".to_owned(), title: "new".to_owned(), score: 7 }
}

pub fn writes(&Database(db): &Database) -> Vec<Call> {
    calls! {
        for id in [1, 3, 5, 6] => retitle(db, id, "new"), delete(db, id);
        for id in [1, 5] =>
            retitle_by_narrow_cast(db, id + 256), retitle_by_field(db, PostId(id)), retitle_is_in(db, vec![id, 2]),
            retitle_through_helper(db, id), retitle_or_first(db, id), retitle_second_argument(db, id, 2),
            retitle_another(db, id), retitle_parent(db, id), delete_any(db, id), move_returning(db, id), move_and_return_old(db, id),
            retitle_and_fail(db, post::ActiveModel { id: Set(id), title: Set("new".to_owned()), ..Default::default() });
        for (id, topic) in [(1, 22), (5, 23)] =>
            move_post(db, id, topic), move_in_a_helper(db, id, topic), move_by_column(db, id, topic), move_in_a_branch(db, id, topic),
            save(db, model(id, topic)), delete_model(db, model(id, topic)), insert_and_retitle(db, id, topic),
            move_by_a_builder(db, id, topic);
        for id in [None, Some(1)] => save_new_or_old(db, id, 23);
        for id in [3, 1] => renumber_room(db, id), retitle_two(db, id);
        for slug in ["a", "b"] => retitle_by_slug(db, slug);
        for (id, score) in [(3, 10), (1, 0), (5, 2), (6, 3)] => rescore(db, id, score);
        for (id, topic) in [(7, 21), (8, 23)] => insert(db, id, topic, "z");
        for topic in [Some(23), None] => insert_with_default(db, topic);
        for (id, topic, slug) in [(7, 23, "z"), (7, 23, "a"), (3, 22, "z")] => upsert_by_slug(db, id, topic, slug), upsert_by_id(db, id, topic, slug);
        for topic in [21, 22] => move_all(db, topic, 23), delete_topic(db, topic), create(db, topic), create_through_helper(db, topic);
        for id in [12, 11] => rename_user(db, id), delete_user(db, id), unban(db, id);
        for (id, active) in [(13, true), (11, false)] => set_active(db, id, active);
        for (id, new) in [(1, 3), (2, 4)] => renumber_seat(db, id, new);
        for id in [10, 11] => use_token(db, Uuid::from_u128(id));
        for name in ["a", "A"] => delete_nick(db, name);
        for code in ["z", "Z"] => add_note(db, code);
    }
}
