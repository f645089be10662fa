//! When a function returns the keys of a query's rows, or the row that it has written.

use super::all_facts;
use crate::project::assert_cases;

const VIEWS: &str = "create view recent as select id, topic_id, body from posts where author > 0 order by id;
    create view best as select * from posts order by author limit 2;
    create view lonely as select p.*, l.fan from posts p left join likes l on l.post_id = p.id;
    create table notes (id integer primary key, topic_id int, is_hidden bool);
    create policy shown on notes using (not is_hidden);
    create function can_see(post int) returns bool as $$ select true $$ language sql";
const PRELUDE: &str = r#"
    #[derive(FromRow)] struct Post { id: i64, topic_id: i64, body: String }
    struct Card { post: i64 }
    impl From<Post> for Card { fn from(row: Post) -> Self { Self { post: row.id } } }
    const LIST: &str = "select * from posts where topic_id = 1";
    const EDIT: &str = "update posts set body = '' where id = 1 returning topic_id";
    async fn list(db: Db) -> Result<Vec<Post>> { query_as(LIST).fetch_all(db).await }
    async fn one(db: Db) -> Result<Post> { query_as("select * from posts where id = 1").fetch_one(db).await }
    async fn edit(db: Db) -> Result<Post> { query_as(EDIT).fetch_one(db).await }"#;

fn returned(signature: &str, body: &str) -> String {
    let facts = all_facts(VIEWS, &format!("{PRELUDE} async fn f{signature} {{ {body} }}"));
    facts.iter().filter_map(|fact| fact.strip_prefix("returns ")).collect::<Vec<_>>().join(", ")
}

#[test]
fn only_a_plain_select_has_the_keys_of_its_rows() {
    let cases = [
        ("* from posts where topic_id = 1 order by body", "all of posts:result.*.id by topic_id"),
        ("* from posts order by body limit 9", "page of posts:result.*.id by body"),
        ("id, author as a from posts order by a limit 9", "page of posts:result.*.id by author"),
        ("* from posts where id = 1 limit 1", "all of posts:result.*.id by id"),
        (
            "p.* from posts p join topics t on t.id = p.topic_id where forum = 1",
            "all of posts:result.*.id by topic_id, all of topics:result.*.topic_id by forum+id",
        ),
        (
            "p.id, o.body from posts p left join posts o on o.id = p.author where p.topic_id = 1",
            "all of posts:result.*.id by author+topic_id",
        ),
        ("* from recent where topic_id = 1", "all of posts:result.*.id by author+id+topic_id"),
        ("* from posts", ""),
        ("* from posts order by 2 limit 9", ""),
        ("distinct id from posts where author = 1", ""),
        ("id, count(*) from posts where author = 1", ""),
        ("id, sum(author) over () from posts where author = 1", ""),
        ("id, unnest(body) from posts where author = 1", ""),
        ("id from posts where author = 1 group by body", ""),
        ("id from posts where author < (select max(author) from posts)", ""),
        ("id from posts where author = 1 union select 1", ""),
        ("* from posts p join topics t on t.id = p.author where forum = 1", ""),
        ("p.id, t.id::text from posts p join topics t on t.id = p.author where forum = 1", ""),
        ("p.* from posts p left join likes l on l.post_id = p.id where coalesce(l.fan, 0) = 0", ""),
        ("p.* from posts p right join topics t on t.id = p.topic_id where forum = 1", ""),
        ("* from notes where topic_id = 1", ""),
        ("* from posts where can_see(id)", ""),
        ("* from best where topic_id = 1", ""),
        ("* from lonely where fan is null", ""),
    ];
    assert_cases(&cases, |sql| {
        returned("() -> Result<Vec<Post>>", &format!("query_as(\"select {sql}\").fetch_all(db).await"))
    });
}

#[test]
fn the_function_must_return_each_row() {
    let cases = [
        ("Result<Vec<Post>> => list(db).await", "all of posts:result.*.id by topic_id"),
        ("Vec<Post> => let all = list(db).await.unwrap(); all", "all of posts:result.*.id by topic_id"),
        (
            "Result<Option<Post>> => query_as(LIST).fetch_optional(db).await",
            "page of posts:result.id by topic_id",
        ),
        (
            "Result<Vec<Card>> => Ok(list(db).await?.into_iter().map(Card::from).collect())",
            "all of posts:result.*.post by topic_id",
        ),
        (
            "Result<Vec<Card>> => let rows: Vec<Post> = query_as(LIST).fetch_all(db).await?;
                Ok(rows.iter().map(|row| Card { post: row.id }).collect())",
            "all of posts:result.*.post by topic_id",
        ),
        (
            "Result<Vec<Card>> => Ok(list(db).await?.iter().map(|row| Card { post: row.id + 1 }).collect())",
            "",
        ),
        ("Result<Vec<Post>> => Ok(list(db).await?.into_iter().filter(is_public).collect())", ""),
        ("Result<Vec<Post>> => let mut all = list(db).await?; all.pop(); Ok(all)", ""),
        ("Result<Vec<Post>> => let all = list(db).await?; if odd(&all) { return Ok(vec![]); } Ok(all)", ""),
        ("Result<Vec<Post>> => list(db).await?; list(db).await", ""),
        ("Vec<Post> => list(db).await.unwrap_or_default()", ""),
        (
            r#"Result<Vec<Card>> => let rows = query_as("select author, id from posts limit 9").fetch_all(db).await?;
                Ok(rows.into_iter().map(|(_, post)| Card { post }).collect())"#,
            "page of posts:result.*.post by ",
        ),
        ("Result<Post> => one(db).await", "all of posts:result.id by id"),
        ("Result<Option<Post>> => one(db).await.optional()", ""),
        ("Option<Vec<Post>> => let all = list(db).await.unwrap(); valid(&all)?; Some(all)", ""),
    ];
    assert_cases(&cases, |case| {
        let (output, body) = case.split_once(" => ").expect("a type and a body");
        returned(&format!("() -> {output}"), body)
    });
    assert_eq!(returned("(result: i64) -> Result<Vec<Post>>", "list(db).await"), "");
}

#[test]
fn a_write_of_one_row_has_the_columns_that_it_returns() {
    let cases = [
        ("update posts set body = '' where id = 1 returning topic_id", "posts.topic_id:result.topic_id"),
        ("delete from posts where id = 1 returning author as topic_id", "posts.author:result.topic_id"),
        ("update posts set body = '' where author = 1 returning topic_id", ""),
        ("update posts set body = '' where id = 1 returning old.topic_id", ""),
        ("insert into posts (body) values ('a'), ('b') returning topic_id", ""),
    ];
    assert_cases(&cases, |sql| {
        returned("() -> Result<Post>", &format!("query_as({sql:?}).fetch_one(db).await"))
    });
    assert_eq!(returned("() -> Result<i64>", "Ok(edit(db).await?.topic_id)"), "posts.topic_id:result");
    assert_eq!(returned("() -> Result<Post>", "let post = edit(db).await?; log().await?; Ok(post)"), "");
    assert_eq!(returned("() -> Result<Option<Post>>", "query_as(EDIT).fetch_optional(db).await"), "");
}

#[test]
fn a_dropped_unique_key_no_longer_finds_one_row() {
    let unnamed = "create unique index on posts (author)";
    let named = "create unique index if not exists one on posts (author)";
    let inline = "alter table posts add unique (author)";
    let renamed = "alter table posts add old int unique; alter table posts drop author; alter table posts rename old to author";
    let cases = [
        ("UNNAMED", "all"),
        ("UNNAMED; drop index posts_topic_id_idx", "all"),
        ("UNNAMED; drop index posts_author_idx", "page"),
        ("UNNAMED; alter index posts_author_idx rename to one; drop index if exists one", "page"),
        ("INLINE; drop index author on topics", "all"),
        ("INLINE; drop index author on posts", "page"),
        ("INLINE; drop index author_and_topic on posts", "all"),
        ("INLINE; alter index posts_author_key rename to one; alter table posts drop constraint one", "page"),
        (
            "INLINE; alter table posts rename constraint author_check to one, drop constraint posts_author_key",
            "page",
        ),
        ("INLINE; alter table posts rename constraint posts_author_key to one", "all"),
        (
            "INLINE; alter table posts rename constraint posts_author_key to one; alter table posts drop constraint one",
            "page",
        ),
        ("alter table posts add unique key one (author); drop index one on posts", "page"),
        ("alter table posts add unique key one (author); alter table posts drop index one", "page"),
        ("UNNAMED; alter index posts_author_idx rename to old; UNNAMED; drop index old", "all"),
        ("INLINE; alter table posts rename constraint posts_author_fkey to one, drop constraint one", "all"),
        ("NAMED; NAMED; alter index one rename to two; drop index two", "page"),
        ("RENAMED", "all"),
        ("RENAMED; alter table posts drop constraint posts_old_key", "page"),
    ];
    let code = r#"async fn f(db: Db) -> Result<Post> { query_as("select * from posts where author = 1").fetch_one(db).await }"#;
    assert_cases(&cases, |sql| {
        let sql = sql.replace("UNNAMED", unnamed).replace("INLINE", inline).replace("RENAMED", renamed);
        let sql = sql.replace("NAMED", named);
        let facts = all_facts(&sql, &format!("{PRELUDE} {code}")).join(" ");
        facts.split(' ').nth(1).unwrap_or_default().to_owned()
    });
}

#[test]
fn a_cached_method_sees_the_generics_of_its_block_only_through_cached_impl() {
    let returns_rows = |attribute: &str| {
        let code = format!(
            r#"type Res<T> = Result<T, Error>; {attribute} impl<M> Like<M> {{ #[cached] fn f(topic: i64) -> Res<Vec<i64>> {{
                query_scalar("select id from posts where topic_id = ?").bind(topic).fetch_all(db) }} }}"#
        );
        all_facts("", &code).iter().any(|fact| fact.starts_with("returns all"))
    };
    assert!(returns_rows(""));
    assert!(!returns_rows("#[cached_impl]"));
}
