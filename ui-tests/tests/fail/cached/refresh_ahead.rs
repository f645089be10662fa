mod refresh_ahead_has_an_unknown_unit {
    use hydracache::cached;

    #[cached(ttl = "5m", refresh_ahead = "10 percent")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod refresh_ahead_in_percent_without_ttl {
    use hydracache::cached;

    #[cached(refresh_ahead = "10%")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod refresh_ahead_is_a_number {
    use hydracache::cached;

    #[cached(ttl = "5m", refresh_ahead = 10)]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod refresh_ahead_is_all_of_the_ttl {
    use hydracache::cached;

    #[cached(ttl = "5m", refresh_ahead = "100%")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod refresh_ahead_is_as_long_as_the_ttl {
    use hydracache::cached;

    #[cached(ttl = "5m", refresh_ahead = "300s")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod refresh_ahead_is_no_part {
    use hydracache::cached;

    #[cached(ttl = "5m", refresh_ahead = "0%")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod refresh_ahead_is_zero {
    use hydracache::cached;

    #[cached(ttl = "5m", refresh_ahead = "0s")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod refresh_ahead_twice {
    use hydracache::cached;

    #[cached(ttl = "5m", refresh_ahead = "10%", refresh_ahead = "1m")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod refresh_ahead_with_an_argument_behind_a_pointer_to_a_trait {
    use hydracache::cached;

    trait Db {
        fn get(&self, id: u64) -> u64;
    }

    #[cached(ttl = "5m", refresh_ahead = "1m", skip(db))]
    async fn f(db: &(dyn Db + Sync), id: u64) -> u64 {
        db.get(id)
    }
}

mod refresh_ahead_with_an_exclusive_reference {
    use hydracache::cached;

    #[cached(ttl = "5m", refresh_ahead = "1m", skip(scratch))]
    fn f(id: u64, scratch: &mut Vec<u8>) -> u64 {
        scratch.clear();
        id
    }
}

mod refresh_ahead_with_an_optional_reference {
    use hydracache::cached;

    #[cached(ttl = "5m", refresh_ahead = "1m")]
    fn f(name: Option<&str>) -> u64 {
        name.map_or(0, |name| name.len() as u64)
    }
}

mod refresh_ahead_without_ttl {
    use hydracache::cached;

    #[cached(refresh_ahead = "1m")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

fn main() {}
