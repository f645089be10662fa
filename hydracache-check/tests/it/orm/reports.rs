//! The reports for `programs/forum.rs` with each of the `stores/`.

use hydracache_check::Queries;

use crate::project::{Project, assert_contains, failures, pairs, program};

const SQL: &str = include_str!("stores/sql.rs");
pub(super) const DIESEL: &str = include_str!("stores/diesel.rs");
pub(super) const SEA_ORM: &str = include_str!("stores/sea_orm.rs");

/// The writes in the stores that make a value stale.
const STALE: [&str; 5] = ["add_board", "add_topic", "rename_board", "move_topics", "delete_boards"];

pub(super) fn store(code: &str) -> Project {
    Project::of(&[("store/lib.rs", code), ("schema.sql", include_str!("stores/schema.sql"))])
}

fn forum(store: &Project) -> Queries {
    program("forum").directory(store.path())
}

pub(super) fn only_new_writes(store: &Project) -> Queries {
    STALE.iter().fold(forum(store), |check, write| check.allow_write(write, "another test covers it"))
}

#[test]
fn an_orm_gets_the_same_report_as_its_sql() {
    assert_eq!(
        pairs(forum(&store(SQL))),
        "add_board>menu add_topic>listing rename_board>headline move_topics>headline move_topics>listing \
         delete_boards>headline delete_boards>headline delete_boards>listing delete_boards>menu"
    );
    for orm in [DIESEL, SEA_ORM] {
        assert_eq!(failures(forum(&store(orm))), failures(forum(&store(SQL))));
    }
}

#[test]
fn an_orm_and_raw_sql_are_checked_as_one() {
    let cases = [
        (DIESEL, r#"fn f() { diesel::sql_query("update boards set open = false").execute(db()) }"#),
        (SEA_ORM, r#"async fn f() { db().execute_unprepared("update boards set open = false").await }"#),
        (SEA_ORM, r#"async fn f() { sqlx::query("update boards set open = false").execute(db()).await }"#),
        (
            SQL,
            "table! { boards { open -> Bool } } fn f() { update(boards::table).set(boards::open.eq(false)).execute(db()) }",
        ),
    ];
    for (reads, write) in cases {
        assert_eq!(pairs(only_new_writes(&store(&format!("{reads}{write}")))), "f>menu", "{write}");
    }
}

#[test]
fn a_write_to_an_unknown_table_fails_until_it_is_allowed() {
    let cases = [
        (DIESEL, "fn purge<T>(table: T) {\n diesel::delete(table).execute(db()) }"),
        (SEA_ORM, "async fn purge<E>() {\n E::delete_many().exec(db()).await }"),
    ];
    for (orm, write) in cases {
        let store = store(&format!("{orm}{write}"));
        let report = failures(only_new_writes(&store));
        assert_contains(&report, &format!("store/lib.rs:{}: `purge`", orm.lines().count() + 2));
        assert_contains(&report, "its table is unknown. None of its callers is checked");
        assert_contains(&report, r#".allow_write("purge", "why")"#);
        assert_eq!(failures(only_new_writes(&store).allow_write("purge", "its callers flush")), "");
    }
}

#[test]
fn an_unknown_read_is_listed_only_if_a_cached_function_calls_it() {
    let code = format!("{SEA_ORM} async fn all_rows<E>() {{ E::find().all(db()).await }}");
    let summary = only_new_writes(&store(&code)).report().unwrap();
    assert!(!summary.contains("all_rows"), "{summary}");

    let called = code.replace("let either", "all_rows::<Topic>().await; let either");
    let summary = only_new_writes(&store(&called)).report().unwrap();
    assert_contains(&summary, "not understood: all_rows (its table is unknown)");
}

#[test]
fn entities_declare_cascades_but_diesel_tables_do_not() {
    let entities = Project::of(&[("store/lib.rs", SEA_ORM)]);
    assert_eq!(failures(forum(&entities)), failures(forum(&store(SEA_ORM))));
    assert_contains(&failures(forum(&Project::of(&[("store/lib.rs", DIESEL)]))), "allow_no_schema");
}

#[test]
fn a_key_filter_in_one_branch_does_not_hide_an_insert() {
    let optional = "let mut query = boards::table.into_boxed(); if id > 0 { query = query.filter(boards::id.eq(id)); } query";
    for (query, is_stale) in [(optional, true), ("boards::table.filter(boards::id.eq(id))", false)] {
        let code =
            DIESEL.replace("boards::table.filter(boards::id.eq(id)).or_filter(boards::open.eq(true))", query);
        assert_eq!(pairs(forum(&store(&code))).contains("add_board>menu"), is_stale, "{query}");
    }
}

#[test]
fn a_hook_writes_for_the_function_that_saves_the_model() {
    let code = format!(
        "{SEA_ORM}
        impl ActiveModelBehavior for topic::ActiveModel {{
            async fn after_save<C>(model: topic::Model, db: &C, _: bool) {{
                Board::update_many().col_expr(board::Column::Open, true.into()).exec(db).await
            }}
        }}
        async fn view() {{ topic::ActiveModel {{ views: Set(1), ..Default::default() }}.update(db()).await }}"
    );
    assert_eq!(pairs(only_new_writes(&store(&code))), "view>menu");
}

#[test]
fn an_orm_method_is_not_a_call_of_its_namesake() {
    let code = format!(
        "{SEA_ORM}
        struct Moderator;
        impl Moderator {{
            async fn update(&self, open: bool) {{
                Board::update_many().col_expr(board::Column::Open, open.into()).exec(db()).await
            }}
        }}
        async fn close(moderator: Moderator) {{ moderator.update(false).await; cache.invalidate_tag(\"board_menu:1\"); }}
        async fn view(old: topic::Model, moderator: Moderator) {{
            let mut topic = old.into_active_model();
            topic.views = Set(1);
            topic.update(db()).await
        }}"
    );
    assert_eq!(pairs(only_new_writes(&store(&code))), "");

    let called = code.replace("let mut topic", "moderator.update(true).await; let mut topic");
    assert_eq!(pairs(only_new_writes(&store(&called))), "view>menu");
}

#[test]
fn an_extension_trait_adds_its_columns_to_a_query() {
    let code = SEA_ORM.replace("Topic::find()", "Topic::find().popular()")
        + "impl Scopes for Select<Topic> { fn popular(self) -> Self { self.filter(topic::Column::Views.gt(9)) } }";
    assert_eq!(pairs(only_new_writes(&store(&code))), "reset_views>listing");
}

#[test]
fn a_conversion_adds_its_columns_to_a_query() {
    let popular = "topic::Column::Views.gt(9).into()";
    let into =
        format!("impl IntoCondition for Popular {{ fn into_condition(self) -> Condition {{ {popular} }} }}");
    let from = format!("impl From<Popular> for Condition {{ fn from(_: Popular) -> Self {{ {popular} }} }}");
    for (declaration, value, conversion) in [
        ("struct Popular(i64);", "Popular(9)", &into),
        ("struct Popular { views: i64 }", "Popular { views: 9 }", &from),
        ("enum Popular { Today }", "Popular::Today", &into),
        ("struct Popular; fn popular() -> Popular { todo!() }", "popular()", &from),
    ] {
        let reads = SEA_ORM.replace("Topic::find()", &format!("Topic::find().filter({value})"));
        let code = format!("{reads} {declaration} {conversion}");
        assert_eq!(pairs(only_new_writes(&store(&code))), "reset_views>listing", "{value}");
    }
}

#[test]
fn the_condition_of_a_relation_adds_its_subquery() {
    let banned = "Query::select().column(crate::ban::Column::Id).from(crate::ban::Entity).to_owned()";
    let condition = format!("crate::board::Column::Id.not_in_subquery({banned})");
    let in_link = format!(
        "struct Allowed; impl Linked for Allowed {{ fn link(&self) -> Vec<RelationDef> {{
            let allowed = {condition};
            vec![topic::Relation::Board.def().on_condition(move |_, _| allowed.clone().into_condition())]
        }} }}"
    );
    let in_attribute =
        SEA_ORM.replace("belongs_to,", &format!(r#"belongs_to, on_condition = "{condition}","#));
    for reads in [SEA_ORM.replace("inner_join(Board)", "left_join_linked(Allowed)"), in_attribute] {
        let code = format!(
            r#"{reads} {in_link}
            mod ban {{ #[derive(DeriveEntityModel)] #[sea_orm(table_name = "bans")] pub struct Model {{ id: i64 }} }}
            async fn add_ban() {{ ban::Entity::insert(new_ban()).exec(db()).await }}"#
        );
        assert_eq!(pairs(only_new_writes(&store(&code))), "add_ban>headline");
    }
}

#[test]
fn without_a_foreign_key_a_joined_row_may_be_inserted_last() {
    let joins = [
        r#"query("select t.id from topics t join towns on towns.zip = t.title where t.id = $1")"#,
        r#"query(format!("select {} from topics t join towns on towns.zip = t.title where t.id = $1", more))"#,
        "topics::table.find(id).inner_join(towns::table.on(towns::zip.eq(topics::title))).first(db())",
    ];
    for (key, expected) in [("", "add_town>headline"), ("references towns", "")] {
        for join in joins {
            let code = format!(
                r#"table! {{ topics {{ id -> BigInt, title -> Text }} }} table! {{ towns (zip) {{ zip -> Text }} }}
                pub fn title_and_board(id: i64) {{ {join} }}
                fn add_town() {{ query("insert into towns values ($1)") }}"#
            );
            let schema = format!(
                "create table towns (zip text primary key); create table topics (id int primary key, title text {key})"
            );
            let project = Project::of(&[("store/lib.rs", &code), ("schema.sql", &schema)]);
            assert_eq!(pairs(forum(&project)), expected, "{join}");
        }
    }
}

#[test]
fn a_script_from_outside_the_source_fails_but_may_be_a_migration() {
    let store = store(&format!("{DIESEL} fn migrate(sql: &str) {{ db().batch_execute(sql); }}"));
    let report = failures(only_new_writes(&store));
    assert_contains(&report, "its SQL is not in the source, which is safe to allow for migrations");
    assert_eq!(failures(only_new_writes(&store).allow_write("migrate", "it runs the migrations")), "");
}

#[test]
fn a_derive_gives_an_entity_its_table() {
    let report = failures(program("ovens"));
    assert_contains(&report, r#"tags = ["oven:"#);
    assert!(!report.contains("all("), "{report}");
}
