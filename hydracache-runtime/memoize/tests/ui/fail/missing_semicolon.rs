//! A syntax error in a body is one error, as without the attributes. The handles stay.

use hydracache_memoize::{memoize, memoize_impl};

#[memoize]
fn gross(id: u64) -> u64 {
    let price = id * 10
    let fee = 2;
    price + fee
}

struct Prices;

#[memoize_impl]
impl Prices {
    #[memoize(receiver = skip)]
    fn net(&self, id: u64) -> u64 {
        let price = id * 10
        let fee = 1;
        price + fee
    }
}

fn main() {
    gross::clear();
    Prices::net_cache().clear();
}
