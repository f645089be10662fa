//! The bindings of Diesel's statements.

use super::proved;
use crate::project::assert_cases;

pub(super) const TYPES: &str = "
    use diesel::prelude::*;
    table! { topics (id) { id -> BigInt, forum -> BigInt } }
    table! { posts (id) {
        id -> BigInt, topic_id -> BigInt, code -> BigInt, editor -> Nullable<BigInt>, rank -> Nullable<BigInt>
    } }
    joinable!(posts -> topics (topic_id));
    #[derive(Queryable, Identifiable)] struct Topic { id: i64, forum: i64 }
    #[derive(Queryable, Selectable, Identifiable, Insertable, AsChangeset, Associations)]
    #[diesel(belongs_to(Topic))]
    struct Post { id: i64, topic_id: i64, code: i64, editor: Option<i64>, rank: Option<i64> }
    impl Post {
        fn save(&self, conn: &mut PgConnection) { diesel::update(self).set(self).execute(conn); }
        fn renumber(&mut self) {}
    }
    #[derive(Insertable)] #[diesel(table_name = posts)]
    struct Odd {
        #[diesel(column_name = topic_id)] code: i64,
        #[diesel(serialize_as = Shifted)] editor: i64,
        #[diesel(skip_insertion)] rank: i64,
    }
    #[diesel(table_name = posts)] struct ByHand { code: i64 }";

fn in_body(body: &str) -> String {
    proved(&format!(
        "{TYPES} fn f(a: i64, b: i64, all: &[i64], post: &Post, many: &[Post], topic: &Topic, mut own: Post,
            conn: &mut PgConnection) {{ {body}; }}"
    ))
}

#[test]
fn a_filter_that_each_row_passes_binds() {
    let cases = [
        ("posts::table.find(a).first(conn)", "reads id:a"),
        ("posts::table.filter(posts::code.eq(a)).count().get_result(conn)", "reads code:a"),
        (
            "let c = posts::code.eq(a).and(posts::rank.gt(b)); posts::table.filter(c).load(conn)",
            "reads code:a",
        ),
        ("Post::belonging_to(topic).load(conn)", "reads topic_id:topic.id"),
        ("topics::table.find(a).inner_join(posts::table).load(conn)", "reads topic_id:a, reads topics.id:a"),
        ("posts::table.filter(posts::code.eq_any(all)).load(conn)", ""),
        ("posts::table.filter(posts::code.eq(a + 1)).load(conn)", ""),
        ("posts::table.filter(posts::code.eq(a).or(posts::rank.eq(b))).load(conn)", ""),
        ("posts::table.filter(not(posts::code.eq(a))).load(conn)", ""),
        ("posts::table.find(a).or_filter(posts::rank.eq(b)).load(conn)", ""),
        (r#"posts::table.find(a).filter(diesel::dsl::sql("true or true")).load(conn)"#, ""),
        ("posts::table.find(a).filter(fragment()).load(conn)", ""),
        ("posts::table.find(a).union(other).load(conn)", ""),
        ("posts::table.find(a).into_boxed()", ""),
        ("extend(posts::table.find(a)).load(conn)", ""),
    ];
    assert_cases(&cases, in_body);
}

#[test]
fn a_filter_of_only_some_branches_does_not_bind() {
    let cases = [
        ("if x { q = q.filter(posts::code.eq(b)); } q.load(conn)", "reads topic_id:a"),
        ("let q = if x { q.filter(posts::code.eq(b)) } else { q }; q.load(conn)", "reads topic_id:a"),
        ("if x { q = q.or_filter(posts::code.eq(b)); } q.load(conn)", ""),
        ("if x { q = posts::table.into_boxed(); } q.load(conn)", ""),
        ("loop { q.load(conn); q = other(); }", ""),
        ("widen(&mut q); q.load(conn)", ""),
    ];
    assert_cases(&cases, |rest| {
        in_body(&format!("let mut q = posts::table.filter(posts::topic_id.eq(a)).into_boxed(); {rest}"))
    });
}

#[test]
fn a_condition_for_another_query_keeps_the_reads_coarse() {
    let code = "fn all() -> posts::BoxedQuery<'static, Pg> { posts::table.select(posts::id).into_boxed() }
        fn f(a: i64) { posts::table.find(a).first(conn); all().filter(posts::rank.eq(1)).load(conn); }";
    assert_eq!(proved(&format!("{TYPES} {code}")), "");
}

#[test]
fn an_insert_binds_what_the_database_gets() {
    let cases = [
        ("(posts::code.eq(a), posts::rank.eq(b + 1))", "inserts code:a"),
        ("&Post { code: a, topic_id: 1, ..other }", "inserts code:a"),
        ("Odd { code: a, editor: a, rank: a }", "inserts topic_id:a"),
        ("ByHand { code: a }", ""),
        ("(x.then(|| posts::code.eq(a)), posts::rank.eq(1))", ""),
        // `rank` has a default, which replaces a `None`.
        (
            "post",
            "inserts code:post.code, inserts editor:post.editor, inserts id:post.id, inserts topic_id:post.topic_id",
        ),
        (
            "many",
            "inserts code:many.*.code, inserts editor:many.*.editor, inserts id:many.*.id, \
             inserts topic_id:many.*.topic_id",
        ),
    ];
    assert_cases(&cases, |values| {
        in_body(&format!("diesel::insert_into(posts::table).values({values}).execute(conn)"))
    });
}

#[test]
fn an_upsert_binds_existing_rows_only_by_its_target() {
    let cases = [
        ("insert_into(T).V.on_conflict(posts::code).do_update().set(posts::rank.eq(1))", "updates code:a"),
        ("insert_into(T).V.on_conflict(posts::id).do_update().set(posts::rank.eq(1))", ""),
        ("insert_into(T).V.on_conflict(DuplicatedKeys).do_update().set(posts::rank.eq(1))", ""),
        ("replace_into(T).V", ""),
    ];
    assert_cases(&cases, |statement| {
        let statement =
            statement.replace("(T).V", "(posts::table).values((posts::code.eq(a), posts::editor.eq(b)))");
        let code = format!("{TYPES} fn f(a: i64, b: i64) {{ diesel::{statement}.execute(conn); }}");
        super::facts(&code, &["updates", "deletes"])
    });
}

#[test]
fn an_update_or_a_delete_binds_its_target() {
    let cases = [
        ("delete(posts::table.find(a)).execute(conn)", "deletes id:a"),
        ("delete(posts::table).filter(posts::code.eq(a)).execute(conn)", "deletes code:a"),
        ("delete(post).execute(conn)", "deletes id:post.id"),
        ("update(post).set(posts::code.eq(a)).execute(conn)", "updates id:post.id"),
        (
            "update(posts::table.filter(posts::code.eq(a))).set(posts::code.eq(b)).execute(conn)",
            "updates code:a+b",
        ),
        ("update(posts::table.filter(posts::code.eq(a))).set(posts::code.eq(1)).execute(conn)", ""),
        ("update(posts::table.filter(posts::editor.eq(a))).set(post).execute(conn)", ""),
        ("update(posts::table).set(post).execute(conn)", ""),
        ("delete(posts::table.find(a)).or_filter(posts::code.eq(b)).execute(conn)", ""),
        ("delete(posts::table.find(a))", ""),
    ];
    assert_cases(&cases, |statement| in_body(&format!("diesel::{statement}")));
    let shared = "let d = diesel::delete(posts::table); d.filter(posts::id.eq(a)).execute(conn); run(d)";
    assert_eq!(in_body(shared), "");
}

#[test]
fn a_changed_model_keeps_its_other_fields() {
    let cases = [
        ("own.code = a; own.save(conn)", "updates id:own.id"),
        ("own.code = a; diesel::delete(&own).execute(conn)", "deletes id:own.id"),
        ("own.id = a; own.save(conn)", ""),
        ("loop { own.save(conn); own.id += 1; }", ""),
        ("own.renumber(); own.save(conn)", ""),
        ("change(&mut own); own.save(conn)", ""),
        ("change(&mut own.id); own.save(conn)", ""),
        ("change!(own); own.save(conn)", ""),
        ("own = other; own.save(conn)", ""),
        ("let Post { ref mut id, .. } = own; own.save(conn)", ""),
    ];
    assert_cases(&cases, in_body);
}

#[test]
fn a_model_that_is_saved_and_returned_binds_the_result() {
    let cases = [
        ("post.save(conn)?; Ok(post)", "updates id:result.id"),
        ("post.save(conn)?; post.id = 1; Ok(post)", ""),
        ("post.save(conn)?; notify()?; Ok(post)", ""),
        ("other.save(conn)?; post.save(conn)?; Ok(post)", ""),
    ];
    assert_cases(&cases, |end| {
        proved(&format!(
            "{TYPES} fn f() -> Result<Post, Error> {{ let mut post: Post = g(); let other: Post = g(); {end} }}"
        ))
    });
}
