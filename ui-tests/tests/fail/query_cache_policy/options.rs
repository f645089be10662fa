mod crate_is_a_text {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", crate = "hydracache_db");
    }
}

mod key_is_missing {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", "5m");
    }
}

mod key_without_value {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", ttl);
    }
}

mod missing_comma {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a" ttl = "5m");
    }
}

mod name_is_a_number {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", name = 7);
    }
}

mod name_is_empty {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", name = "");
    }
}

mod repeated_key {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", name = "one", name = "two");
    }
}

mod several_mistakes_at_once {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(nmae = "a", entity = "user", collection = "users", ttl = "0s", no_ttl, jitter = 60);
    }
}

mod unknown_key {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", colour = "red");
    }
}

mod unknown_key_with_a_slip {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", tll = "5m");
    }
}

fn main() {}
