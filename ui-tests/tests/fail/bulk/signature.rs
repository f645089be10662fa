mod argument_is_a_set {
    use std::collections::HashMap;

    use hydracache::cached;

    use std::collections::HashSet;

    #[cached(bulk = ids)]
    async fn f(ids: HashSet<u64>) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod argument_is_an_array {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(bulk = ids)]
    async fn f(ids: [u64; 3]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod argument_is_no_list {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(bulk = ids)]
    async fn f(ids: u64) -> HashMap<u64, u64> {
        HashMap::from([(ids, ids)])
    }
}

mod of_a_function_without_arguments {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(bulk = ids)]
    async fn f() -> HashMap<u64, u64> {
        HashMap::new()
    }
}

mod returns_nothing {
    use hydracache::cached;

    #[cached(bulk = ids)]
    async fn f(ids: &[u64]) {
        let _ = ids;
    }
}

mod returns_one_value {
    use hydracache::cached;

    #[cached(bulk = ids)]
    async fn f(ids: &[u64]) -> u64 {
        ids[0]
    }
}

mod returns_one_value_in_a_result {
    use hydracache::cached;

    #[cached(bulk = ids)]
    async fn f(ids: &[u64]) -> Result<u64, String> {
        Ok(ids[0])
    }
}

fn main() {}
