mod is_a_text {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(bulk = "ids")]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod is_assigned_nothing {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(bulk =)]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod is_not_an_argument {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(bulk = id)]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod loader {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(name = "f", bulk = ids, loader)]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod errors {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(bulk = ids, errors = "5s")]
    async fn f(ids: &[u64]) -> Result<HashMap<u64, u64>, String> {
        Ok(ids.iter().map(|id| (*id, *id)).collect())
    }
}

mod several_mistakes_at_once {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(bulk = id, single_flight = false, loader, name = "f")]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

fn main() {}
