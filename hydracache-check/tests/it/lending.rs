//! Which calls get a transaction, so that the attribute of their callee runs before the commit.

use crate::project::{Project, assert_cases, pairs, program};

fn stale_with(code: &str) -> String {
    let project = Project::with_code(&format!("use programs::lamps::{{change, dim}}; {code}"));
    pairs(program("lamps").directory(project.path()))
}

#[test]
fn a_transaction_is_followed_through_a_macro_and_parentheses() {
    let cases = [
        "macro_rules! go { ($db:expr) => { change($db, 1) } } fn f() { let tx = db.begin(); go!(&mut *tx); tx.commit(); }",
        "fn f() { let tx = db.begin(); change((&mut *(tx)), 1); tx.commit(); }",
        "use change as alter; fn f() { let tx = db.begin(); alter(&mut *tx, 1); tx.commit(); }",
    ];
    assert_cases(&cases.map(|code| (code, "f>amps")), stale_with);
}

#[test]
fn a_namesake_does_not_get_the_transaction() {
    let cases = [
        "mod users { pub fn change(db: impl Executor, id: i64) {} }
        fn f() { let tx = db.begin(); users::change(&mut *tx, 1); tx.commit(); change(db, 1); }",
        "struct Users; impl Users { fn change(&self, db: impl Executor) {} }
        fn f(users: Users) { let tx = db.begin(); users.change(&mut *tx); tx.commit(); change(db, 1); }",
        "fn f(db: &Pool) { change(db, 1); let mut db = db.begin().await?; db.commit(); }",
    ];
    assert_cases(&cases.map(|code| (code, "")), stale_with);
}

#[test]
fn only_a_caller_that_may_pass_a_transaction_must_invalidate_again() {
    let later = "fn later(db: &Pool) { let tx = db.begin(); middle(&mut *tx, 1); tx.commit(); }
        fn middle(db: impl Executor, id: i64) { dim(db, id) }";
    let cases = [
        "fn f(db: &Pool) { dim(db, 1) }",
        "fn f(db: &Pool) { middle(db, 1) }",
        "fn f(db: &Pool) { dim(db, 1); let tx = db.begin(); other(&mut tx); tx.commit(); }",
        "struct App { db: PgPool } impl App { fn f(&self) { let db = &self.db; let tx = db.begin(); dim(db, 1); tx.commit(); } }",
    ];
    assert_cases(&cases.map(|code| (code, "later>watts")), |code| stale_with(&format!("{later} {code}")));
    assert_eq!(
        stale_with("fn f(db: &Pool) { let db = db.begin(); dim(&mut *db, 1); db.commit(); }"),
        "f>watts"
    );
}
