use hydracache::cached;

#[cached(tier_only)]
fn f(id: u64) -> &'static str {
    if id == 0 { "none" } else { "some" }
}

fn main() {}
