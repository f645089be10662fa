mod stale_if_on_a_struct {
    #[derive(Clone, serde::Serialize, serde::Deserialize)]
    struct User(u64);

    #[hydracache::cached(ttl = "5m", refresh_ahead = "1m", stale_if = |_| true)]
    async fn f(id: u64) -> User {
        User(id)
    }
}

mod stale_if_returns_no_bool {
    #[hydracache::cached(ttl = "5m", stale_on_error = "1h", stale_if = |error| error.len())]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

fn main() {}
