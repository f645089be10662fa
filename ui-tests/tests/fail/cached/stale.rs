mod stale_on_error_is_a_percentage {
    use hydracache::cached;

    #[cached(ttl = "5m", stale_on_error = "10%")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod stale_on_error_on_a_number {
    use hydracache::cached;

    #[cached(ttl = "5m", stale_on_error = "1h")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod stale_on_error_on_a_plain_result {
    use hydracache::cached;

    #[cached(ttl = "5m", stale_on_error = "1h", returns = "plain")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod stale_on_error_without_ttl {
    use hydracache::cached;

    #[cached(stale_on_error = "1h")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod stale_while_revalidate_is_a_truth {
    use hydracache::cached;

    #[cached(ttl = "5m", stale_while_revalidate = true)]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod stale_while_revalidate_overflows {
    use hydracache::cached;

    #[cached(ttl = "5m", stale_while_revalidate = "99999999999999999999s")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod stale_while_revalidate_with_a_struct_that_borrows {
    use hydracache::cached;

    struct Query<'a> {
        text: &'a str,
    }

    #[cached(ttl = "5m", stale_while_revalidate = "1m", key = query.text)]
    fn f(query: Query<'_>) -> u64 {
        query.text.len() as u64
    }
}

mod stale_while_revalidate_without_ttl {
    use hydracache::cached;

    #[cached(stale_while_revalidate = "5m")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod windows_without_ttl {
    use hydracache::cached;

    #[cached(refresh_ahead = "1m", stale_while_revalidate = "5m", stale_on_error = "1h")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod stale_on_error_is_a_closure {
    use hydracache::cached;

    #[cached(ttl = "1m", stale_on_error = |value| value.grace)]
    fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

fn main() {}
