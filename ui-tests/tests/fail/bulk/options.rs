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

mod refresh_ahead {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(bulk = ids, ttl = "5m", refresh_ahead = "1m")]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod several_mistakes_at_once {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(bulk = id, wait_timeout = "1s", loader, name = "f")]
    async fn f(ids: &[u64]) -> HashMap<u64, u64> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

fn main() {}
