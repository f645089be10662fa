use hydracache::cached;

#[cached(name = "at_owner", loader)]
async fn at_owner(id: u64) -> u64 {
    id
}

#[cached(tier_only)]
fn large(id: u64) -> Vec<u64> {
    vec![id]
}

#[cached(name = "both", loader, tier_only = |all| all.len() > 100, ttl = "1m", refresh_ahead = "10s")]
async fn both(id: u64) -> Vec<u64> {
    vec![id]
}

fn main() {}
