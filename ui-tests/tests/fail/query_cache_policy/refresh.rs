mod refresh_ahead_is_no_duration {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", ttl = "1m", refresh_ahead = "20%");
    }
}

mod refresh_ahead_is_not_below_the_ttl {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", ttl = "1m", refresh_ahead_secs = 60);
    }
}

mod refresh_beside_its_parts {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", stale_on_error = "1h", refresh = hydracache_db::RefreshPolicy::new());
    }
}

mod retry_after_without_a_window {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", retry_after = "5s");
    }
}

mod soft_timeout_is_not_below_load_timeout {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", stale_on_error = "1h", soft_timeout = "5s", load_timeout = "5s");
    }
}

mod soft_timeout_without_stale_on_error {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", soft_timeout = "1s");
    }
}

mod window_in_seconds_is_a_text {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", stale_while_revalidate_secs = "10s");
    }
}

mod window_is_said_twice {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", stale_on_error = "1h", stale_on_loader_error = "1h", stale_on_error_secs = 3600);
    }
}

mod windows_without_a_ttl {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", no_ttl, refresh_ahead = "5s", stale_on_error = "1h");
    }
}

fn main() {}
