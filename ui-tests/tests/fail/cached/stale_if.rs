mod stale_if_without_old_values {
    #[hydracache::cached(ttl = "5m", stale_if = |error| error.is_empty())]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod stale_if_without_a_result {
    #[hydracache::cached(ttl = "5m", refresh_ahead = "1m", stale_if = |_| true)]
    async fn f(id: u64) -> u64 {
        id
    }
}

mod stale_if_is_no_closure {
    #[hydracache::cached(ttl = "5m", stale_on_error = "1h", stale_if = true)]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod stale_if_takes_two_arguments {
    #[hydracache::cached(ttl = "5m", stale_on_error = "1h", stale_if = |error, age| true)]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod stale_if_uses_an_argument {
    #[hydracache::cached(ttl = "5m", stale_on_error = "1h", stale_if = |error| *error == id)]
    async fn f(id: u64) -> Result<u64, u64> {
        Ok(id)
    }
}

mod stale_if_in_bulk_without_a_window {
    use std::collections::HashMap;

    #[hydracache::cached(bulk = ids, ttl = "5m", stale_if = |error| error.is_empty())]
    async fn f(ids: &[u64]) -> Result<HashMap<u64, u64>, String> {
        Ok(ids.iter().map(|id| (*id, *id)).collect())
    }
}

fn main() {}
