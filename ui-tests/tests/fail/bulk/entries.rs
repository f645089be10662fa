mod entries_is_no_call {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(bulk = ids, entries = g)]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod entries_without_bulk {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(entries = g(*ids))]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod key_beside_entries {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached]
    async fn g(id: u64) -> u64 {
        id
    }

    #[cached(bulk = ids, entries = g(*ids), ttl = "5m", tags = ["ids"])]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

fn main() {}
