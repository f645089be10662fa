use hydracache::{HydraCache, cached};

struct Viewer(u64);

#[cached(key = "{viewer.0}", tags = |post| [format!("likes:{}:{post}", viewer.0)])]
fn post(viewer: &Viewer) -> u64 {
    viewer.0
}

#[derive(Clone)]
struct Session;

fn main() {
    HydraCache::local().build().typed::<Session>("sessions");
    let _ = hydracache::entity_tags(&Session);
}
