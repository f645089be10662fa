//! `crate = ..` is the path of `hydracache`, for an impl block, for a module, and for an entity.

#![deny(warnings)]

mod vendored {
    pub(crate) use hydracache as cache_framework;
}

use vendored::cache_framework::{CacheEntity, HydraCacheEntity, cached_impl};

vendored::cache_framework::cached_defaults! { ttl = "1h", crate = crate::cached_impl::renamed_crate::vendored::cache_framework }

#[derive(HydraCacheEntity)]
#[hydracache(entity = "user", tags = ["all:users"], crate = crate::cached_impl::renamed_crate::vendored::cache_framework)]
struct User {
    #[hydracache(id)]
    id: u64,
}

struct Shop;

#[cached_impl(name = "vendored_shop", crate = crate::cached_impl::renamed_crate::vendored::cache_framework)]
impl Shop {
    #[cached(receiver = skip)]
    async fn find(&self, id: u64) -> Result<u64, String> {
        Ok(id)
    }

    #[cached]
    fn count(of: u64) -> u64 {
        of
    }

    #[cached(bulk = ids, handle = many)]
    fn all(ids: &[u64]) -> std::collections::HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

#[hydracache::test]
async fn runs() {
    assert_eq!(Shop.find(1).await, Ok(1));
    assert_eq!(Shop::find_cache().site().ttl(), Some("1h"));
    assert_eq!((Shop::count(2), Shop::all(&[3])[&3]), (2, 3));
    assert_eq!(Shop::many().peek(&3), Some(3));
    assert_eq!(User::entity_tag(&User { id: 3 }.id), "user:3");
}
