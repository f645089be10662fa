use hydracache::{cache_put, invalidates, memoize, memoize_impl};

#[memoize]
fn price(id: u64) -> u64 {
    id
}

struct Shop;

#[memoize_impl]
impl Shop {
    #[memoize(receiver = skip)]
    fn tax(&self, id: u64) -> u64 {
        id
    }
}

#[invalidates(price(id))]
fn one_entry(id: u64) {}

#[invalidates(all(price))]
fn all_entries() {}

#[invalidates(Shop::tax(id))]
fn one_entry_of_a_method(id: u64) {}

#[invalidates(all(Shop::tax))]
fn all_entries_of_a_method() {}

#[cache_put(price(id))]
fn overwrite(id: u64) -> u64 {
    id
}

fn main() {}
