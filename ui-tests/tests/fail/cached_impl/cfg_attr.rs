use hydracache::cached_impl;

struct Orders;

#[cached_impl(receiver = skip, tags = ["order:{id}"])]
impl Orders {
    #[cfg_attr(all(), cached(name = "orders.count", receiver = skip))]
    fn lacks_the_id_of_the_tag(&self) -> u64 {
        0
    }

    #[cfg_attr(all(), cached(ttl = "soon"))]
    fn compiled(&self, id: u64) -> u64 {
        id
    }

    #[cfg_attr(any(), cached(ttl = "later"))]
    fn not_compiled(&self, id: u64) -> u64 {
        id
    }
}

fn main() {}
