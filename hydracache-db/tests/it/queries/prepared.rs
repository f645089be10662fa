//! Prepared queries.

use std::io::Error as IoError;

use hydracache_db::{DbErrorKind, PreparedQueryPolicy};

use crate::queries::{User, ada, db, is_cached};

#[tokio::test]
async fn a_prepared_query_uses_all_settings_of_its_policy() {
    let db = db();
    let policy =
        PreparedQueryPolicy::read_mostly().cache_entity::<User>().tag("reports").with_name("load-user");
    let users = db.prepare::<User>(policy);
    let load = || async { Ok::<_, IoError>(ada()) };
    for tag in ["user:42", "users", "reports", "tenant:7"] {
        users.load_id(42, load).await.unwrap();
        db.invalidate_tag(tag).await.unwrap();
        assert!(!is_cached(&db, "user:42").await, "{tag}");
    }
    users.load_id(42, load).await.unwrap();
    db.invalidate_tag("user:43").await.unwrap();
    assert!(is_cached(&db, "user:42").await);
    let error = users.load_id(43, || async { Err::<User, _>(IoError::other("gone")) }).await.unwrap_err();
    assert_eq!(
        (error.operation(), error.entity(), error.key()),
        ("load-user", Some("user"), Some("db:user:43"))
    );
    let by_name = db.prepare::<User>(PreparedQueryPolicy::new().entity("user-by-name"));
    by_name.load_id("ada:l", load).await.unwrap();
    assert!(is_cached(&db, "user-by-name:ada%3Al").await);
    // Without an entity, the ids of different queries would share entries.
    let unnamed = db.prepare::<User>(PreparedQueryPolicy::named("load-user"));
    let errors = [
        unnamed.load_id(42, load).await.unwrap_err(),
        unnamed.load_id_optional(42, || async { Ok::<_, IoError>(None) }).await.unwrap_err(),
        unnamed.id(42).load(load).await.unwrap_err(),
        unnamed.ids([42]).load_many(|_| async { Ok::<_, IoError>(Vec::new()) }).await.unwrap_err(),
    ];
    for error in errors {
        assert_eq!((error.kind(), error.operation()), (DbErrorKind::NoKey, "load-user"));
    }
}
