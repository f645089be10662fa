use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use hydracache::{HydraCacheEntity, KeySegment, cached, cached_impl, invalidates};

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "team", tags = ["user:{members}"])]
struct Team {
    #[hydracache(id)]
    id: u64,
    members: Vec<u64>,
}

#[invalidates(tags = ["user:{ids}"])]
fn slice(ids: &[u64]) {}

#[invalidates(tags = ["user:{ids}"])]
fn slice_of_any_type<T: KeySegment>(ids: &[T]) {}

#[invalidates(for team in teams { tags = ["user:{team.members}"] })]
fn write_in_a_loop(teams: &[Team]) {}

#[invalidates(tags = ["user:{result}"], new_row)]
fn result_of_a_write() -> [u64; 2] {
    [1, 2]
}

#[cached(tags = ["user:{ids}"])]
fn set(ids: &HashSet<u8>) {}

#[cached(tags = ["user:{names}"])]
async fn behind_pointers(names: Option<Arc<[String]>>) {}

#[cached(tags = ["user:{result.members}"])]
fn result_of_a_read(id: u64) -> Team {
    Team { id, members: Vec::new() }
}

#[cached(for team in result.iter() { tags = ["user:{team.members}"] })]
fn read_in_a_loop() -> Vec<Team> {
    Vec::new()
}

#[cached(tags = |team| ["user:{team.members}"])]
fn closure(id: u64) -> Team {
    Team { id, members: Vec::new() }
}

#[cached(bulk = ids, tags = ["user:{ids}", "shop:{shops}"])]
fn beside_bulk(shops: &[u64], ids: &[u64]) -> HashMap<u64, u64> {
    ids.iter().map(|id| (*id, shops[0])).collect()
}

struct Shops(Vec<u64>);

#[cached_impl(receiver = self.0, tags = ["shop:{self.0}"])]
impl Shops {
    #[cached]
    fn default_of_a_block(&self) {}
}

fn main() {}
