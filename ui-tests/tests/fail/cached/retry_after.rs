mod retry_after_is_a_word {
    use hydracache::cached;

    #[cached(ttl = "5m", stale_on_error = "1h", retry_after = "soon")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod retry_after_is_negative {
    use hydracache::cached;

    #[cached(ttl = "5m", stale_on_error = "1h", retry_after = "-1s")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod retry_after_without_old_values {
    use hydracache::cached;

    #[cached(retry_after = "5s")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

fn main() {}
