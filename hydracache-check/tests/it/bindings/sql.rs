//! The bindings of a statement, whose parameters are `a`, `b` and `c`.

use super::proved_with;
use crate::project::assert_cases;

fn with_type(of_type: &str, migrations: &str, sql: &str) -> String {
    let parameters = format!("a: {of_type}, b: {of_type}, c: {of_type}");
    proved_with(migrations, &format!("fn f({parameters}) {{ query({sql:?}).bind(a).bind(b).bind(c); }}"))
}

fn of_sql(sql: &str) -> String {
    with_type("i64", "", sql)
}

#[test]
fn a_column_must_equal_the_parameter_in_each_row() {
    let cases = [
        ("select * from posts where id = ?", "reads posts.id:a"),
        ("select * from posts where (? = author and id in (?))", "reads posts.author:a, reads posts.id:b"),
        ("select * from posts where id = $1::bigint", "reads posts.id:a"),
        ("select * from posts where id = ? or author = ?", ""),
        ("select * from posts where not id = ?", ""),
        ("select * from posts where id > ?", ""),
        ("select * from posts where id = ? + 1", ""),
        ("select * from posts where id in (?, ?)", ""),
        ("select * from posts where id = any($1)", ""),
        ("select * from posts where id = $1::boolean", ""),
        ("select * from posts where abs(id) = ?", ""),
        ("select author from posts group by author having author = ?", ""),
    ];
    assert_cases(&cases, of_sql);
}

#[test]
fn a_parameter_has_its_number_or_its_position_in_the_text() {
    let cases = [
        ("select * from posts where id = $3", "reads posts.id:c"),
        ("select * from posts where id = ?2", "reads posts.id:b"),
        ("select ?, '?' /* ? */ from posts where id = ? limit ?", "reads posts.id:b"),
        ("with n as (select ?) select ? from posts where id = ?", "reads posts.id:c"),
        ("select * from posts where id = $4", ""),
        ("select ?2 from posts where id = ?", ""),
        ("select :name from posts where id = ?", ""),
        ("select ?; select * from posts where id = ?", ""),
    ];
    assert_cases(&cases, of_sql);
}

#[test]
fn a_joined_table_has_bindings_only_through_equalities() {
    let both = "reads posts.topic_id:a, reads topics.id:a";
    let cases = [
        ("select 1 from topics t join posts p on p.topic_id = t.id where t.id = ?", both),
        ("select 1 from topics t left join posts on topic_id = t.id where t.id = ?", both),
        ("select 1 from topics t, posts p where topic_id = t.id and topic_id = ?", both),
        ("select (select count(*) from posts where topic_id = t.id) from topics t where id = ?", both),
        (
            "select 1 from topics join posts using (id) where topics.id = ?",
            "reads posts.id:a, reads topics.id:a",
        ),
        ("select 1 from posts p join topics t on t.id = topic_id where p.id = ?", "reads posts.id:a"),
        ("select 1 from topics t join posts on topic_id > t.id where t.id = ?", "reads topics.id:a"),
        ("select 1 from topics t left join posts on topic_id = t.id and t.id = ?", ""),
        ("select 1 from topics t full join posts on topic_id = ?", ""),
        ("select 1 from topics t right join posts on topic_id = ?", ""),
        ("select 1 from topics t where not exists (select 1 from posts where t.id = ?)", ""),
        ("select 1 from (select author id from posts limit 9) p, likes where id = ?", ""),
        ("select 1 from (select * from posts limit 9) posts where posts.id = ?", ""),
        ("select 1 from posts p (author, id) where p.id = ?", ""),
        ("select id from posts where author = ? union select id from topics", "reads posts.author:a"),
    ];
    assert_cases(&cases, of_sql);
}

#[test]
fn a_condition_passes_through_a_view_unless_the_view_mixes_rows() {
    let cases = [
        ("as select author k from posts", "reads posts.author:a"),
        ("as select author k, count(*) from posts group by author", "reads posts.author:a"),
        (
            "as select t.id k, body from topics t left join posts on topic_id = t.id",
            "reads posts.topic_id:a, reads topics.id:a",
        ),
        ("as select k from w; create view w as select author k from posts", "reads posts.author:a"),
        ("as select id k from w; create view w as select * from posts", "reads posts.id:a"),
        ("as select author + 1 k from posts", ""),
        ("as select author k from posts order by id limit 10", ""),
        ("as select author k, rank() over (order by id) from posts", ""),
        ("as select distinct on (topic_id) author k from posts", ""),
        ("as select author k, max(id) from posts", ""),
        ("as select author k, max(id) from posts group by topic_id", ""),
        ("as select author k, id from posts union select id, forum k from topics", ""),
        ("(j, k) as select author k, id from posts", ""),
    ];
    assert_cases(&cases, |view| {
        with_type("i64", &format!("create view v {view}"), "select * from v where k = ?")
    });
}

#[test]
fn a_change_needs_the_old_and_the_new_value() {
    let cases = [
        ("update posts set body = ? where id = ?", "updates posts.id:b"),
        ("update posts set author = ? where id = ?", "updates posts.id:b"),
        ("update posts set author = ? where author = ?", "updates posts.author:a+b"),
        ("update posts set author = author + 1 where author = ?", ""),
        ("update posts set author = ?, author = 1 where author = ?", ""),
        ("update posts set (author, body) = (1, '') where author = ?", ""),
        ("update posts set body = '' where id = ? or author = ?", ""),
        ("update posts set body = '' from topics t where forum = ? and t.id = ?", ""),
        ("update posts p join topics t on p.id = ? set p.body = ''", ""),
        ("update or replace topics set title = '' where id = ?", "updates topics.id:a"),
        ("delete from likes where fan = ?", "deletes likes.fan:a"),
        ("with x as (delete from likes) delete from likes where fan = ?", ""),
        ("insert into likes (fan, post_id) values (?, 1)", "inserts likes.fan:a"),
        ("insert into likes (fan) values (?), (?)", "inserts likes.fan:a+b"),
        ("insert into likes (fan) values (?), (1)", ""),
        ("insert into likes values (?, ?)", ""),
        ("insert into likes (fan) select ?", ""),
        ("replace into likes (fan) values (?)", "inserts likes.fan:a"),
        (
            "insert into topics (id, forum) values (?, ?) on conflict (id) do update set title = ''",
            "inserts topics.forum:b, inserts topics.id:a, updates topics.id:a",
        ),
        ("insert into topics (id) values (?) on duplicate key update title = ''", "inserts topics.id:a"),
    ];
    assert_cases(&cases, of_sql);
}

#[test]
fn an_insert_has_no_binding_for_a_key_that_the_database_may_replace() {
    let insert = "insert into topics (id, forum) values (?, ?)";
    assert_eq!(with_type("Option<i64>", "", insert), "inserts topics.forum:b");
    assert_eq!(
        with_type("i64", "alter table topics modify id int auto_increment", insert),
        "inserts topics.forum:b"
    );
}

#[test]
fn a_cascade_passes_the_key_one_step_down() {
    let cases = [
        ("", "deletes posts.topic_id:a, deletes topics.id:a"),
        ("alter table posts add moved_from int references topics on delete cascade", "deletes topics.id:a"),
        ("alter table posts add reply_to int references posts on delete cascade", "deletes topics.id:a"),
        ("alter table topics add parent int references topics on delete cascade", ""),
        (
            "alter table pages add topic int references topics on delete set null",
            "deletes posts.topic_id:a, deletes topics.id:a",
        ),
    ];
    assert_cases(&cases, |migration| with_type("i64", migration, "delete from topics where id = ?"));
    assert_eq!(of_sql("delete from topics where forum = ?"), "deletes topics.forum:a");
}

#[test]
fn the_database_must_compare_the_id_exactly() {
    let exact = "reads t.k:a";
    let cases = [
        ("&str | (k text primary key)", exact),
        ("String | (k text references pages)", exact),
        ("Uuid | (k uuid)", exact),
        ("Uuid | (k blob)", exact),
        ("&[u8] | (k bytea)", exact),
        ("u16 | (k varchar(9))", exact),
        ("&str | (k text)", ""),
        ("&str | (k varchar(9) primary key)", ""),
        ("&str | (k citext primary key)", ""),
        ("&str | (k text primary key collate nocase)", ""),
        ("&str | (k text, primary key (k(20)))", ""),
        ("&str | (k uuid primary key)", ""),
        ("&str | (k integer primary key)", ""),
        ("f64 | (k integer primary key)", ""),
        ("&str | (k text primary key); alter table t alter column k type citext", ""),
        ("&str | (k text primary key); create table t (k varchar(9) primary key)", ""),
        ("&str | (j text primary key); alter table t rename column j to k", exact),
    ];
    assert_cases(&cases, |case| {
        let (of_type, table) = case.split_once('|').expect("two parts");
        with_type(of_type, &format!("create table t {table}"), "select 1 from t where k = ?")
    });
}

#[test]
fn a_column_that_ignores_case_passes_no_binding_on() {
    let table = "create table t (k text primary key collate nocase)";
    assert_eq!(with_type("&str", table, "select 1 from t join pages on slug = k where k = ?"), "");
    assert_eq!(with_type("&str", "", "select 1 from pages where slug = ? collate nocase"), "");
}
