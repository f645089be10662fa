mod blocking_with_async_entries {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached]
    async fn get_user(id: u64) -> u64 {
        id
    }

    #[cached(bulk = ids, entries = get_user(*ids))]
    fn get_users(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod entries_of_another_type {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached]
    async fn g(id: u64) -> String {
        id.to_string()
    }

    #[cached(bulk = ids, entries = g(*ids))]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod entries_with_all_keys {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached]
    async fn g(id: u64) -> u64 {
        id
    }

    #[cached(bulk = ids, entries = g(ids))]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

fn main() {}
