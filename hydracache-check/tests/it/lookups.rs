//! Which lookups by key must follow an insert, although no other write concerns them.

use crate::project::{Project, pairs, program};

#[test]
fn a_lookup_that_can_succeed_without_its_row_follows_inserts() {
    let project = Project::with_code(r#"fn f() { query("insert into bans values (1, '')").execute(db); }"#);
    assert_eq!(
        pairs(program("lookups").directory(project.path())),
        "f>ban_count f>error_as_value f>first_of_all f>is_banned f>last_reason f>left_early f>with_a_count"
    );
}
