//! Helpers that write to the table which their caller passes.

use hydracache_check::Queries;

use super::reports::{DIESEL, SEA_ORM, only_new_writes, store};
use crate::project::{Project, assert_cases, assert_contains, failures, listed, pairs};

const HELPERS: &str = "
    async fn discard<R: ModelTrait>(db: &Db, row: R) { row.delete(db).await }
    async fn discard_all<R>(db: &Db, rows: Vec<R>) where R: ModelTrait { for row in rows { discard(db, row).await } }
    async fn purge<E: EntityTrait>(db: &Db) { E::delete_many().exec(db).await }
    struct Repository<E>(E);
    impl<E: EntityTrait> Repository<E> { async fn clear(&self, db: &Db) { E::delete_many().exec(db).await } }
    async fn of_other_table(db: &Db, rows: Vec<log::Model>, logs: Repository<log::Entity>) {
        discard_all(db, rows).await; purge::<log::Entity>(db).await; logs.clear(db).await
    }
    mod log {
        #[derive(DeriveEntityModel)] #[sea_orm(table_name = \"logs\")]
        pub struct Model { #[sea_orm(primary_key)] pub id: i64 }
    }";

fn with_helpers(code: &str) -> Project {
    store(&format!("{SEA_ORM} {HELPERS}\n{code}"))
}

fn allowing_helper(project: &Project) -> Queries {
    only_new_writes(project).allow_write("discard", "its callers invalidate")
}

#[test]
fn each_caller_gets_its_table() {
    let cases = [
        "async fn f(db: &Db, row: topic::Model) { discard(db, row).await }",
        "async fn f(db: &Db, rows: Vec<topic::Model>, board: board::Model) { discard_all(db, rows).await }",
        "async fn f(db: &Db) { purge::<Topic>(db).await }",
        "async fn f(db: &Db, topics: Repository<Topic>) { topics.clear(db).await }",
    ];
    assert_cases(&cases.map(|code| (code, "f>headline f>listing")), |code| {
        pairs(allowing_helper(&with_helpers(code)))
    });

    let diesel = "fn remove<T: IntoUpdateTarget>(target: T) { diesel::delete(target).execute(db()) }
        fn f() { remove(topics::table.find(1)) }";
    assert_eq!(pairs(only_new_writes(&store(&format!("{DIESEL} {diesel}")))), "f>headline f>listing");
}

#[test]
fn a_caller_with_an_unknown_table_is_a_doubt_under_its_own_name() {
    for code in ["async fn f(db: &Db) { discard_all(db, other::rows()).await }", "fn f() { post(discard) }"] {
        let project = with_helpers(code);
        assert_contains(&failures(only_new_writes(&project)), "`f` writes through `discard");
        assert_eq!(failures(only_new_writes(&project).allow_write("f", "why")), "");

        // An exception for the helper works too.
        assert_eq!(failures(allowing_helper(&project)), "");
        assert_contains(&listed(allowing_helper(&project), "not_understood"), "f (it gives `discard");
    }
}

#[test]
fn under_an_exception_for_the_helper_an_insert_is_only_listed() {
    let project = with_helpers(
        "async fn seed<A: ActiveModelTrait>(db: &Db, row: A) { row.insert(db).await }
        async fn f(db: &Db, row: topic::ActiveModel) { seed(db, row).await }",
    );
    assert_eq!(pairs(only_new_writes(&project)), "f>listing");
    let allowed = || only_new_writes(&project).allow_write("seed", "runs before the first read");
    assert_eq!([failures(allowed()), listed(allowed(), "unneeded_exception")], ["", ""]);
    assert_eq!(listed(allowed(), "possibly_stale"), "listing (after f)");
}
