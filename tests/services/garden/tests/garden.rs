//! The correct service passes the check, and its values stay fresh.

use garden::{beds, plants, sheds};
use sea_orm::{ConnectionTrait as _, DbConn};

#[test]
fn no_write_forgets_the_cache() {
    hydracache_check::queries().directory(env!("CARGO_MANIFEST_DIR")).run();
}

#[cfg(test)]
async fn database() -> DbConn {
    let db = garden::connect().await.unwrap();
    db.execute_unprepared(include_str!("rows.sql")).await.unwrap();
    db
}

#[hydracache::test]
async fn reads_follow_the_writes() {
    let db = &database().await;
    assert_eq!(beds::sown(db, 1).await.unwrap(), [1]);
    beds::plough(db, 1).await.unwrap();
    assert!(beds::sown(db, 1).await.unwrap().is_empty());

    assert_eq!(plants::catalog(db).await.unwrap().len(), 3);
    plants::weed(db, 3).await.unwrap();
    assert_eq!(plants::catalog(db).await.unwrap().len(), 2);

    assert_eq!(sheds::one_tool(db, 7).await.unwrap().unwrap().name, "spade");
    sheds::rename_tool(db, 7, "shovel").await.unwrap();
    assert_eq!(sheds::one_tool(db, 7).await.unwrap().unwrap().name, "shovel");
}
