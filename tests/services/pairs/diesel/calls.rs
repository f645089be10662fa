//! The arguments for the program with Diesel.

use std::cell::RefCell;

use diesel::connection::SimpleConnection as _;
use diesel::{Connection as _, SqliteConnection};
use uuid::Uuid;

use crate::compare::*;
use crate::program::*;

macro_rules! answer { ($call:expr) => { $call }; }
macro_rules! of { ($db:ident) => { &mut $db.borrow_mut() }; }

pub struct Database(&'static RefCell<SqliteConnection>);

impl Database {
    pub const CAN_CANCEL: bool = false;

    pub async fn open() -> Self {
        let mut db = SqliteConnection::establish(":memory:").unwrap();
        db.batch_execute(concat!("pragma foreign_keys = on;", include_str!("../schema.sql"))).unwrap();
        Self(Box::leak(Box::new(RefCell::new(db))))
    }

    pub async fn seed(&self) {
        self.0.borrow_mut().batch_execute(include_str!("../rows.sql")).unwrap();
    }

    pub async fn cancel(&self, _: impl Future) {
        unreachable!("a blocking write always finishes");
    }
}

pub fn reads(&Database(db): &Database) -> Vec<Call> {
    calls! {
        for id in POSTS => post(of!(db), id);
        for id in [1, 7, -1] => by_cast(of!(db), id as u64), by_arithmetic(of!(db), id);
        for id in [1, 3] => seat(of!(db), id);
        for name in NAMES => by_slug(of!(db), name), by_lowercase(of!(db), name), nick(of!(db), name), note(of!(db), name);
        for id in TOKENS => token(of!(db), Uuid::from_u128(id));
        for topic in TOPICS => list(of!(db), topic), filtered(of!(db), topic), first(of!(db), topic), joined(of!(db), topic), count(of!(db), topic);
        for topic in [21, 22] =>
            page_in_a_branch(of!(db), topic, true), by_position(of!(db), topic), room(of!(db), topic), stars(of!(db), topic),
            caller_of_stars(of!(db), topic), any_of(of!(db), topic), or_filter(of!(db), topic), either(of!(db), topic),
            negated(of!(db), topic), filter_in_a_branch(of!(db), topic), widened_in_a_helper(of!(db), topic),
            two_queries(of!(db), topic), swallowed_error(of!(db), topic);
        for topic in [21] =>
            whole_table(of!(db)), grouped(of!(db), topic), distinct(of!(db), topic), anti_join(of!(db), topic),
            subquery(of!(db), topic), self_join(of!(db), topic), in_limited_view(of!(db), topic),
            selected_twice(of!(db), topic), second_order(of!(db), topic), filter_in_sql(of!(db), topic);
        for (topic, number) in PAGES => page(of!(db), topic, number);
        for author in [11, 12] => through_helper(of!(db), author), belonging(of!(db), author), filtered_in_rust(of!(db), author),
            helper_twice(of!(db), author);
    }
}

fn model(id: i64, topic_id: i64, slug: &str) -> Post {
    Post { id, topic_id, author_id: 12, parent_id: None, slug: slug.to_owned(), title: "new".to_owned(), score: 7 }
}

fn new_post(topic_id: Option<i64>) -> NewPost {
    NewPost { topic_id, author_id: 11, slug: "z".to_owned(), title: "new".to_owned(), score: 7 }
}

pub fn writes(&Database(db): &Database) -> Vec<Call> {
    calls! {
        for id in [1, 3, 5, 6] => retitle(of!(db), id, "new"), delete(of!(db), id);
        for id in [1, 5] =>
            retitle_by_narrow_cast(of!(db), id + 256), retitle_by_field(of!(db), PostId(id)), retitle_any_of(of!(db), id),
            load_and_save_another(of!(db), id), delete_or_filter(of!(db), id), move_returning(of!(db), id);
        for (id, topic, slug) in [(1, 22, "z"), (5, 23, "e"), (3, 21, "c")] =>
            retitle_model(of!(db), &model(id, topic, slug)), move_model(of!(db), &model(id, topic, slug)),
            save(of!(db), &model(id, topic, slug)), save_changes(of!(db), &model(id, topic, slug)),
            delete_model(of!(db), &model(id, topic, slug)), move_post(of!(db), id, topic), load_and_save(of!(db), id, topic),
            save_after_helper(of!(db), id, topic);
        for slug in ["a", "b"] =>
            retitle_by_slug(of!(db), slug), retitle_returning(of!(db), slug), retitle_and_fail(of!(db), slug), delete_returning(of!(db), slug);
        for old in ["same", "fifth"] => retitle_several(of!(db), old);
        for (id, score) in [(3, 10), (1, 0), (5, 2), (6, 3)] => rescore(of!(db), id, score);
        for (slug, score) in [("c", 10), ("a", -2)] => rescore_returning(of!(db), slug, score);
        for topic_id in [Some(23), None] =>
            change(of!(db), 1, &Changes { topic_id, title: Some("new".to_owned()) }),
            change_all(of!(db), &Changes { topic_id, title: Some("new".to_owned()) }),
            insert_with_default(of!(db), &new_post(topic_id)), create(of!(db), &new_post(topic_id)),
            create_through_helper(of!(db), &new_post(topic_id));
        for (id, topic) in [(7, 21), (-1, 23)] => insert(of!(db), &model(id, topic, "z"));
        for (id, topic, slug) in [(7, 23, "z"), (7, 23, "a"), (3, 22, "z")] =>
            upsert_by_slug(of!(db), &model(id, topic, slug)), upsert_by_id(of!(db), &model(id, topic, slug)),
            replace(of!(db), &model(id, topic, slug));
        for topic in [21, 22] => move_all(of!(db), topic, 23), delete_topic(of!(db), topic), insert_two(of!(db), topic);
        for id in [11, 12] => rename_user(of!(db), id), delete_user(of!(db), id), unban(of!(db), id);
        for (id, active) in [(13, true), (11, false)] => set_active(of!(db), id, active);
        for (id, new) in [(1, 3), (2, 4)] => renumber_seat(of!(db), id, new);
        for id in [10, 12] => put_token(of!(db), Uuid::from_u128(id));
        for name in ["a", "A"] => use_nick(of!(db), name);
        for code in ["z", "Z"] => add_note(of!(db), NewNote { code: Code(code.to_owned()), body: "new".to_owned() });
    }
}
