mod colon_instead_of_equals {
    use hydracache::cached;

    #[cached(ttl: "5m")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod four_mistakes_at_once {
    use hydracache::cached;

    #[cached(
        nam = "users.get",
        key = "user:{uid}",
        tags = ["users", ""],
        ttl = "5 minutes",
        version = "two",
        memory_only = true
    )]
    const fn f(id: u64) -> u64 {
        id
    }

    fn g() -> u64 {
        f(1)
    }
}

mod key_of_refreshing_with_a_slip {
    use hydracache::cached;

    #[cached(ttl = "5m", refresh_ahed = "1m")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod keys_of_outcomes_without_value {
    use hydracache::cached;

    #[cached(when, unless, none, errors, enabled, adopt, share_error, idle, jitter)]
    async fn f(id: u64) -> Result<Option<u64>, String> {
        Ok(Some(id))
    }
}

mod missing_comma {
    use hydracache::cached;

    #[cached(name = "f" key = "user:{id}", ttl = "5m")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod mistakes_of_refreshing_at_once {
    use hydracache::cached;

    #[cached(refresh_ahead = "0%", stale_on_error = 5, soft_timeout = "1s", load_timeout = "1s", single_flight = 0)]
    fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod option_of_another_library {
    use hydracache::cached;

    #[cached(time = 60, sync_writes = true)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod repeated_key {
    use hydracache::cached;

    #[cached(ttl = "5m", name = "f", ttl = "6m")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod unknown_key {
    use hydracache::cached;

    #[cached(tll = "5m")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod unknown_key_like_none {
    use hydracache::cached;

    #[cached(colour = "red")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod wrong_values_are_said_once {
    use hydracache::cached;

    struct Repo {
        tenant: u64,
    }

    impl Repo {
        #[cached(name = 5, receiver =, ttl = "5m")]
        fn f(&self, id: u64) -> u64 {
            self.tenant + id
        }
    }
}

fn main() {}
