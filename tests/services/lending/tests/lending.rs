//! The correct service passes the check, and its values stay fresh.

use lending::{authors, books, database, loans, members};

#[test]
fn no_write_forgets_the_cache() {
    hydracache_check::queries().directory(env!("CARGO_MANIFEST_DIR")).run();
}

#[hydracache::test]
async fn reads_follow_the_writes() {
    let conn = &mut database();
    assert_eq!(authors::byline(conn, 1).unwrap(), "by Austen");
    authors::put_author(conn, 1, "A Lady").unwrap();
    assert_eq!(authors::byline(conn, 1).unwrap(), "by A Lady");

    assert!(members::member_name(conn, 3).is_err());
    members::register(conn, 3, "Edsger").unwrap();
    assert_eq!(members::member_name(conn, 3).unwrap(), "Edsger");

    assert_eq!(loans::borrowers(conn, 1).unwrap(), [Some(1)]);
    loans::lend(conn, 1, 3).unwrap();
    assert_eq!(loans::borrowers(conn, 1).unwrap(), [Some(1), Some(3)]);

    assert_eq!(books::novels(conn).unwrap(), ["Emma", "Persuasion"]);
    assert_eq!(books::works(conn, 1).unwrap().len(), 2);
    authors::remove_author(conn, 1).unwrap();
    assert!(books::novels(conn).unwrap().is_empty());
    assert!(books::works(conn, 1).unwrap().is_empty());
    assert!(loans::borrowers(conn, 1).unwrap().is_empty());
}
