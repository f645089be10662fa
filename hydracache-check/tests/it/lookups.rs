//! Which lookups by key must follow an insert, although no other write concerns them.

use crate::project::{Project, assert_cases, listed, pairs, program};

#[test]
fn a_lookup_that_can_succeed_without_its_row_follows_inserts() {
    let project = Project::with_code(r#"fn f() { query("insert into bans values (1, '')").execute(db); }"#);
    assert_eq!(
        pairs(program("lookups").directory(project.path())),
        "f>ban_count f>error_as_value f>first_of_all f>is_banned f>last_reason f>left_early f>with_a_count"
    );
}

/// The pairs that fail the test, or `listed` if the summary has one.
fn stale_after_insert(store: &str) -> String {
    let store = store.replace("QUERY", r#"query("select ends_at from offers where id = ?").bind(id)"#);
    let insert = r#"fn f() { query("insert into offers values (1)").execute(db); }"#;
    let project = Project::with_store(&format!("{insert}\n{store}"), "");
    let is_listed =
        listed(project.with_offers(), "may be stale").contains("(after f; the fix mode covers it)");
    pairs(project.with_offers()) + if is_listed { "listed" } else { "" }
}

#[test]
fn a_lookup_that_cannot_cache_a_missing_row_needs_no_insert() {
    let cases = [
        "fn load() { let end = QUERY.fetch_one(db).await?; Ok(end + 1) }",
        "fn load() { if id == 0 { return Ok(0); }\n Ok(Offer { end: QUERY.fetch_one(db).await? }) }",
        "fn load() { let row = QUERY.fetch_optional(db).await?; let row = row.ok_or(Missing)?; Ok(row) }",
        "fn load() { let Some(row) = QUERY.fetch_optional(db).await? else { bail!(\"missing\") }; Ok(row) }",
        "fn load() { match QUERY.fetch_optional(db).await? { Some(row) => Ok(row), None => Err(Missing) } }",
        "fn load() { if let Some(row) = QUERY.fetch_optional(db).await? { Ok(row) } else { Err(Missing) } }",
        "fn load() { find().await?.context(\"missing\") }\n fn find() { QUERY.fetch_optional(db).await }",
        "fn load() { one(\"select title from offers where id = ?\") }\n fn one(sql: &str) { query(sql).fetch_one(db) }",
        "fn load() { let prepared = QUERY;\n let end = prepared.fetch_one(db)?;\n query(\"select 1 from clicks\").fetch_all(db) }",
        "fn load() { QUERY.fetch_optional(db).await?.flatten().map(parse).transpose()?.ok_or(Missing) }",
        "fn load() { QUERY.fetch_optional(db).await.and_then(|row| row.ok_or(Missing)) }",
        "fn load_optional() { let Some(row) = QUERY.fetch_one(db).ok() else { return None }; Some(row) }",
        "fn load_optional() { QUERY.fetch_optional(db).await.unwrap() }",
    ];
    assert_cases(&cases.map(|code| (code, "")), stale_after_insert);
}

#[test]
fn any_other_use_of_a_missing_row_may_be_cached() {
    let cases = [
        "fn load() { Ok(QUERY.fetch_one(db).await.unwrap_or(0)) }",
        "fn load() { let row = QUERY.fetch_optional(db).await?; if strict { row.ok_or(Missing)?; } Ok(row) }",
        "fn load() { match QUERY.fetch_one(db).await { Err(RowNotFound) => Ok(0), other => other } }",
        "fn load() { let Some(row) = QUERY.fetch_optional(db).await? else { if a { return Ok(0); } bail!(\"no\") }; Ok(row) }",
        "fn load() { Ok(find().unwrap_or_default()) }\n fn find() { Ok(QUERY.fetch_one(db)?) }",
        "fn load() { let find = || Ok(QUERY.fetch_one(db)?); Ok(find().unwrap_or(0)) }",
        "fn load() { let row = QUERY.fetch_optional(db)?; Ok(format!(\"{row:?}\")) }",
        "fn load() { query(\"select 1 from offers where id = ? union all select 0\").fetch_one(db) }",
        "fn load() { query(\"select 1 from clicks left join offers on offers.id = ?\").fetch_one(db) }",
    ];
    assert_cases(&cases.map(|code| (code, "f>offer")), stale_after_insert);
}

#[test]
fn a_query_that_may_have_a_row_without_its_key_is_listed() {
    const ORMS: &str = r#"use diesel::prelude::*; table! { offers { id -> BigInt, title -> Text } }
        mod offer { #[derive(DeriveEntityModel)] #[sea_orm(table_name = "offers")]
            pub struct Model { #[sea_orm(primary_key)] id: i64, title: String } }"#;
    let cases = [
        ("diesel::select(exists(offers::table.find(id))).get_result(db)", "listed"),
        ("offers::table.find(id).count().get_result(db)", "listed"),
        ("offers::table.find(id).select(count_star()).first(db)", "listed"),
        ("offers::table.filter(offers::id.eq_any([id, 1])).first(db)", "listed"),
        (
            "offer::Entity::find_by_id(id).select_only().expr(offer::Column::Id.count()).into_tuple().one(db).await?.ok_or(E)",
            "listed",
        ),
        (r#"query(format!("select count(*) from offers where id = ? {more}")).fetch_one(db)"#, "listed"),
        (
            r#"query("select title from offers where id in (?, 1) order by id desc limit 1").fetch_one(db)"#,
            "listed",
        ),
        (r#"query("select title from offers where id = any($1) limit 1").fetch_one(db)"#, "listed"),
        ("offers::table.find(id).select(offers::title).first(db)", ""),
        ("offer::Entity::find_by_id(id).one(db).await?.ok_or(E)", ""),
        (r#"query("select title from offers where id = ? and hidden in (0, 2)").fetch_one(db)"#, ""),
    ];
    assert_cases(&cases, |lookup| {
        stale_after_insert(&format!("{ORMS}\n fn load_verdict() {{ let found = {lookup}?; judge(found) }}"))
    });
}

#[test]
fn a_setting_before_a_query_in_a_variable_does_not_fail_the_test() {
    let cases = [
        (r#"query("pragma busy_timeout = 9").execute(db).await?; prepared.fetch_one(db)"#, "listed"),
        (r#"db.simple_query("set jit = off").await.map_err(log)?; prepared.fetch_one(db)"#, "listed"),
        (r#"query("pragma busy_timeout = 9").execute(db).await?; prepared.fetch_optional(db)"#, "f>offer"),
        ("Ok(prepared.execute(db)?)", "f>offer"),
    ];
    assert_cases(&cases, |rest| {
        stale_after_insert(&format!("fn load() {{ let prepared = QUERY;\n {rest} }}"))
    });
}

/// A walk of each path to a depth of eight would take hours.
#[test]
fn a_recursive_helper_is_followed_once() {
    let calls = "holds(rule)? && ".repeat(20);
    let store =
        format!("fn load() {{ holds(rule) }} fn holds(rule: Rule) {{ Ok({calls} QUERY.fetch_one(db)?) }}");
    assert_eq!(stale_after_insert(&store), "f>offer");
}

#[test]
fn only_a_join_with_its_children_hides_a_new_parent() {
    let cases = [
        ("select title from clicks c join offers o on o.id = c.offer_id", ""),
        ("with c as (select offer_id from clicks) select title from c join offers o on o.id = c.offer_id", ""),
        ("select title from clicks c, offers o where o.id = 2", "listed"),
        ("select title from offers o where o.id = 2", "f>offer"),
        (
            "with c as (select offer_id from clicks) select title from offers o left join c on c.offer_id = o.id
            where o.id in (select value from json_each(?))",
            "listed",
        ),
    ];
    assert_cases(&cases, |sql| stale_after_insert(&format!("fn load() {{ query({sql:?}).fetch_all(db) }}")));
}

#[test]
fn a_new_unique_key_needs_no_tag_unless_a_missing_row_is_cached() {
    let stale_with = |migration: &str, fetch: &str| {
        let store = format!(
            r#"fn load_by_slug(slug: &str) {{ query("select body from pages where slug = $1").bind(slug).{fetch}(db) }}
            fn change_slug(slug: &str, new: &str) {{
                query("update pages set slug = $2 where slug = $1").bind(slug).bind(new).execute(db);
            }}"#
        );
        let migration =
            format!("create table pages (id integer primary key, body text, slug text {migration}");
        pairs(Project::with_store(&store, &migration).with_offers())
    };
    let stale = "offers::change_slug>by_slug";
    let index = "); create unique index one_slug on pages (slug)";
    let cases = [
        ("unique)", ""),
        (", unique (slug))", ""),
        (index, ""),
        (")", stale),
        (", unique (slug, body))", stale),
        ("); create unique index lower_slug on pages (lower(slug))", stale),
        (&format!("{index} where body is null"), stale),
        (&format!("{index}; drop index one_slug"), stale),
        ("unique); alter table pages drop constraint pages_slug_key", stale),
    ];
    assert_cases(&cases, |migration| stale_with(migration, "fetch_one"));
    assert_eq!(stale_with("unique)", "fetch_optional"), stale);
}
