//! The cures that errors about missing arguments name.

use hydracache::{KeySegment, cached};

struct Db;

#[derive(Hash, KeySegment)]
struct Tenant(u32);

#[cached(key = "invoice:{tenant}:{id}", skip(db))]
async fn in_the_key(db: &Db, tenant: u32, id: u64) -> u64 {
    let _ = db;
    u64::from(tenant) + id
}

#[cached(key = "invoice:{id}", skip(trace, db))]
async fn skipped(db: &Db, trace: u32, id: u64) -> u64 {
    let _ = (db, trace);
    id
}

#[cached(key = "{tenant}:{id}")]
fn derived(tenant: &Tenant, id: u64) -> u64 {
    u64::from(tenant.0) + id
}

#[derive(serde::Serialize)]
struct Filter {
    page: u64,
}

#[cached(key = (id, hydracache::Serialized(&filter)))]
fn serialized(id: u64, filter: &Filter) -> u64 {
    id + filter.page
}

/// It has neither `KeySegment` nor serde.
#[cached(key = (id, pattern.to_string()))]
fn as_text(id: u64, pattern: &std::backtrace::Backtrace) -> u64 {
    id
}

#[test]
fn runs() {
    crate::isolated(|| {
        assert_eq!(derived(&Tenant(1), 2), 3);
        assert_eq!([1, 2, 1].map(|page| serialized(1, &Filter { page })), [2, 3, 2]);
        assert_eq!(serialized::stats().loads, 2);
        assert_eq!(as_text(1, &std::backtrace::Backtrace::disabled()), 1);
    });
}
