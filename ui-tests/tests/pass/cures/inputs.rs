//! The fixes for `fail/cached/inputs.rs`, `placeholder_in_an_expression.rs` and `receiver_of_the_block.rs`.

use std::collections::HashMap;

use hydracache::{HydraCache, KeySegment, Tag, cached, cached_impl, invalidates};

#[derive(KeySegment)]
struct Session(u32);

#[cached(key = ("invoice:{id}", session))]
fn invoice(session: &Session, id: u32) -> u32 {
    session.0 + id
}

#[cached(key = (item, 1), skip(db, _discount, step), ttl = "5m")]
fn price(db: &str, item: u32, _discount: f64, step: fn(u32) -> u32, _: u8) -> u32 {
    step(item) + u32::from(db.is_empty())
}

#[cached(key = (page, user), skip(db))]
fn inbox((db, user): (u8, u32), page: u32) -> u32 {
    user + page + u32::from(db)
}

#[cached(key = (user, document.to_string()))]
fn may_read(user: u32, document: u32) -> bool {
    user == 1 && document == 23
}

#[cached(key = ("page:{path}", (path, 1)))]
fn page(path: &str) -> usize {
    path.len()
}

#[cached(tags = [if shop > 0 { Tag::from(format!("shop:{shop}")) } else { Tag::from("all") }])]
fn stock(shop: u8) -> u8 {
    shop
}

#[cached(tags = |name| vec![Tag::from(format!("length:{}", name.len()))])]
fn name(id: u8) -> String {
    id.to_string()
}

#[cached(tags = ["left:{result as i64}"])]
fn left(shop: u8) -> u8 {
    shop
}

#[invalidates(tags = [Tag::from(format!("shop:{shop}"))])]
fn sell(shop: u8) {}

#[cached]
fn user(tenant: u32, id: u32) -> u32 {
    tenant + id
}

struct Api(u32);

fn tenant(api: &Api) -> u32 {
    api.0
}

// An argument of another method has the name of the function.
#[cached_impl(receiver = tenant(self))]
impl Api {
    fn new(tenant: u32) -> Self {
        Self(tenant)
    }

    #[cached]
    fn region(&self) -> u32 {
        self.0
    }
}

#[cached_impl(receiver = (self.0, self.plan(), tenant))]
impl Api {
    #[cached(receiver = self.0)]
    fn plan(&self) -> u32 {
        self.0
    }

    #[cached]
    fn quota(&self, tenant: u32) -> u32 {
        self.0 + tenant
    }

    #[cached(bulk = ids, entries = user(tenant, *ids), skip(db), receiver = skip)]
    fn users(&self, db: &str, tenant: u32, ids: &[u32]) -> HashMap<u32, u32> {
        let _ = (self, db);
        ids.iter().map(|id| (*id, tenant + id)).collect()
    }
}

#[test]
fn runs() {
    crate::isolated(|| {
        assert_eq!([invoice(&Session(1), 7), invoice(&Session(2), 7)], [8, 9]);
        assert_eq!([price("db", 1, 0.5, |item| item, 0), inbox((0, 1), 2), inbox((0, 2), 2)], [1, 3, 4]);
        assert_eq!([may_read(1, 23), may_read(12, 3)], [true, false]);
        assert_eq!((page("a"), stock(7), name(10).len(), left(7)), (1, 7, 2, 7));
        sell(7);
        assert_eq!(stock::peek(7), None);
        assert_eq!([Api(1).quota(10), Api(2).quota(10), Api(1).users("db", 10, &[3])[&3]], [11, 12, 13]);
        assert_eq!([Api::new(1).region(), Api::new(2).region()], [1, 2]);
        assert_eq!(user::peek(10, 3), Some(13));
    });
}

#[tokio::test]
async fn cacheable_keeps_format() {
    let cache = HydraCache::local().build();
    for id in [1_u8, 2] {
        let load = || async move { id };
        let user = hydracache::cacheable_infallible!(cache = cache, key = format!("user:{id}"), load = load);
        assert_eq!(user.await.unwrap(), id);
    }
}
