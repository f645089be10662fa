//! Which changes concern a read, and which invalidations cover it.

use crate::project::{Project, assert_cases, assert_contains, pairs, program, stale_in_club};

#[test]
fn a_change_concerns_only_the_reads_that_it_can_affect() {
    let cases = [
        ("delete from users where id = 1", "f>card f>members f>session"),
        ("update users set name = 'a'", "f>card f>members"),
        ("update users set visits = 1", "f>card"),
        ("update users set note = 'a'", ""),
        ("update teams set motto = 'a'", ""),
        ("update sessions set user_id = 1", "f>session"),
        ("insert into users (name) values ('a')", "f>members"),
        ("insert into teams (name) values ('a')", ""),
        ("insert into teams values (1, 'a') on conflict (id) do update set name = 'a'", "f>card"),
        ("insert into badges values (1, 'gold')", "f>page"),
        ("delete from events", ""),
    ];
    assert_cases(&cases, |sql| stale_in_club(&format!("fn f() {{ query({sql:?}); }}")));
}

#[test]
fn a_row_tag_does_not_bring_a_new_row_into_a_narrowed_list() {
    let cases = [
        ("update users set name = 'a'", ""),
        ("update users set team_id = 2", "f>members"),
        ("insert into users (team_id) values (2)", "f>members"),
    ];
    let stale = |sql: &str, tags: &[&str]| {
        stale_in_club(&format!("fn f() {{ query({sql:?}); cache.invalidate_tags({tags:?}); }}"))
    };
    assert_cases(&cases, |sql| stale(sql, &["user:1"]));
    assert_cases(&cases.map(|(sql, _)| (sql, "")), |sql| stale(sql, &["user:1", "users_of:2"]));
}

fn renaming(invalidation: &str) -> String {
    format!(
        "use programs::club::*; fn f(cache: &HydraCache) {{ query(\"update users set name = 'a'\"); {invalidation}; }}"
    )
}

#[test]
fn a_manual_invalidation_counts_with_its_tag() {
    let both = "f>card f>members";
    let cases = [
        (r#"cache.invalidate_tag("users")"#, "f>card"),
        (r#"cache.invalidate_tag("user:*")"#, ""),
        (r#"cache.invalidate_tag(Tag::entity("user", id))"#, ""),
        (r#"cache.invalidate_tag(Tag::entity("team", id))"#, both),
        (r#"cache.invalidate_tag(&format!("user:{id}"))"#, ""),
        (r#"let tag = format!("team:{}", id); cache.invalidate_tag(tag)"#, both),
        ("tx.invalidates_tag(User::entity_tag(&id))", ""),
        ("tx.invalidates_tag(Session::entity_tag(&id))", both),
        ("tx.invalidates_entity::<User>(id)", ""),
        ("tx.invalidates_entity::<Session>(id)", both),
        (r#"tx.invalidates_entity_named("team", id)"#, both),
        (r#"tx.invalidates_collection("users")"#, "f>card"),
        ("login.invalidate(); moka.invalidate_all(); file.flush()", both),
    ];
    assert_cases(&cases, |call| stale_in_club(&renaming(call)));
}

#[test]
fn a_handle_covers_only_its_function() {
    let cases = [
        ("card::invalidate(id)", "f>members"),
        ("members::clear()", "f>card"),
        ("tx.invalidates_key(card::key(id))", "f>members"),
        ("card::peek(id)", "f>card f>members"),
        ("page::clear()", "f>card f>members"),
    ];
    assert_cases(&cases, |call| stale_in_club(&renaming(call)));
}

#[test]
fn an_unknown_argument_is_trusted_and_listed() {
    for (call, why) in [
        ("cache.invalidate_tag(tag_of(id))", "computed tag"),
        ("cache.invalidate_key(key)", "computed key"),
        ("cache.flush()", "flush"),
    ] {
        let summary = Project::with_code(&renaming(call)).with_club().report().unwrap();
        assert_contains(&summary, &format!("\n  trusted: f ({why})"));
    }
}

#[test]
fn each_caller_must_be_covered() {
    let base = r#"fn write() { query("delete from badges"); }
        fn forget() { cache.invalidate_tag("badges_of:1"); }
        fn good() { write(); forget(); }"#;
    let cases = [
        ("", ""),
        ("fn bad() { write(); }", "bad>page"),
        ("fn between() { write(); } fn outer() { between(); forget(); }", ""),
        ("fn bad() { good(); write(); }", "bad>page"),
        ("fn ping() { write(); pong(); } fn pong() { ping(); }", "ping>page"),
        ("fn ping() { write(); pong(); } fn pong() { ping(); } fn outer() { pong(); forget(); }", ""),
        ("fn routes() { post(write); post(forget); }", "write>page"),
        ("fn bad() { write(); } fn main() { forget(); bad(); }", "bad>page"),
        ("fn other(write: Writer) { send(write); write(); }", ""),
    ];
    assert_cases(&cases, |more| stale_in_club(&format!("{base} {more}")));
}

#[test]
fn each_kind_of_condition_can_bring_a_row_into_a_narrowed_list() {
    let stale = "f>playlist";
    let cases = [
        ("where id in (select song_id from picks where list_id = ?); insert into picks values (1, 1)", stale),
        ("join picks p on p.song_id = s.id and p.list_id = ?; insert into picks values (1, 1)", stale),
        ("join picks p on p.song_id = s.id where p.list_id = ?; update picks set song_id = 1", stale),
        ("join bands b on b.id = band_id and plays > 9; update songs set plays = 10", stale),
        ("group by id having sum(plays) > 9; update songs set plays = 10", stale),
        ("left join picks p on p.song_id = s.id where s.list_id = ?; insert into picks values (1, 1)", ""),
        ("join bands b on b.id = band_id where list_id = ?; update songs set band_id = 1", ""),
        ("left join bands b on b.id = band_id and plays > 9; update songs set plays = 10", ""),
    ];
    assert_cases(&cases, |case| {
        let (clauses, write) = case.split_once("; ").unwrap();
        let project = Project::with_code(&format!(
            r#"fn load() {{ query("select s.* from songs s {clauses}"); }}
            fn f() {{ query("{write}"); cache.invalidate_tag("song:1"); }}"#
        ));
        pairs(program("songs").directory(project.path()))
    });
}

fn stale_without_tags(body: &str) -> String {
    pairs(program("untagged").directory(Project::with_code(&format!("fn f() {{ {body}; }}")).path()))
}

#[test]
fn an_insert_concerns_a_lookup_by_key_that_nobody_invalidates_by_hand() {
    let cases = [
        // `buoys.detail` is not a column, so it is a tag by hand.
        (r#"query("insert into buoys values (1, 'a')")"#, ""),
        (r#"query("insert into flags values (1, 'a')")"#, ""),
        // With its first tag from the fix mode, it also follows inserts.
        (r#"query("insert into flags values (1, 'a')"); query("delete from flags")"#, "f>flag f>flag"),
        // Nothing caches the error for a missing row.
        (r#"query("insert into logs values (1, 'a')")"#, ""),
        (r#"query("insert into tides values (1, 2)")"#, "f>tide"),
    ];
    assert_cases(&cases, stale_without_tags);
}

#[test]
fn a_written_tag_covers_only_the_read_that_has_it() {
    let cases = [
        (r#"query("delete from winds"); cache.invalidate_tag("winds.rows")"#, "f>weather"),
        (r#"query("delete from buoys"); cache.invalidate_tag("buoys.detail:1")"#, ""),
    ];
    assert_cases(&cases, stale_without_tags);
}

#[test]
fn a_computed_tag_is_trusted_only_for_a_read_that_it_can_reach() {
    let cases = [
        (r#"query("delete from buoys"); cache.invalidate_tag(tag_of(id))"#, ""),
        (r#"query("delete from logs"); cache.invalidate_tag(tag_of(id))"#, "f>line"),
    ];
    assert_cases(&cases, stale_without_tags);
}
