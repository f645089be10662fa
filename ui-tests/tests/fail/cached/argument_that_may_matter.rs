#![deny(deprecated)]

use hydracache::cached;

#[derive(PartialEq)]
struct Tenant(u32);

#[derive(serde::Deserialize)]
struct Paging<'a>(&'a str);

#[derive(serde::Serialize)]
struct Filter;

#[derive(Hash)]
struct Role;

struct Query<T>(T);

impl<T> std::ops::Deref for Query<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

#[cached(key = "{id}")]
fn invoice(
    id: u64,
    tenant: Tenant,
    paging: &Paging<'_>,
    filters: Option<&[Filter]>,
    role: std::sync::Arc<Role>,
    query: &Query<Paging<'_>>,
    price: f64,
) -> u64 {
    let _ = (paging.0, filters, role, query, price);
    u64::from(tenant.0) + id
}

fn main() {}
