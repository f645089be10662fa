mod soft_timeout_has_no_unit {
    use hydracache::cached;

    #[cached(ttl = "5m", stale_on_error = "1h", soft_timeout = "100")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod soft_timeout_is_as_long_as_load_timeout {
    use hydracache::{LoadError, cached};

    #[cached(ttl = "5m", stale_on_error = "1h", soft_timeout = "1s", load_timeout = "1000ms")]
    async fn f(id: u64) -> Result<u64, LoadError> {
        Ok(id)
    }
}

mod soft_timeout_is_no_text {
    use hydracache::cached;

    #[cached(ttl = "5m", stale_on_error = "1h", soft_timeout = 0.1)]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod soft_timeout_on_a_blocking_function {
    use hydracache::cached;

    #[cached(ttl = "5m", stale_on_error = "1h", soft_timeout = "100ms")]
    fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod soft_timeout_on_a_borrowing_load {
    use hydracache::cached;

    #[cached(ttl = "5m", stale_on_error = "1h", soft_timeout = "100ms")]
    async fn f(name: &str) -> Result<u64, String> {
        Ok(name.len() as u64)
    }
}

mod soft_timeout_on_a_generic_function {
    use hydracache::{KeySegment, cached};

    #[cached(ttl = "5m", stale_on_error = "1h", soft_timeout = "100ms")]
    async fn f<T: KeySegment>(id: T) -> Result<u64, String> {
        drop(id);
        Ok(1)
    }
}

mod soft_timeout_on_a_method {
    use hydracache::cached;

    struct Repo;

    impl Repo {
        #[cached(
            name = "repo.find",
            receiver = skip,
            ttl = "5m",
            stale_on_error = "1h",
            soft_timeout = "100ms"
        )]
        async fn find(&self, id: u64) -> Result<u64, String> {
            Ok(id)
        }
    }
}

mod soft_timeout_with_a_load_that_is_not_adopted {
    use hydracache::cached;

    #[cached(ttl = "5m", stale_on_error = "1h", soft_timeout = "100ms", adopt = false)]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod soft_timeout_without_a_readable_stale_on_error {
    use hydracache::cached;

    #[cached(ttl = "5m", stale_on_error = "soon", soft_timeout = "1s")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod soft_timeout_without_stale_on_error {
    use hydracache::cached;

    #[cached(ttl = "5m", soft_timeout = "100ms")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

fn main() {}
