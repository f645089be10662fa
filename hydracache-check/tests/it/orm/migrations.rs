//! The foreign keys of SeaORM's migrations.

use crate::project::{Project, assert_cases, assert_contains, failures};

const NAMES: &str = r#"use sea_orm_migration::prelude::*;
    #[derive(DeriveIden)] enum Hive { Table, Id }
    #[derive(DeriveIden)] enum Frame { Table, HiveId, #[sea_orm(iden = "keeper")] Owner }
    #[derive(Iden)] #[iden = "combs"] enum Comb { Table, HiveId }
    #[derive(DeriveIden)] #[sea_orm(iden = "ignored")] enum Lid { Table, HiveId }
    mod roof { #[derive(DeriveEntityModel)] #[sea_orm(table_name = "roofs")] pub struct Model { hive_id: i32 } }
    const FRAME: &str = "frame";
    fn key() -> ForeignKeyCreateStatement {
        ForeignKey::create().name("fk").from(Frame::Table, Frame::HiveId).to(Hive::Table, Hive::Id).to_owned()
    }
    fn f() { query("delete from hive"); }"#;

const ADD: &str = "m.create_foreign_key(key().on_delete(ForeignKeyAction::Cascade).to_owned()).await?;";
const DROP: &str = r#"m.drop_foreign_key(ForeignKey::drop().table(Frame::Table).name("fk").take()).await?;"#;

const CASCADES: &str = "deletes frame, deletes hive";
const STAYS: &str = "deletes hive";

fn migration(name: &str, up: &str) -> String {
    format!(
        "mod {name} {{ use super::*; pub struct Migration; impl MigrationTrait for Migration {{
            async fn up(&self, m: &SchemaManager) {{ {up} }}
            async fn down(&self, m: &SchemaManager) {{ undo(m).await }}
        }} async fn undo(m: &SchemaManager) {{ {DROP} }} }}\n"
    )
}

fn project(up: &str) -> Project {
    Project::with_code(&format!("{}{NAMES}", migration("m1", up)))
}

#[test]
fn each_form_of_a_key_is_read() {
    let cases = [
        (ADD, CASCADES),
        ("m.create_foreign_key(key()).await", STAYS),
        ("m.create_foreign_key(key().on_delete(ForeignKeyAction::Restrict).take()).await", STAYS),
        ("let mut key = key(); key.on_delete(ForeignKeyAction::Cascade); m.exec_stmt(key).await", CASCADES),
        (
            "use ForeignKeyAction::*; m.create_table(table_auto(Frame::Table).col(integer(Frame::Owner)).foreign_key(
                ForeignKey::create().from_col(Frame::Owner).to(Hive::Table, Hive::Id).on_delete(SetNull)).take()).await",
            "deletes hive, updates frame.keeper",
        ),
        (
            // The statement's table counts, and not the one in `from`.
            "m.create_table(Table::create().table(Comb::Table).foreign_key(key().on_delete(ForeignKeyAction::Cascade))).await",
            "deletes combs, deletes hive",
        ),
        (
            r#"let key = TableForeignKey::new().from_col("hive_id").to_tbl((Alias::new("public"), Alias::new("hive")))
                .to_col("id").on_delete(ForeignKeyAction::Cascade).to_owned();
            m.alter_table(Table::alter().table(FRAME).add_foreign_key(&key).to_owned()).await"#,
            CASCADES,
        ),
        (
            r#"m.create_foreign_key(ForeignKeyCreateStatement::new().from(Frame::Table, (Frame::HiveId, Frame::Owner))
                .to(Hive::Table, ("a", "b")).on_delete(ForeignKeyAction::SetDefault).take()).await"#,
            "deletes hive, updates frame.hive_id, updates frame.keeper",
        ),
        (
            "async fn link(m: &SchemaManager, (table, column): (impl Iden, impl Iden), action: ForeignKeyAction) {
                m.create_foreign_key(ForeignKey::create().from(table, column).to(Hive::Table, Hive::Id).on_delete(action)).await
            }
            for child in [(Lid::Table.into_iden(), Lid::HiveId.into_iden()), (roof::Entity, roof::Column::HiveId)] {
                link(m, child, ForeignKeyAction::Cascade).await?;
            }",
            "deletes hive, deletes lid, deletes roofs",
        ),
    ];
    assert_cases(&cases, |up| project(up).facts());
}

#[test]
fn a_later_statement_changes_a_key() {
    let cases = [
        (DROP, STAYS),
        (&format!("{DROP} {ADD}"), CASCADES),
        (
            &format!(
                "let later = key().on_delete(ForeignKeyAction::Cascade).take(); {DROP} m.execute(later).await"
            ),
            CASCADES,
        ),
        (&format!("if m.get_database_backend() == Postgres {{ {DROP} }}"), CASCADES),
        (&format!("if is_sqlite(m) {{ return Ok(()); }} {DROP}"), CASCADES),
        (
            r#"m.alter_table(Table::alter().table(Frame::Table).drop_foreign_key(Alias::new("fk"))).await"#,
            STAYS,
        ),
        (r#"m.alter_table(Table::alter().table(Frame::Table).drop_constraint("fk")).await"#, STAYS),
        ("m.alter_table(Table::alter().table(Frame::Table).drop_column(Frame::HiveId)).await", STAYS),
        (r#"m.get_connection().execute_unprepared("alter table frame drop constraint fk").await"#, STAYS),
        (
            "m.rename_table(Table::rename().table(Frame::Table, Comb::Table)).await",
            "deletes combs, deletes hive",
        ),
        (
            "m.drop_table(Table::drop().table(Frame::Table)).await?; m.create_table(Table::create().table(Frame::Table)).await",
            STAYS,
        ),
    ];
    assert_cases(&cases, |later| project(&format!("{ADD} {later}")).facts());
}

#[test]
fn a_builder_drops_a_key_that_sql_has_added() {
    let add = r#"m.get_connection().execute_unprepared(
        "alter table frame add constraint fk foreign key (hive_id) references hive on delete cascade").await?;"#;
    assert_eq!(project(&format!("{add} {DROP}")).facts(), STAYS);
    assert_eq!(project(&format!("{DROP} {add}")).facts(), CASCADES);
}

#[test]
fn the_migrator_gives_the_order() {
    let cases = [
        ("Box::new(add::Migration), Box::new(remove::Migration)", STAYS),
        ("Box::new(remove::Migration), Box::new(add::Migration)", CASCADES),
        ("Box::new(add::Migration)", CASCADES),
    ];
    assert_cases(&cases, |list| {
        let migrator =
            format!("impl MigratorTrait for Migrator {{ fn migrations() -> All {{ vec![{list}] }} }}");
        Project::with_code(&[&*migration("add", ADD), &migration("remove", DROP), &migrator, NAMES].concat())
            .facts()
    });
}

#[test]
fn a_key_outside_a_migration_is_read() {
    let code = format!("{NAMES} async fn set_up(m: &SchemaManager) {{ {ADD} }}");
    assert_eq!(Project::with_code(&code).facts(), CASCADES);
}

#[test]
fn a_key_that_is_not_understood_fails() {
    for up in [
        "m.create_foreign_key(key().on_delete(settings::action())).await",
        "m.create_foreign_key(key().cascading()).await",
        "m.create_foreign_key(key().to_tbl(settings::parent()).on_update(ForeignKeyAction::Cascade)).await",
        "m.create_foreign_key(other_crate::key()).await",
        "m.create_table(Table::create().table(Frame::Table).foreign_key(&mut other_crate::key())).await",
        "keys.iter_mut().for_each(|key| key.on_delete(ForeignKeyAction::Cascade))",
        r#"ColumnDef::new(Frame::HiveId).extra("REFERENCES hive ON DELETE CASCADE")"#,
    ] {
        let project = project(up);
        let report = failures(project.alone());
        // The place is where the key begins.
        let line = if up.contains("(key()") { 13 } else { 2 };
        assert_contains(&report, &format!("app/lib.rs:{line}: this foreign key is not understood"));
        assert_contains(&report, r#".skip_path("app/lib.rs", "why")"#);
    }
    let harmless = project("m.create_foreign_key(key().to_tbl(settings::parent())).await");
    assert_eq!(failures(harmless.with_club()), "");
}
