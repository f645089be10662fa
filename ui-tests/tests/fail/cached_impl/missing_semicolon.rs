//! A syntax error in a body is one error, as without the attributes. The handles stay.

struct Prices;

#[hydracache::cached_impl(receiver = skip)]
impl Prices {
    #[hydracache::cached]
    async fn net(&self, id: u64) -> u64 {
        let price = id * 10
        let fee = 1;
        price + fee
    }

    #[hydracache::cached]
    async fn tax(&self) -> u64 {
        19
    }
}

fn main() {
    let _ = Prices::net_cache().clear();
}
