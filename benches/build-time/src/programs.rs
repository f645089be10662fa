//! Two whole programs without a second tier, whose sizes are compared.

pub(super) const ONE_FUNCTION: &str = r#"
#[hydracache::cached(ttl = "60s")]
fn double(number: usize) -> usize { 2 * number }

fn main() { println!("{}", double(std::env::args().count())) }
"#;

/// It polls its future by hand, because tokio's runtime would count as well.
pub(super) const READ_WRITE_AND_GET: &str = r#"
use hydracache::{CacheOptions, HydraCache};

#[hydracache::cached(key = "item:{id}", tags = ["item:{id}"], ttl = "60s")]
async fn item(id: usize) -> usize { id }

#[hydracache::invalidates(tags = ["item:{id}"])]
async fn save(id: usize) {}

async fn run(id: usize) -> Option<usize> {
    let cache = HydraCache::local().build();
    cache.put("last", item(id).await, CacheOptions::new()).await.unwrap();
    save(id).await;
    cache.get("last").await.unwrap()
}

fn main() {
    let mut context = std::task::Context::from_waker(std::task::Waker::noop());
    println!("{:?}", std::pin::pin!(run(std::env::args().count())).poll(&mut context));
}
"#;
