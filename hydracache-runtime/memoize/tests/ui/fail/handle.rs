use hydracache_memoize::memoize;

#[memoize]
fn price(id: u64) -> u64 { id }

fn main() {
    price::invalidate(1);
    price::expire(1);
    price::put(1, 2);
    price::refresh(1);
}
