mod jitter_is_a_truth {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", jitter = true);
    }
}

mod jitter_is_no_percentage {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", jitter = "much");
    }
}

mod jitter_is_too_large {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", jitter = 51);
    }
}

mod no_ttl_is_a_text {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", no_ttl = "always");
    }
}

mod none_ttl_is_zero {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", none_ttl = "0ms");
    }
}

mod preset_is_a_text {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", preset = "read_mostly");
    }
}

mod preset_is_unknown {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", preset = forever);
    }
}

mod preset_with_a_slip {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", preset = read_mosty);
    }
}

mod ttl_is_a_number {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", ttl = 60);
    }
}

mod ttl_is_no_duration {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", ttl = "soon");
    }
}

mod ttl_is_said_in_three_ways {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", ttl = "5m", ttl_secs = 300, no_ttl);
    }
}

mod ttl_is_zero {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", ttl = "0s");
    }
}

mod ttl_secs_are_a_text {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", ttl_secs = "60");
    }
}

mod ttl_secs_are_too_many {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", ttl_secs = 10_000_000_000);
    }
}

mod ttl_secs_are_zero {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", ttl_secs = 0);
    }
}

fn main() {}
