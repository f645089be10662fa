//! The bindings of SeaORM's statements.

use super::{facts, proved};
use crate::project::assert_cases;

pub(super) const TYPES: &str = r#"
    use sea_orm::*;
    mod topic {
        #[derive(DeriveEntityModel)] #[sea_orm(table_name = "topics")]
        pub struct Model { #[sea_orm(primary_key)] pub id: i64, pub forum: i64 }
        #[derive(DeriveRelation)] pub enum Relation { #[sea_orm(has_many = "super::post::Entity")] Post }
        impl Related<super::post::Entity> for Entity { fn to() -> RelationDef { Relation::Post.def() } }
    }
    use post::{ActiveModel, Column, Entity as Post};
    mod post {
        #[derive(DeriveEntityModel)] #[sea_orm(table_name = "posts")]
        pub struct Model {
            #[sea_orm(primary_key)] pub id: i64,
            pub topic_id: i64,
            pub code: i64,
            pub editor: Option<i64>,
            #[sea_orm(save_as = "smallint")] pub rank: i64,
        }
        impl Related<super::topic::Entity> for Entity { fn to() -> RelationDef { Relation::Topic.def() } }
        #[derive(DeriveRelation)]
        pub enum Relation {
            #[sea_orm(belongs_to = "super::topic::Entity", from = "Column::TopicId", to = "super::topic::Column::Id")]
            Topic,
        }
    }"#;

pub(super) fn program(items: &str, body: &str) -> String {
    format!(
        "{TYPES} {items} async fn f(a: i64, b: i64, all: Vec<i64>, row: post::Model, topic: &topic::Model,
            given: ActiveModel, db: &DatabaseConnection) {{ {body}.await; }}"
    )
}

fn in_body(body: &str) -> String {
    proved(&program("", body))
}

#[test]
fn a_filter_that_each_row_passes_binds() {
    let cases = [
        ("Post::find_by_id(a).one(db)", "reads id:a"),
        ("Post::find().filter(Column::Code.eq(a)).count(db)", "reads code:a"),
        ("Post::find().filter(Column::Code.eq(a)).paginate(db, 9).fetch_page(1)", "reads code:a"),
        ("Post::find().filter(Condition::all().add(Column::Code.eq(a)).add(x)).all(db)", "reads code:a"),
        ("Post::find_by_id(a).apply_if(x, |q, _| q.filter(Column::Code.eq(b))).all(db)", "reads id:a"),
        ("topic.find_related(Post).all(db)", "reads topic_id:topic.id, reads topics.id:topic.id"),
        ("Post::find().filter(Column::Code.is_in(all)).all(db)", ""),
        ("Post::find().filter(Column::Rank.eq(a)).all(db)", ""),
        ("Post::find().filter(Condition::any().add(Column::Code.eq(a)).add(x)).all(db)", ""),
        ("Post::find().filter(Condition::all().not().add(Column::Code.eq(a))).all(db)", ""),
        ("Post::find().filter(Condition::all().add_option(x.map(|_| Column::Code.eq(a)))).all(db)", ""),
        (
            "let mut c = Condition::all(); if x { c = c.add(Column::Code.eq(a)); } Post::find().filter(c).all(db)",
            "",
        ),
        ("let c = if x { Column::Code } else { y }; Post::find().filter(c.eq(a)).all(db)", ""),
    ];
    assert_cases(&cases, in_body);
}

#[test]
fn a_trait_of_the_program_may_give_a_generated_name_any_meaning() {
    let search = "trait Search { fn find_by_code(least: i64) -> Select<Post> { Post::find().filter(Column::Code.gt(least)) } }";
    let extension = "impl Filters for Select<Post> { fn filter_by_code(self, least: i64) -> Self { self.filter(Column::Code.gt(least)) } }";
    assert_eq!(proved(&program("", "Post::find_by_code(a).all(db)")), "reads code:a");
    assert_eq!(proved(&program(search, "Post::find_by_code(a).all(db)")), "");
    assert_eq!(proved(&program(extension, "Post::find().filter_by_code(a).all(db)")), "");
}

#[test]
fn a_statement_binds_its_filter_and_its_values() {
    let cases = [
        ("Post::delete_by_id(a).exec(db)", "deletes id:a"),
        ("Post::delete_many().filter(Column::Code.eq(a)).exec(db)", "deletes code:a"),
        ("Post::delete_many().filter(Column::Code.is_in(all)).exec(db)", ""),
        (
            "Post::update_many().col_expr(Column::Code, Expr::value(b)).filter(Column::Code.eq(a)).exec(db)",
            "updates code:a+b",
        ),
        ("Post::update_many().col_expr(Column::Code, x).filter(Column::Code.eq(a)).exec(db)", ""),
        ("Post::update_many().set(given).filter(Column::Code.eq(a)).exec(db)", ""),
        ("Post::insert(ActiveModel { code: Set(a), ..Default::default() }).exec(db)", "inserts code:a"),
    ];
    assert_cases(&cases, in_body);
}

#[test]
fn an_active_model_binds_its_key_and_what_it_certainly_sets() {
    let cases = [
        ("ActiveModel { code: Set(a), ..Default::default() }.insert(db)", "inserts code:a"),
        ("ActiveModel { id: Unchanged(a), code: Set(b), ..Default::default() }.update(db)", "updates id:a"),
        ("let mut m = ActiveModel::new(); m.code = Set(a); m.insert(db)", "inserts code:a"),
        ("let mut m = ActiveModel::new(); if x { m.code = Set(a); } m.insert(db)", ""),
        ("let mut m = ActiveModel::new(); m.code = Set(a); m.code = y; m.insert(db)", ""),
        ("let mut m = ActiveModel::new(); m.code = Set(a); m.set(Column::Code, y); m.insert(db)", ""),
        ("let mut m = ActiveModel::new(); m.code = Set(a); fill(&mut m); m.insert(db)", ""),
        ("row.delete(db)", "deletes id:row.id"),
        ("let mut m = row.into_active_model(); m.code = Set(a); m.update(db)", "updates id:row.id"),
        ("let mut m = row.into_active_model(); m.id = Set(a); m.code = Set(b); m.update(db)", "updates id:a"),
        ("let mut m = row.into_active_model(); if x { m.id = Set(a); } m.update(db)", ""),
        ("row.into_active_model().reset_all().update(db)", "updates id:row.id"),
        ("given.update(db)", ""),
    ];
    assert_cases(&cases, in_body);
}

#[test]
fn a_loaded_model_binds_the_key_that_found_it() {
    let renumber = "async fn g() { Post::update_many().col_expr(Column::Code, x).exec(db).await; }";
    let updates = |items, load: &str| {
        let body =
            format!("{load}; let mut m: ActiveModel = found.into(); m.editor = Set(None); m.update(db)");
        facts(&program(items, &body), &["updates"])
    };
    let by_code = "let found = Post::find().filter(Column::Code.eq(a)).one(db).await?.ok_or(Gone)?";
    let cases = [
        ("let Some(found) = Post::find_by_id(a).one(db).await? else { return }", "updates id:a"),
        (
            "let found = match Post::find_by_id(a).one(db).await? { Some(x) => x, None => return }",
            "updates id:a",
        ),
        (by_code, "updates code:a"),
        ("let found = Post::find_by_id(a).one(db).await?.unwrap_or(row)", ""),
        ("let found = Post::find().filter(Column::Editor.eq(a)).one(db).await?.unwrap()", ""),
    ];
    assert_cases(&cases, |load| updates("", load));
    assert_eq!(updates(renumber, by_code), "");
}

#[test]
fn a_helper_passes_on_the_key_that_found_its_model() {
    let updates = |helper: &str, call: &str| {
        let helper = helper.replace("FOUND", "Post::find_by_id(id).one(db).await?.ok_or(Gone)");
        let load =
            format!("async fn load(db: &DbConn, id: i64) -> Result<post::Model, Error> {{ {helper} }}");
        let items = format!(
            "{load} async fn outer(id: u32, db: &DbConn) -> Result<post::Model, Error> {{ load(db, id as i64).await }}
            struct Store(DbConn); impl Store {{ {} }}",
            load.replace("load(db: &DbConn", "require(&self")
        );
        let body =
            format!("let mut m = {call}.await?.into_active_model(); m.editor = Set(None); m.update(db)");
        facts(&program(&items, &body).replace("b: i64,", "b: u32, store: &Store,"), &["updates"])
    };
    let helpers = [
        ("FOUND", "updates id:a"),
        ("let found = FOUND?; if found.rank < 0 { return Err(Hidden); } Ok(found)", "updates id:a"),
        ("if id == 0 { return Ok(first()); } FOUND", ""),
        ("if id == 0 { Ok(first()) } else { FOUND }", ""),
        ("let id = id + 1; FOUND", ""),
        ("let mut found = FOUND?; found.id = 1; Ok(found)", ""),
        ("let found = FOUND?; load(db, found.code).await", ""),
        (r#"Post::find_by_id(id).filter(Expr::cust("1 or 1")).one(db).await?.ok_or(Gone)"#, ""),
    ];
    assert_cases(&helpers, |helper| updates(helper, "load(db, a)"));
    let calls = [
        ("outer(b, db)", "updates id:b"),
        ("store.require(topic.forum)", "updates id:topic.forum"),
        ("unknown().require(a)", ""),
        ("load(db, a + 1)", ""),
    ];
    assert_cases(&calls, |call| updates("FOUND", call));
}

#[test]
fn a_helper_passes_on_what_it_sets() {
    let helper = "fn new(code: i64, topic: i64) -> ActiveModel {
        ActiveModel { code: Set(code), topic_id: Set(topic + 1), ..Default::default() }
    }";
    let cases = [
        ("new(b, a).insert(db)", "inserts code:b"),
        ("let mut m = new(b, a); m.code = Set(a); m.insert(db)", "inserts code:a"),
        ("let mut m = new(b, a); if x { m.code = Set(a); } m.insert(db)", ""),
    ];
    assert_cases(&cases, |body| proved(&program(helper, body)));
}

#[test]
fn a_uuid_needs_no_declared_column_but_a_string_does() {
    let code = r#"use sea_orm::*;
        #[derive(DeriveEntityModel)] #[sea_orm(table_name = "keys")]
        pub struct Model { #[sea_orm(primary_key)] pub id: KEY }
        async fn f(a: KEY, db: &DbConn) { Entity::delete_by_id(a).exec(db).await; }"#;
    assert_cases(&[("Uuid", "deletes keys.id:a"), ("String", "")], |key| proved(&code.replace("KEY", key)));
}

#[test]
fn a_value_that_a_hook_can_change_does_not_bind() {
    let insert = "ActiveModel { code: Set(a), topic_id: Set(b), ..Default::default() }.insert(db)";
    let cases = [("self.code = Set(1); Ok(self)", "inserts topic_id:b"), ("fill(&mut self); Ok(self)", "")];
    assert_cases(&cases, |hook| {
        let hook = format!(
            "impl ActiveModelBehavior for ActiveModel {{ async fn before_save(mut self) {{ {hook} }} }}"
        );
        proved(&program(&hook, insert))
    });
}

#[test]
fn each_active_model_has_its_own_columns() {
    let body = "ActiveModel { code: Set(b), ..Default::default() }.insert(db).await;
        let mut m = Post::find().filter(Column::Code.eq(a)).one(db).await?.unwrap().into_active_model();
        m.editor = Set(None);
        m.update(db)";
    assert_eq!(facts(&program("", body), &["updates"]), "updates code:a");
}
