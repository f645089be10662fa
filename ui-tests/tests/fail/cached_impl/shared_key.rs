#![deny(deprecated)]

use hydracache::{cache_put, cached_impl, invalidates};

struct Shop {
    tenant: u8,
    region: &'static str,
}

#[cached_impl(receiver = self.tenant)]
impl Shop {
    #[cached(key = self.region, tags = ["rates"])]
    fn rates(&self) -> u8 {
        0
    }

    #[invalidates(Self::rates(self))]
    fn by_key(&self) {}

    #[cache_put(Self::rates(self))]
    fn by_put(&self) -> u8 {
        1
    }

    #[invalidates(all(Self::rates), tags = ["rates"])]
    fn for_all(&self) {}
}

fn main() {
    let shop = Shop { tenant: 1, region: "north" };
    let _ = (shop.rates(), shop.by_key(), shop.by_put(), shop.for_all(), Shop::rates_cache().peek(&shop));
    Shop::rates_cache().invalidate(&shop).fire();
}
