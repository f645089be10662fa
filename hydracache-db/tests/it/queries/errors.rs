//! Errors and their conversions.

use std::io::Error as IoError;
use std::time::Duration;

use hydracache_db::{DbCache, DbError, DbErrorKind};
use hydracache_runtime::{Error as CacheError, ErrorKind};

use crate::queries::db;

#[tokio::test]
async fn the_error_for_a_missing_key_names_the_methods_that_set_it() {
    let error = db().named::<u64>("load-user").load(|| async { Ok::<_, IoError>(1) }).await.unwrap_err();
    assert_eq!((error.kind(), error.operation(), error.key()), (DbErrorKind::NoKey, "load-user", None));
    assert!(error.to_string().contains("for_entity"), "{error}");
}

#[tokio::test]
async fn errors_convert_to_cache_errors_and_back() {
    let db = db();
    let load = || async { Err::<u64, _>(IoError::other("no such disk")) };
    let error = db.entity::<u64>("user", 42).load(load).await.unwrap_err();
    assert!(!error.kind().is_transient());
    let of_cache = CacheError::from(error.clone());
    assert_eq!(of_cache.kind(), ErrorKind::Backend);
    let inner: &DbError = of_cache.downcast_ref().unwrap();
    assert_eq!((inner.kind(), inner.key()), (error.kind(), error.key()));
    assert_eq!(DbError::from(of_cache).to_string(), error.to_string());
    let wrapped = db.entity::<u64>("user", 43).ttl(Duration::from_secs(u64::MAX));
    let error = wrapped.load(|| async { Ok::<_, IoError>(1) }).await.unwrap_err();
    assert_eq!(error.kind(), DbErrorKind::Cache);
    assert_eq!(error.cache_error().map(CacheError::kind), Some(ErrorKind::InvalidTtl));
    // A `DbError` of a loader is not wrapped again.
    let inner =
        db.entity::<u64>("user", 44).load(move || async move { Err::<u64, _>(error) }).await.unwrap_err();
    assert_eq!((inner.kind(), inner.key()), (DbErrorKind::Cache, Some("db:user:43")));
    let raw = DbError::from(CacheError::Backend("gone"));
    assert_eq!((raw.kind(), raw.operation()), (DbErrorKind::Cache, "cache operation"));
}

#[tokio::test]
async fn a_load_error_converts_into_a_db_error() {
    #[derive(Clone)]
    struct Repository(DbCache);

    let repository = Repository(db());
    let read = || async {
        let load = || async { Err::<u64, _>(IoError::other("gone")) };
        repository.0.entity::<u64>("user", 42).load(load).await
    };
    let (one, other) = tokio::join!(read(), read());
    assert_eq!(
        one.unwrap_err().to_string(),
        other.unwrap_err().to_string(),
        "both errors come from one load"
    );
    let told = DbError::from(hydracache_runtime::LoadError::from(CacheError::Backend("gone")));
    assert_eq!(told.kind(), DbErrorKind::Load);
}
