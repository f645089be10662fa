mod by_closure_of_two {
    use hydracache::cached;

    #[cached(bulk = ids, by = |a, b| *a)]
    async fn f(ids: &[u64]) -> Vec<u64> {
        ids.to_vec()
    }
}

mod by_is_no_closure {
    use hydracache::cached;

    #[cached(bulk = ids, by = id)]
    async fn f(ids: &[u64]) -> Vec<u64> {
        ids.to_vec()
    }
}

mod by_with_a_map {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(bulk = ids, by = |id| *id)]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod by_without_bulk {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(by = |id| *id)]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod list_in_a_result_without_by {
    use hydracache::cached;

    #[cached(bulk = ids)]
    async fn f(ids: &[u64]) -> Result<Vec<u64>, String> {
        Ok(ids.to_vec())
    }
}

mod list_without_by {
    use hydracache::cached;

    #[cached(bulk = ids)]
    async fn f(ids: &[u64]) -> Vec<u64> {
        ids.to_vec()
    }
}

fn main() {}
