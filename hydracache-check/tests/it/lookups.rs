//! Which lookups by key must follow an insert, although no other write concerns them.

use crate::project::{Project, pairs, program};

#[test]
fn a_lookup_that_always_has_a_row_follows_inserts() {
    let project = Project::with_code(r#"fn f() { query("insert into bans values (1, '')").execute(db); }"#);
    assert_eq!(pairs(program("lookups").directory(project.path())), "f>ban_count f>is_banned f>last_reason");
}
