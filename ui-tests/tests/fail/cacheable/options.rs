mod infallible_with_a_wrong_key {
    use hydracache::{HydraCache, cacheable_infallible};

    async fn f(cache: &HydraCache) {
        let _ = cacheable_infallible!(cache = cache, key = "user:42", tgas = ["users"], load = || async { 42 });
    }
}

mod key_without_value {
    use hydracache::{HydraCache, cacheable};

    type Failure = std::io::Error;

    async fn f(cache: &HydraCache) {
        let _ = cacheable!(cache = cache, key, load = || async { Ok::<_, Failure>(42) });
    }
}

mod keys_are_missing {
    use hydracache::{HydraCache, cacheable};

    type Failure = std::io::Error;

    async fn f(cache: &HydraCache) {
        let _ = cacheable!(cache = cache, key = "user:42");
    }
}

mod missing_comma {
    use hydracache::{HydraCache, cacheable};

    type Failure = std::io::Error;

    async fn f(cache: &HydraCache) {
        let _ = cacheable!(cache = cache key = "user:42", load = || async { Ok::<_, Failure>(42) });
    }
}

mod no_keys {
    use hydracache::{HydraCache, cacheable};

    type Failure = std::io::Error;

    async fn f(cache: &HydraCache) {
        let _ = cacheable!();
    }
}

mod repeated_key {
    use hydracache::{HydraCache, cacheable};

    type Failure = std::io::Error;

    async fn f(cache: &HydraCache) {
        let _ =
            cacheable!(cache = cache, key = "user:42", key = "user:43", load = || async { Ok::<_, Failure>(42) });
    }
}

mod several_mistakes_at_once {
    use hydracache::{HydraCache, cacheable};

    type Failure = std::io::Error;

    async fn f(cache: &HydraCache) {
        let _ = cacheable!(
            cach = cache,
            key = "user:42",
            ttl = "soon",
            ttl_secs = 5,
            load = || async { Ok::<_, Failure>(42) }
        );
    }
}

mod ttl_and_ttl_secs {
    use hydracache::{HydraCache, cacheable};

    type Failure = std::io::Error;

    async fn f(cache: &HydraCache) {
        let _ = cacheable!(
            cache = cache,
            key = "user:42",
            ttl = "5m",
            ttl_secs = 300,
            load = || async { Ok::<_, Failure>(42) }
        );
    }
}

mod ttl_is_a_number {
    use hydracache::{HydraCache, cacheable};

    type Failure = std::io::Error;

    async fn f(cache: &HydraCache) {
        let _ = cacheable!(cache = cache, key = "user:42", ttl = 60, load = || async { Ok::<_, Failure>(42) });
    }
}

mod ttl_is_no_duration {
    use hydracache::{HydraCache, cacheable};

    type Failure = std::io::Error;

    async fn f(cache: &HydraCache) {
        let _ = cacheable!(
            cache = cache,
            key = "user:42",
            ttl = "5 minutes",
            load = || async { Ok::<_, Failure>(42) }
        );
    }
}

mod ttl_is_zero {
    use hydracache::{HydraCache, cacheable};

    type Failure = std::io::Error;

    async fn f(cache: &HydraCache) {
        let _ = cacheable!(cache = cache, key = "user:42", ttl = "0s", load = || async { Ok::<_, Failure>(42) });
    }
}

mod ttl_secs_are_zero {
    use hydracache::{HydraCache, cacheable};

    type Failure = std::io::Error;

    async fn f(cache: &HydraCache) {
        let _ = cacheable!(cache = cache, key = "user:42", ttl_secs = 0, load = || async { Ok::<_, Failure>(42) });
    }
}

mod unknown_key {
    use hydracache::{HydraCache, cacheable};

    type Failure = std::io::Error;

    async fn f(cache: &HydraCache) {
        let _ = cacheable!(cache = cache, key = "user:42", tll = "5m", load = || async { Ok::<_, Failure>(42) });
    }
}

fn main() {}
