//! Where a function's result has the rows of a query, or the row of a write.

use super::{SCHEMA, diesel, facts, sea_orm};
use crate::project::{Project, assert_cases};

/// `function` is a return type and a body.
fn with_diesel(function: &str) -> String {
    let types = "#[derive(Queryable)] struct Swapped { code: i64, id: i64 }
        #[derive(Queryable)] struct Shifted { #[diesel(deserialize_as = Plus)] id: i64 }
        struct ByHand { id: i64 }";
    let function = function.replace("OF_TOPIC", "posts::table.filter(posts::topic_id.eq(a))");
    facts(&format!("{} {types} fn f(a: i64, many: &[Topic]) -> {function}", diesel::TYPES), &["returns"])
}

fn with_sea_orm(function: &str) -> String {
    let types = "#[derive(FromQueryResult)] struct Line { id: i64, forum: i64 }";
    let function = function.replace("OF_TOPIC", "Post::find().filter(Column::TopicId.eq(a))");
    facts(
        &format!("{} {types} async fn f(a: i64, maybe: Option<i64>) -> {function}", sea_orm::TYPES),
        &["returns"],
    )
}

#[test]
fn a_plain_query_of_diesel_returns_its_rows() {
    let cases = [
        (
            "Result<Vec<Post>> { OF_TOPIC.order(posts::rank).load(c) }",
            "returns all of posts:result.*.id by topic_id",
        ),
        (
            "Result<Vec<Post>> { OF_TOPIC.select(Post::as_select()).order(posts::rank).limit(9).load(c) }",
            "returns page of posts:result.*.id by rank+topic_id",
        ),
        ("Result<Post> { OF_TOPIC.first(c) }", "returns page of posts:result.id by topic_id"),
        (
            "Result<Post> { posts::table.filter(posts::code.eq(a)).first(c) }",
            "returns all of posts:result.id by code",
        ),
        (
            "Result<Vec<Swapped>> { OF_TOPIC.select((posts::id, posts::code)).load(c) }",
            "returns all of posts:result.*.code by topic_id",
        ),
        ("Result<Vec<Shifted>> { OF_TOPIC.select((posts::id,)).load(c) }", ""),
        (
            "Result<Vec<i64>> { Ok(OF_TOPIC.order(posts::rank).first::<Post>(c).optional()?.into_iter().map(|row| row.id).collect()) }",
            "",
        ),
        (
            "Result<Vec<i64>> { Ok(posts::table.filter(posts::code.eq(a)).first::<Post>(c).optional()?.into_iter().map(|row| row.id).collect()) }",
            "returns all of posts:result.* by code",
        ),
        ("Result<Vec<ByHand>> { OF_TOPIC.load(c) }", ""),
        ("Result<Vec<Post>> { posts::table.load(c) }", ""),
        ("Result<Vec<Post>> { OF_TOPIC.filter(can_see(posts::id)).load(c) }", ""),
        ("Result<Vec<Post>> { OF_TOPIC.filter(another_name(posts::id)).load(c) }", ""),
        (
            "Result<Vec<Post>> { OF_TOPIC.filter(twice(posts::code).gt(1)).load(c) }",
            "returns all of posts:result.*.id by code+topic_id",
        ),
        ("Result<Vec<Post>> { OF_TOPIC.distinct_on(posts::rank).load(c) }", ""),
        ("Result<Vec<(i64, i64)>> { OF_TOPIC.select((posts::id, count_star())).load(c) }", ""),
        (
            "Result<Vec<Post>> { OF_TOPIC.filter(posts::code.eq_any(topics::table.select(topics::id))).load(c) }",
            "",
        ),
        ("Result<Vec<Post>> { let mut all = OF_TOPIC.load(c)?; all.pop(); Ok(all) }", ""),
    ];
    assert_cases(&cases, with_diesel);
}

#[test]
fn a_plain_query_of_sea_orm_returns_its_rows() {
    let cases = [
        (
            "Result<Vec<post::Model>> { OF_TOPIC.all(db).await }",
            "returns all of posts:result.*.id by topic_id",
        ),
        (
            "Result<Vec<post::Model>> { OF_TOPIC.order_by_asc(Column::Code).paginate(db, 9).fetch_page(1).await }",
            "returns page of posts:result.*.id by code+topic_id",
        ),
        (
            "Result<Vec<(post::Model, Option<topic::Model>)>> { OF_TOPIC.find_also_related(topic::Entity).all(db).await }",
            "returns all of posts:result.*.0.id by topic_id, returns all of topics:result.*.0.topic_id by id",
        ),
        (
            "Result<Vec<post::Model>> { OF_TOPIC.left_join(topic::Entity).filter(topic::Column::Id.is_null()).all(db).await }",
            "returns all of posts:result.*.id by topic_id",
        ),
        (
            "Result<Vec<Line>> { OF_TOPIC.into_model().all(db).await }",
            "returns all of posts:result.*.id by topic_id",
        ),
        (r#"Result<Vec<Line>> { OF_TOPIC.column_as(Column::Code, "id").into_model().all(db).await }"#, ""),
        (
            r#"Result<Vec<Line>> { OF_TOPIC.column_as(Column::Id.count(), "forum").into_model().all(db).await }"#,
            "",
        ),
        (
            "Result<Vec<post::Model>> { OF_TOPIC.join(JoinType::RightJoin, post::Relation::Topic.def()).all(db).await }",
            "",
        ),
        ("Result<Vec<post::Model>> { OF_TOPIC.order_by_desc(sort.parse()?).limit(9).all(db).await }", ""),
        (
            "Result<Vec<post::Model>> { OF_TOPIC.filter(Condition::all().add(name.parse()?.eq(1))).all(db).await }",
            "",
        ),
        ("Result<Vec<post::Model>> { OF_TOPIC.cursor_by(sort.parse()?).first(9).all(db).await }", ""),
        (
            r#"Result<Vec<post::Model>> { OF_TOPIC.filter(Expr::expr(Func::cust("can_see").arg(Expr::col(Column::Id))).eq(true)).all(db).await }"#,
            "",
        ),
        (
            "Result<Option<(post::Model, Option<topic::Model>)>> { Post::find().filter(Column::Code.eq(a)).find_also_related(topic::Entity).one(db).await }",
            "returns all of posts:result.0.id by code+topic_id, returns all of topics:result.0.topic_id by id",
        ),
        (
            "Result<Option<(topic::Model, Option<post::Model>)>> { topic::Entity::find_by_id(a).find_also_related(Post).one(db).await }",
            "returns page of topics:result.0.id by id",
        ),
        (
            "Result<Vec<i64>> { Ok(OF_TOPIC.order_by_asc(Column::Code).one(db).await?.into_iter().map(|row| row.id).collect()) }",
            "",
        ),
        (
            "Result<Option<post::Model>> { Post::find().filter(Column::Code.eq(a)).one(db).await }",
            "returns all of posts:result.id by code",
        ),
        (
            "Result<Option<post::Model>> { Post::find().filter(Column::Code.eq(maybe)).one(db).await }",
            "returns all of posts:result.id by code",
        ),
        ("Result<Vec<post::Model>> { OF_TOPIC.group_by(Column::Editor).all(db).await }", ""),
    ];
    assert_cases(&cases, with_sea_orm);
}

#[test]
fn a_column_that_a_migration_computes_may_not_decide() {
    let cases = [
        (r#"integer(Column::Code).extra("default 1")"#, "returns page of posts:result.*.id by code+topic_id"),
        (
            r#"integer(Column::Rank).extra("ON UPDATE now()")"#,
            "returns page of posts:result.*.id by code+topic_id",
        ),
        (r#"integer(Column::Code).extra("ON UPDATE now()")"#, ""),
        (r#"ColumnDef::new(Column::Code).integer().generated(Expr::cust("rank"), true)"#, ""),
        (
            r#"integer(Column::Code).extra("GENERATED ALWAYS AS IDENTITY")"#,
            "returns page of posts:result.*.id by code+topic_id",
        ),
        (r#"integer(Column::Code).extra("as(length(preferences))")"#, ""),
        (
            r#"integer(Column::Rank).extra("ON UPDATE now()")).extra(format!("PARTITION BY {key}")"#,
            "returns page of posts:result.*.id by code+topic_id",
        ),
    ];
    assert_cases(&cases, |column| {
        with_sea_orm(&format!(
            "Result<Vec<post::Model>> {{ OF_TOPIC.order_by_asc(Column::Code).limit(9).all(db).await }}
            impl MigrationTrait for First {{ async fn up(&self) {{ Table::create().table(Post).col({column}); }} }}"
        ))
    });
}

#[test]
fn an_unknown_option_computes_its_column_if_any_string_could() {
    let cases = [
        ("DEFAULT {first} NOT NULL", "reads code:a"),
        ("with newest as (select 1) select * from newest", "reads code:a"),
        ("alter table topics add total int generated always as (a + b) stored", "reads code:a"),
        ("id bigint generated always as identity, total int", "reads code:a"),
        ("references topics on update cascade", "reads code:a"),
        ("error on update of {post}", "reads code:a"),
        (" ON UPDATE CURRENT_TIMESTAMP", ""),
        ("AS (selected * {N})", ""),
        ("AS {sum} STORED", ""),
        ("WITH TIME ZONE GENERATED ALWAYS AS ", ""),
        ("GENERATED ALWAYS AS {sum} STORED", ""),
    ];
    for column in ["integer(Column::Code)", "column"] {
        assert_cases(&cases, |text| {
            let migration = format!(
                r#"/// The size as (width, height).
                const TEXT: &str = "{text}";
                impl MigrationTrait for First {{
                    async fn up(&self) {{ Table::create().table(Post).col({column}.extra(format!("DEFAULT 1{{TEXT}}"))); }}
                }}"#
            );
            super::proved(&sea_orm::program(&migration, "Post::find().filter(Column::Code.eq(a)).count(db)"))
        });
    }
}

#[test]
fn an_unknown_option_is_a_default_only_in_the_table_whose_key_the_column_is() {
    let migration = r#"
        const ON_UPDATE: &str = "ON UPDATE now()";
        mod version {
            #[derive(DeriveEntityModel)] #[sea_orm(table_name = "versions")]
            pub struct Model { #[sea_orm(primary_key)] pub code: i64 }
        }
        impl MigrationTrait for First {
            async fn up(&self) { Table::create().table(Post).col(integer(Column::Code).extra(options)); }
        }"#;
    let cases = [
        ("Post::find().filter(Column::Code.eq(a))", ""),
        ("version::Entity::find_by_id(a)", "reads versions.code:a"),
    ];
    assert_cases(&cases, |query| super::proved(&sea_orm::program(migration, &format!("{query}.count(db)"))));
}

const TOPIC: &str = "returns topics.forum:result.forum, returns topics.id:result.id";

#[test]
fn a_write_of_diesel_returns_its_only_row() {
    let cases = [
        ("insert_into(topics::table).values(topics::forum.eq(a)).get_result(c)", TOPIC),
        ("update(topics::table.find(a + 1)).set(topics::forum.eq(1)).get_result(c)", TOPIC),
        (
            "c.transaction(|c| { g()?; let old = delete(topics::table.find(a)).get_result(c)?; g()?; Ok(old) })",
            TOPIC,
        ),
        ("insert_into(topics::table).values(many).get_result(c)", ""),
        ("update(topics::table.filter(topics::forum.eq(a))).set(topics::forum.eq(1)).get_result(c)", ""),
        ("let old = delete(topics::table.find(a)).get_result(c)?; g()?; Ok(old)", ""),
        ("let old = c.transaction(|c| delete(topics::table.find(a)).get_result(c))?; g()?; Ok(old)", ""),
    ];
    assert_cases(&cases, |body| {
        with_diesel(&format!("Result<Topic> {{ use diesel::{{delete, insert_into, update}}; {body} }}"))
    });
}

#[test]
fn a_write_of_sea_orm_returns_its_only_row() {
    let cases = [
        ("Result<topic::Model> { NEW.insert(db).await }", TOPIC),
        (
            "Result<topic::Model> { db.transaction(|tx| Box::pin(async move { NEW.update(tx).await })).await }",
            TOPIC,
        ),
        (
            "Result<i64> { Ok(topic::Entity::insert(NEW).exec(db).await?.last_insert_id) }",
            "returns topics.id:result",
        ),
        ("Result<i64> { Ok(topic::Entity::insert(NEW).on_conflict(x).exec(db).await?.last_insert_id) }", ""),
        (
            "Result<topic::Model> { NEW.insert(db).await }
            impl ActiveModelBehavior for topic::ActiveModel { async fn after_save() {} }",
            "",
        ),
    ];
    assert_cases(&cases, |function| with_sea_orm(&function.replace("NEW", "topic::ActiveModel::new()")));
}

#[test]
fn only_a_function_whose_value_depends_on_rows_rules_out_their_tags() {
    let cases = [
        (
            "manage(t regclass) returns void as $$ begin execute format('', t); end $$ language plpgsql",
            "true",
        ),
        (
            "old(t int) returns int as $$ select 1 from topics $$ language sql; alter function old rename to shown",
            "false",
        ),
    ];
    assert_cases(&cases, |function| {
        let code = format!(
            "{} fn f() -> Result<Vec<Post>> {{ posts::table.filter(shown(posts::code)).load(c) }}",
            diesel::TYPES
        );
        let project = Project::of(&[("1.sql", &format!("create function {function}")), ("lib.rs", &code)]);
        project
            .alone()
            .bindings()
            .get("f")
            .into_iter()
            .flatten()
            .any(|fact| fact.starts_with("returns"))
            .to_string()
    });
}

#[test]
fn an_option_may_find_several_rows_of_a_unique_column_that_is_nullable() {
    let read = "async fn f(a: Option<i64>) -> Result<Option<post::Model>> {
        Post::find().filter(Column::Code.eq(a)).one(db).await }";
    let fields = ["pub code: Option<i64>", "#[sea_orm(nullable)] pub code: MaybeCode"];
    assert_cases(&fields.map(|field| (field, "returns page of posts:result.id by code")), |field| {
        facts(&format!("{} {read}", sea_orm::TYPES.replace("pub code: i64", field)), &["returns"])
    });
}

#[test]
fn a_value_that_may_be_none_leaves_a_doubt_about_the_row_of_a_nullable_column() {
    let cases = [
        ("parse(text)", "unknown read"),
        ("None::<i64>", "unknown read"),
        ("None as Option<i64>", "unknown read"),
        ("day", "unknown read"),
        ("day.clone()", "unknown read"),
        ("a", ""),
        ("7", ""),
        ("-(a + 1)", ""),
        ("text.len() as i64", ""),
        ("text.trim().to_owned()", ""),
        ("Some(parse(text))", ""),
        ("&text.to_lowercase()", ""),
        (r#"format!("{a}")"#, ""),
    ];
    let doubt = |field: &str, value: &str, order: &str| {
        let code = format!(
            "{} async fn f(a: i64, text: &str, day: Option<Date>) -> Result<Option<post::Model>> {{
                Post::find().filter(Column::Code.eq({value})){order}.one(db).await }}",
            sea_orm::TYPES.replace("pub code: i64", field)
        );
        let facts = Project::of(&[("1.sql", SCHEMA), ("lib.rs", &code)]).facts();
        facts.matches("unknown read").collect::<String>()
    };
    let order = ".order_by_desc(Column::Editor)";
    assert_cases(&cases, |value| doubt("pub code: Option<i64>", value, order));
    let without_doubts = cases.map(|(value, _)| (value, ""));
    assert_cases(&without_doubts, |value| doubt("pub code: i64", value, order));
    assert_cases(&without_doubts, |value| doubt("pub code: Option<i64>", value, ""));
}
