mod memory_only_in_parentheses {
    use hydracache::cached;

    #[cached(memory_only(true))]
    fn f(id: u64) -> u64 {
        id
    }
}

mod memory_only_with_a_value {
    use hydracache::cached;

    #[cached(memory_only = true)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod tier_only_with_options_for_memory {
    use hydracache::cached;

    #[cached(tier_only, memory_only)]
    fn both(id: u64) -> u64 {
        id
    }

    #[cached(tier_only, ttl = "5m", idle = "1m", refresh_ahead = "1m", stale_while_revalidate = "1m")]
    async fn refreshed(id: u64) -> u64 {
        id
    }

    #[cached(tier_only, ttl = "5m", stale_on_error = "1h")]
    async fn stale(id: u64) -> Result<u64, String> {
        Ok(id)
    }

    #[cached(tier_only = |text: &String| text.len() > 1000, memory_only, idle = "1m")]
    fn some(id: u64) -> String {
        id.to_string()
    }

    #[cached(tier_only = true)]
    fn always(id: u64) -> u64 {
        id
    }
}

fn main() {}
