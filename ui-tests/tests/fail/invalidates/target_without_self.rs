use hydracache::{HydraCache, cached_impl};

struct Client {
    cache: HydraCache,
}

#[cached_impl(cache = self.cache, receiver = skip)]
impl Client {
    #[cached]
    fn get(&self, id: u64) -> u64 {
        id
    }

    #[hydracache::invalidates(Self::get(id))]
    fn one(&self, id: u64) {}

    #[hydracache::cache_put(Self::get(id))]
    fn stored(&self, id: u64) -> u64 {
        id
    }

    #[hydracache::invalidates(all(Self::get))]
    fn all(&self) {}
}

fn main() {}
