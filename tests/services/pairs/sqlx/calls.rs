//! The arguments for the program with sqlx.

#[path = "../sqlite.rs"]
mod sqlite;

use sqlx::SqlitePool;
use uuid::Uuid;

use crate::compare::*;
use crate::program::*;

macro_rules! answer { ($call:expr) => { $call.await }; }

pub struct Database(&'static SqlitePool);

impl Database {
    pub const CAN_CANCEL: bool = true;

    pub async fn open() -> Self {
        let options = sqlx::sqlite::SqlitePoolOptions::new().max_connections(1).test_before_acquire(false);
        let pool = options.connect("sqlite::memory:").await.unwrap();
        sqlx::raw_sql(include_str!("../schema.sql")).execute(&pool).await.unwrap();
        Self(Box::leak(Box::new(pool)))
    }

    pub async fn seed(&self) {
        sqlx::raw_sql(include_str!("../rows.sql")).execute(self.0).await.unwrap();
    }

    pub async fn cancel(&self, write: impl Future) {
        sqlite::cancel(self.0, write).await;
    }
}

pub fn reads(&Database(db): &Database) -> Vec<Call> {
    calls! {
        for id in POSTS => post(db, id);
        for id in [1, 7, -1] => by_cast(db, id as u64), by_newtype(db, PostId(id)), by_arithmetic(db, id);
        for id in ["1", "01"] => by_digits(db, id);
        for name in NAMES => by_slug(db, name), by_lowercase(db, name), by_email(db, name.to_owned());
        for name in ["a", "A"] => nick(db, name), label(db, name), note(db, name), note_in_any_case(db, name);
        for slug in ["a", "f"] => filtered_option(db, slug), error_as_none(db, slug);
        for id in TOKENS => token(db, Uuid::from_u128(id));
        for topic in TOPICS => list(db, topic), filtered(db, topic), first(db, topic), joined(db, topic), count(db, topic);
        for topic in [21, 22] =>
            page_by_position(db, topic), page_by_alias(db, topic), tuples(db, topic), through_helper(db, topic),
            left_joined(db, topic), in_plain_view(db, topic), either(db, topic), seats(db, topic), slots(db, topic),
            stars(db, topic), caller_of_stars(db, topic), subquery(db, topic), swallowed_error(db, topic);
        for topic in [21] =>
            whole_table(db), grouped(db, topic), distinct(db, topic), anti_join(db, topic), hidden_anti_join(db, topic),
            self_join(db, topic), window(db, topic), except(db, topic), in_limited_view(db, topic), two_ids(db, topic),
            renamed(db, topic), skipped(db, topic), filtered_in_rust(db, topic), retained(db, topic),
            early_return(db, topic), mapped_to_another_id(db, topic);
        for (topic, number) in PAGES => page(db, topic, number);
        for slug in ["a", "c", "z"] => liked_by_slug(db, slug), liked_or_error(db, slug), caller_of_liked(db, slug);
        for topic in [21] =>
            joined_on_a_filter(db, topic), joined_child(db, topic), first_child(db, topic), page_by_parent(db, topic),
            shortest_card(db, topic), in_swapped_view(db, topic), decoded_by_hand(db, topic), mapped_by_the_driver(db, topic),
            helper_twice(db, topic), mapped_with_another_list(db, topic);
        for number in [1, 3] => nicks(db, number), labels(db, number), cards_of_size(db, number), count_of_size(db, number), siblings(db, number);
        for text in ["a"] => card_by_text(db, text);
        for id in [1, 5] => macro_by_id(db, PostId(id)), macro_by_cast(db, id as u64);
        for topic in [21, 22] => macro_list(db, topic), macro_mapped(db, topic - 10), macro_with_another_id(db, topic);
        for limit in [1, 3] => top(db, limit);
        for author in [11, 12] => mapped(db, author);
        for start in ["s", "n"] => search(db, start);
    }
}

pub fn writes(&Database(db): &Database) -> Vec<Call> {
    let changed = |id, topic_id| Post { id, topic_id, author_id: 12, title: "new".to_owned() };
    calls! {
        for id in [1, 3, 5, 6] => retitle(db, id, "a new one"), delete(db, id);
        for id in [1, 5] =>
            retitle_by_cast(db, id as u64), retitle_by_narrow_cast(db, id + 256), retitle_by_field(db, PostId(id)),
            retitle_either(db, id), retitle_each(db, &[id, 2]), move_on(db, id);
        for id in ["1", "01"] => retitle_by_digits(db, id);
        for slug in ["a", "b"] =>
            retitle_by_slug(db, slug.to_owned()), retitle_returning(db, slug), retitle_and_return_another(db, slug),
            retitle_and_change_result(db, slug), retitle_and_fail(db, slug), delete_returning(db, slug),
            retitle_twice(db, slug), move_and_retitle(db, slug);
        for name in ["a", "A"] =>
            retitle_by_lowercase(db, name), use_nick(db, name), put_label(db, name), put_label_without_target(db, name),
            edit_note(db, name), edit_note_by_wrapper(db, &Code(name.to_owned()));
        for (id, name) in [(1, "a"), (5, "e")] =>
            macro_retitle(db, PostId(id)), macro_retitle_by_cast(db, id + 256), macro_retitle_returning(db, name);
        for code in ["a", "A"] => macro_edit_note(db, Code(code.to_owned()));
        for old in ["same", "fifth"] => retitle_several(db, old);
        for topic in [21, 23] => retitle_topic(db, topic), delete_topic(db, topic), create(db, topic), create_through_helper(db, topic);
        for (id, score) in [(3, 10), (1, 0), (5, 2), (6, 3)] => rescore(db, id, score);
        for (slug, score) in [("c", 10), ("a", -2)] => rescore_returning(db, slug, score), rescore_or_none(db, slug, score);
        for (id, slug) in [(1, "z"), (5, "a")] => reslug(db, id, slug), reslug_or_replace(db, id, slug);
        for (id, topic) in [(1, 22), (5, 23), (3, 21)] => move_post(db, id, topic), save(db, &changed(id, topic));
        for (id, author) in [(3, 11), (1, 12)] => hand_over(db, id, author);
        for (id, topic) in [(7, 21), (-1, 23)] => insert(db, id, topic, "z");
        for id in [Some(7), None] => insert_optional_id(db, id);
        for (id, topic, slug) in [(7, 23, "z"), (7, 23, "a"), (3, 22, "z")] =>
            upsert_by_slug(db, id, topic, slug), upsert_by_id(db, id, topic, slug), replace(db, id, topic, slug);
        for (topic, slug) in [(23, "a"), (21, "z")] => upsert_returning(db, topic, slug);
        for id in [11, 12] => rename_user(db, id), delete_user(db, id), ban(db, id);
        for id in [12, 11] => unban(db, id), reword_ban(db, id);
        for (id, active) in [(13, true), (11, false)] => set_active(db, id, active);
        for (id, text) in [(1, "ccc"), (3, "")] => rewrite_card(db, id, text), delete_card(db, id);
        for text in ["a", "bb"] => move_cards(db, text);
        for email in ["a", "z"] => sync_user(db, email);
        for (id, new) in [(1, 3), (2, 4)] => renumber_seat(db, id, new);
        for (id, code) in [(1, "z"), (1, "b")] => recode_slot(db, id, code);
        for id in [10, 12] => put_token(db, Uuid::from_u128(id));
    }
}
